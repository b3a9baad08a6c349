package oidc

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc/oidctest"
	"domicile/scim/schema"
)

// newJITFlow returns a flow with just-in-time provisioning enabled.
func newJITFlow(t *testing.T) *flow {
	t.Helper()
	f := newFlow(t)
	f.settings.JustInTime = true
	f.putConnection(flowSecret, "")
	f.mustApply(&command.UpdateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "acme", Name: "Acme", Domains: []string{"acme.example", "acme.test"}, RootEmail: "root@acme.example",
		BreakGlass: []string{"glass@acme.example"}, Profile: directory.ProfileInterop,
	}})
	return f
}

// A new user whose email address is in one of the organization's domains is provisioned exactly once.
func TestJIT_createsUserOnce(t *testing.T) {
	f := newJITFlow(t)
	f.addAccount("sub-new", "New@acme.example", nil)
	session := f.mustSignIn("New@acme.example")
	user, ok := f.organization().User(session.User)
	if !ok || user.Source != directory.SourceJIT || !user.Active || user.UserName != "New@acme.example" ||
		user.UserNameKey != "new@acme.example" || user.ExternalID != "sub-new" || user.DisplayName != "Name of sub-new" ||
		user.Email() != "new@acme.example" {
		t.Errorf("%+v", user)
	}
	second := f.mustSignIn("New@acme.example")
	if second.User != session.User || f.counterValue("domicile_oidc_just_in_time_users_total") != 1 {
		t.Error("the second sign-in created another user")
	}
	// The same user is matched again after an owner deletes the link.
	f.mustApply(&command.DeleteLink{Connection: connection, Issuer: f.provider.Issuer(), Subject: "sub-new"})
	if f.mustSignIn("New@acme.example").User != session.User {
		t.Error("the identity was matched to a different user")
	}
}

func TestJIT_refusesIneligibleIdentities(t *testing.T) {
	f := newJITFlow(t)
	f.addUser(directory.SourceSCIM, "known", "E-known", false)
	f.addUser(directory.SourceSCIM, "inactive", "", false, "inactive@acme.example")
	f.addUser(directory.SourceSCIM, "gone", "E-gone", true, "gone@acme.example")
	f.mustApply(&command.DeleteUser{ID: "gone"})
	f.addUser(directory.SourceSCIM, "twin-1", "", true, "twin@acme.example")
	f.addUser(directory.SourceSCIM, "twin-2", "", true, "twin@acme.example")
	f.addAlice(nil)
	f.mustSignIn("alice@acme.example")
	f.SetBeforeApplyHook(func(c command.Command) error {
		if c.Payload.Kind() != command.KindHoldSignIn {
			f.t.Errorf("a refused sign-in wrote %T", c.Payload)
		}
		return nil
	})
	for _, test := range []struct {
		name, subject, email string
		claims               map[string]any
		want                 Reason
	}{
		{"foreign domain", "s1", "x@elsewhere.example", nil, ReasonNewcomerDomain},
		{"subdomain", "s2", "x@sub.acme.example", nil, ReasonNewcomerDomain},
		{"suffix", "s3", "x@evilacme.example", nil, ReasonNewcomerDomain},
		{"not verified", "s4", "x@acme.example", map[string]any{"email_verified": false}, ReasonNewcomerEmail},
		{"email_verified missing", "s5", "x@acme.example", map[string]any{"email_verified": nil}, ReasonNewcomerEmail},
		{"root", "s6", "Root@acme.example", nil, ReasonNewcomerReserved},
		{"break glass", "s7", "glass@acme.example", nil, ReasonNewcomerReserved},
		{
			"named as root", "s8", "x@acme.example", map[string]any{"preferred_username": "root@acme.example"},
			ReasonNewcomerReserved,
		},
		{"two addresses", "s9", "x@acme.example,y@acme.example", nil, ReasonNewcomerDomain},
		{"look-alike", "s10", "x＠acme.example", nil, ReasonNewcomerDomain},
		{"externalId of an inactive user", "E-known", "y@acme.example", nil, ReasonInactive},
		{"address of an inactive user", "s11", "inactive@acme.example", nil, ReasonInactive},
		{"deleted: externalId", "E-gone", "z@acme.example", nil, ReasonInactive},
		{"deleted: address", "s12", "gone@acme.example", nil, ReasonInactive},
		{"deleted: userName", "s13", "z@acme.example", map[string]any{"preferred_username": "GONE"}, ReasonInactive},
		{"address shared by two users", "s14", "twin@acme.example", nil, ReasonAmbiguousUser},
		{"address linked to another identity", "s15", "alice@acme.example", nil, ReasonLinkConflict},
		{
			"name linked to another identity", "s16", "x@acme.example", map[string]any{"upn": "alice@acme.example"},
			ReasonAmbiguousUser,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			f.t = t
			f.provider.RemoveUser("sub-alice")
			f.addAccount(test.subject, test.email, test.claims)
			if test.want == ReasonAmbiguousUser || test.want == ReasonLinkConflict {
				f.assertSignInHeld(test.email, test.want)
			} else {
				f.assertSignInRefused(test.email, test.want)
			}
			f.provider.RemoveUser(test.subject)
			if test.want.Class() != ClassNotProvisioned {
				t.Error("the error page would reveal whether the user exists")
			}
		})
	}
	f.SetBeforeApplyHook(nil)
	f.t = t
	f.settings.JustInTime = false
	f.putConnection(flowSecret, "")
	f.addAccount("sub-x", "x@acme.example", nil)
	f.assertSignInRefused("x@acme.example", ReasonNotProvisioned)
}

