package identity_test

import (
	"testing"

	"domicile/oidc"
)

func TestWhiteSpace_givesNobodyASecondUser(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, c *company) {
		c.allowJustInTime(true)
		for name, padding := range map[string]struct{ scim, signIn string }{"ann": {" ", " "}, "bob": {"\u00a0", ""}, "cy": {"", "\u00a0"}} {
			address := name + "@acme.example"
			p := newPerson(name, address+padding.scim)
			c.provisionPerson(p)
			p.email, p.id = address+padding.signIn, "not-the-external-id-of-"+name
			c.want(p.user, c.account(p))
			if got := c.user(p.user); got.UserName != address || got.Email() != address {
				t.Errorf("the user is %+v", got)
			}
			c.setActive(p, false)
			c.want(oidc.ReasonInactive, c.account(p))
		}
	})
}

// The SCIM user is stored as the upgrade leaves it: with a trimmed address, and its old name.
func TestWhiteSpace_aSecondUserFromBeforeTheUpgradeWorksUntilTheFirstLeaves(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, c *company) {
		c.allowJustInTime(true)
		ann := newPerson("Ann Lee", "ann@acme.example")
		second := c.wantNewUser(c.account(ann))
		ann.scimID = c.provision(ann.email+" ", "", ann.email)
		c.want(second, c.account(ann))
		if c.setActive(ann, false); c.user(second).Active {
			t.Error("the second user is active")
		}
	})
}
