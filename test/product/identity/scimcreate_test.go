package identity_test

import (
	"slices"
	"testing"

	"domicile/fsm/directory"
	"domicile/oidc"
)

func forEachProtocol(t *testing.T, test func(t *testing.T, c *company)) {
	t.Parallel()
	for name, isSAML := range map[string]bool{"OpenID Connect": false, "SAML": true} {
		t.Run(name, func(t *testing.T) { test(t, newCompany(t, setup{isSAML: isSAML, scim: &entra})) })
	}
}

func (c *company) sessionCount(user string) int {
	return len(slices.Collect(c.State().SessionsOf(c.user(user).Number)))
}

// inviteAndSignIn returns a person who has accepted their invitation through the identity provider.
func (c *company) inviteAndSignIn(name, email string) *person {
	c.T.Helper()
	p := newPerson(name, email)
	c.invite(p)
	c.want(p.user, c.account(p))
	return p
}

func TestTakeover_letsSCIMDeactivateAnInvitedUser(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, c *company) {
		max := c.inviteAndSignIn("Max Roe", "max@acme.example")
		max.userName = "e77@acme.example"
		if c.provisionPerson(max); max.scimID != max.user || c.sessionCount(max.user) != 0 {
			t.Fatalf("SCIM got user %s, want %s without sessions", max.scimID, max.user)
		}
		if _, isLinked := c.State().LinkOf(c.user(max.user).ID, c.tenant.Connection); !isLinked {
			t.Error("the user has lost their own account")
		}
		c.want(max.user, c.account(max))
		c.setActive(max, false)
		c.want(oidc.ReasonInactive, c.account(max))
	})
}

// An administrator gives her own invited user the address of a manager whom SCIM is about to provision.
func TestTakeover_endsTheLinkOfAnAccountThatSCIMDoesNotDescribe(t *testing.T) {
	for name, retire := range map[string]func(*company){
		"linked":                    func(*company) {},
		"ended with the connection": func(c *company) { c.useClient("second"); c.useClient("first") },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCompany(t, setup{scim: &entra})
			eve, boss := c.inviteAndSignIn("Eve", "eve@acme.example"), newPerson("Boss", "boss@acme.example")
			c.Call("PATCH", "/users/"+eve.user, toJSON(object{"email": boss.email}), nil)
			c.want(eve.user, c.account(eve))
			retire(c)
			if c.provisionPerson(boss); boss.user != eve.user {
				t.Fatalf("SCIM got user %s, want %s", boss.user, eve.user)
			}
			if got := c.signInWith(c.account(eve)); got == boss.user {
				t.Error("the earlier account signs in as the user whom SCIM took over")
			}
			c.wantAfterAnswer(directory.HoldNewAccount, boss.user, c.account(boss))
		})
	}
}

// Ann's account has a new address, which her invited user lacks. SCIM sends the old one for a new hire.
func TestTakeover_doesNotGiveARenamedPersonsUserToANewHire(t *testing.T) {
	t.Parallel()
	c := newCompany(t, setup{scim: &entra})
	ann, andre := c.inviteAndSignIn("Ann", "ann@acme.example"), newPerson("Andre", "ann@acme.example")
	ann.email = "ann.roe@acme.example"
	c.want(ann.user, c.account(ann))
	c.provisionPerson(andre)
	c.want(directory.HoldNewAccount, c.account(andre))
}

func TestReturn_signsInAsTheSameUserWithoutAHold(t *testing.T) {
	for name, leave := range map[string]func(*company, *person){
		"deactivated": func(c *company, p *person) { c.setActive(p, false) },
		"deleted":     (*company).remove,
	} {
		t.Run(name, func(t *testing.T) {
			forEachProtocol(t, func(_ *testing.T, c *company) {
				gus := c.employ("Gus", "gus@acme.example")
				leave(c, gus)
				gus.email = "gus.roe@acme.example"
				c.provisionPerson(gus)
				c.want(gus.user, c.account(gus))
				c.setActive(gus, false)
				c.want(oidc.ReasonInactive, c.account(gus))
			})
		})
	}
}
