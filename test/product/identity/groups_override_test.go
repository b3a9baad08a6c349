package identity_test

import (
	"testing"
)

func TestOverride_thatIsHeldDoesNotReplaceTheRoleOfANewMember(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ override, added string }{
		{"administrator", "member"}, {"member", "administrator"}, {"member", "member"},
	} {
		t.Run(c.override+"/"+c.added, func(t *testing.T) {
			t.Parallel()
			o := newGroupOrg(t, "saml")
			ann := o.overrideAnn(c.override, "")
			team := o.access(ann).Teams[0].ID
			o.configure(`"groups":{"claim":""}`)
			o.Call("PUT", "/teams/"+team+"/members/"+ann, `{"role":"`+c.added+`"}`, nil)
			if teams := o.access(ann).Teams; len(teams) != 1 || teams[0].Role != c.added {
				t.Errorf("teams = %+v", teams)
			}
			o.configure(withGroups)
			o.wantRoleAfterSignIn(c.added) // an override that agrees with the new role still restricts her
		})
	}
}

func TestOverrideToMember_outlastsASignInWithoutTheGroup(t *testing.T) {
	t.Parallel()
	o := newGroupOrg(t, "saml")
	ann := o.overrideAnn("member", "")
	o.signIn("ann", "Sales")
	wantTeams(o.SAMLOrg, ann, "Sales")
	o.wantRoleAfterSignIn("member")
}

func TestOverrideToMember_outlastsAManualMembership(t *testing.T) {
	t.Parallel()
	o := newGroupOrg(t, "saml")
	ann := o.overrideAnn("member", "")
	member := "/teams/" + o.access(ann).Teams[0].ID + "/members/" + ann
	o.signIn("ann", "Sales")
	o.Call("PUT", member, `{}`, nil)
	for _, want := range []int{1, 0} {
		o.Call("DELETE", member, "", nil)
		if got := o.access(ann).Dormant; len(got) != want {
			t.Errorf("the dormant overrides are %+v, want %d", got, want)
		}
	}
}