func TestJIT_concurrentSignInsCreateOneUser(t *testing.T) {
	f := newJITFlow(t)
	f.addAccount("sub-new", "new@acme.example", nil)
	_, first := f.runUntilCallback(StartRequest{Connection: connection}, "new@acme.example")
	_, second := f.runUntilCallback(StartRequest{Connection: connection}, "new@acme.example")
	results := make(chan SignInResult, 2)
	for _, callback := range []Callback{first, second} {
		go func() {
			result, err := f.service.FinishSignIn(f.t.Context(), callback)
			if err != nil {
				f.t.Error(err)
			}
			results <- result
		}()
	}
	one, other := <-results, <-results
	if one.User == nil || other.User == nil || one.User.ID != other.User.ID {
		t.Error("the sign-ins did not resolve to the same user")
	}
}

// If SCIM provisions the user between the lookup and the just-in-time write, the sign-in continues with the
// SCIM-provisioned user.
func TestJIT_findsConcurrentlyProvisionedUser(t *testing.T) {
	f := newJITFlow(t)
	f.addAccount("sub-new", "new@acme.example", nil)
	f.SetBeforeApplyHook(func(c command.Command) error {
		if _, ok := c.Payload.(*command.CreateUser); ok {
			f.addUser(directory.SourceSCIM, "new@acme.example", "", true, "new@acme.example")
			f.SetBeforeApplyHook(nil)
		}
		return nil
	})
	session := f.mustSignIn("new@acme.example")
	if user, _ := f.organization().User(session.User); user.Source != directory.SourceSCIM {
		t.Errorf("%+v", user)
	}
}

func TestJIT_encodesUserLikeSCIM(t *testing.T) {
	for _, person := range []directory.Person{
		{UserName: "x@acme.example", Email: "x@acme.example"},
		{UserName: `Zoë "<&>" \`, ExternalID: "7", DisplayName: "Zoë <b>", Email: "Z@acme.example"},
	} {
		object := schema.Object{
			"userName": person.UserName, "active": true,
			"emails": []any{schema.Object{"value": person.Email, "type": "work", "primary": true}},
		}
		if person.ExternalID != "" {
			object["externalId"] = person.ExternalID
		}
		if person.DisplayName != "" {
			object["displayName"] = person.DisplayName
		}
		if want := string(schema.Encode(schema.User(), object)); person.Document() != want {
			t.Errorf("got  %s\nwant %s", person.Document(), want)
		}
	}
}

// Claims that the ID token omits are fetched from the UserInfo endpoint.
func TestJIT_fetchesMissingClaims(t *testing.T) {
	f := newJITFlow(t)
	f.addAccount("sub-new", "new@acme.example", nil)
	f.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.ThinToken}})
	session := f.mustSignIn("new@acme.example")
	if user, _ := f.organization().User(session.User); user.DisplayName != "Name of sub-new" {
		t.Errorf("%+v", user)
	}
	if _, ok := f.FSM.View().SessionByID(session.ID); !ok || session.Hash == seal.HashToken("") {
		t.Error("no session")
	}
}
