package identity_test

import (
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

func TestBlock_isNotEvadedByAnAdministratorWhoDeletesTheUser(t *testing.T) {
	t.Parallel()
	c, bob := newCompany(t, withNameID), newPerson("Bob Ng", "bob@acme.example")
	ann := employAnn(c)
	c.invite(bob)
	c.Call("POST", "/users/"+ann.user+"/block", "", nil)
	if _, err := regiontest.RunAs(c.tenant, api.Administrator, api.Do.DeleteUser, api.UserDeletion{}, ann.user); err != nil {
		t.Fatal(err)
	}

	invitation := api.NewUser{Email: "Ann@acme.example"}
	_, inviteErr := regiontest.RunAs(c.tenant, api.Administrator, api.Do.InviteUser, invitation, "")
	change, _ := api.NewPatch[api.UserChange](object{"email": ann.email})
	_, changeErr := regiontest.RunAs(c.tenant, api.Administrator, api.Do.UpdateUser, change, bob.user)
	if directory.KindOf(inviteErr) != directory.KindForbidden || directory.KindOf(changeErr) != directory.KindForbidden {
		t.Errorf("the invitation gave %v, and the change of address %v", inviteErr, changeErr)
	}
	c.want(oidc.ReasonInactive, c.account(ann))
	regiontest.MustRunAsOwner(c.tenant, api.Do.InviteUser, invitation, "")
	c.want(directory.HoldBlockedPerson, c.account(ann))
}

func TestBlock_outlastsAnErasure(t *testing.T) {
	t.Parallel()
	blockAndErase := func(s setup) (*company, idpAccount) {
		c := newCompany(t, s)
		ann := employAnn(c)
		c.Call("POST", "/users/"+ann.user+"/block", "", nil)
		c.Call("DELETE", "/users/"+ann.user+"?erase=true", "", nil)
		return c, c.account(ann)
	}
	c, account := blockAndErase(withID)
	c.want(oidc.ReasonBlocked, account)
	c, account = blockAndErase(withNameID)
	c.want(directory.HoldBlockedPerson, account)
}
