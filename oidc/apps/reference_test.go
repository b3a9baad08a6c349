package apps_test

import (
	"encoding/json"
	"errors"
	"net/url"
	"reflect"
	"strings"
	"testing"
	"time"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

func (h *harness) updateAcmeSettings(change func(*command.OrganizationFields)) {
	o, _ := h.FSM.View().Organization(acme)
	fields := command.OrganizationFields(o.Record().OrganizationFields)
	change(&fields)
	h.MustApply(acme, &command.UpdateOrganization{OrganizationFields: fields})
}

func TestSetReferenceID(t *testing.T) {
	h := newHarness(t)
	h.addUser("alan", "alan@acme.example")
	h.registerApplication("other", seal.HashToken(secret), callback)
	rosaToken := h.obtainTokens(h.signIn(rosa, time.Time{})).Access.Reveal()
	alanToken := h.obtainTokens(h.signIn("alan", time.Time{})).Access.Reveal()
	for _, c := range []struct {
		client, secret, token, id string
		want                      authserver.Code
	}{
		{"billing", "wrong", rosaToken, "42", authserver.CodeInvalidClient},
		{"spa", "", rosaToken, "42", authserver.CodeUnauthorizedClient},
		{"other", secret, rosaToken, "42", authserver.CodeInvalidGrant},
		{"billing", secret, "made up", "42", authserver.CodeInvalidGrant},
		{"billing", secret, rosaToken, "", authserver.CodeInvalidRequest},
		{"billing", secret, rosaToken, "\xff", authserver.CodeInvalidRequest},
		{"billing", secret, rosaToken, strings.Repeat("4", 129), authserver.CodeInvalidRequest},
		{"billing", secret, rosaToken, "42", ""},
		{"billing", secret, rosaToken, "42", ""},
		{"billing", secret, rosaToken, "43", authserver.CodeInvalidRequest},
		{"billing", secret, alanToken, "42", authserver.CodeInvalidRequest},
	} {
		err := h.SetReferenceID(t.Context(), authserver.Request{Form: url.Values{
			"client_id": {c.client}, "client_secret": {c.secret}, "access_token": {c.token}, "reference_id": {c.id},
		}})
		if refusal, _ := errors.AsType[*authserver.Error](err); (err == nil) != (c.want == "") ||
			err != nil && (refusal == nil || refusal.Code != c.want) {
			t.Errorf("%s sets %q: %v, want %q", c.client, c.id, err, c.want)
		}
	}
	h.addGroup("staff", "Staff", rosa)
	h.MustApply(acme, &command.PutReferences{
		References: []directory.Reference{
			{Kind: directory.ReferenceTeam, ID: string(directory.AutomaticTeamID(acme, "staff")), Value: "t7"},
		},
	})
	h.updateAcmeSettings(func(f *command.OrganizationFields) { f.ReferenceID = "c1" })
	claims, err := h.UserInfo(t.Context(), rosaToken)
	if err != nil || claims.ReferenceID != "42" || claims.Organization.ReferenceID != "c1" ||
		claims.Teams[0].ReferenceID != "t7" {
		t.Errorf("%+v, %v", claims, err)
	}
}

func TestToken_includesConfiguredAttributes(t *testing.T) {
	h := newHarness(t)
	long := strings.Repeat("x", 2000)
	h.MustApply(acme, &command.ReplaceUser{ID: rosa, UserFields: command.UserFields{
		Active: true, UserName: "rosa", UserNameKey: "rosa",
		Attributes: `{"name":{"familyName":"Díaz","givenName":"Rosa"},"title":"Chief","locale":"es-MX","timezone":"America/Lima","urn:acme:hr":{"bio":"` + long + `"}}`,
	}})
	cookie := h.signIn(rosa, time.Time{})
	check := func(scope, want string) string {
		t.Helper()
		tokens, err := h.IssueTokens(t.Context(), codeGrantRequest(h.mustAuthorize(cookie, "scope", scope)))
		if err != nil {
			t.Fatal(err)
		}
		_, claims := h.verifyJWT(tokens.ID.Reveal())
		var wanted map[string]any
		if err := json.Unmarshal([]byte(want), &wanted); err != nil {
			t.Fatal(err)
		}
		for _, name := range append([]string{"attributes", "attributes_truncated"}, directory.ProfileAttributes...) {
			if !reflect.DeepEqual(claims[name], wanted[name]) {
				t.Errorf("%s: %s is %v, want %v", scope, name, claims[name], wanted[name])
			}
		}
		return tokens.Access.Reveal()
	}
	check("openid", `{}`)
	check("openid profile", `{"given_name":"Rosa","family_name":"Díaz","locale":"es-MX","zoneinfo":"America/Lima"}`)
	h.putApplication(&command.PutApplication{
		ID: billing, SecretHash: seal.HashToken(secret),
		ApplicationFields: directory.ApplicationFields{
			Name: "Billing", RedirectURIs: []string{callback}, Attributes: []string{"title", "custom"},
		},
	})
	access := check("openid", `{"attributes":{"title":"Chief"},"attributes_truncated":true}`)
	if claims, err := h.UserInfo(t.Context(), access); err != nil ||
		string(claims.Attributes["urn:acme:hr:bio"]) != `"`+long+`"` || claims.AttributesTruncated {
		t.Errorf("userinfo has %s, %v", claims.Attributes, err)
	}
	h.updateAcmeSettings(func(f *command.OrganizationFields) {
		f.Withheld = []string{"custom", "title", "family_name", "zoneinfo"}
	})
	check("openid profile", `{"given_name":"Rosa","locale":"es-MX"}`)
}
