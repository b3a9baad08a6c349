package importfile

import (
	"encoding/json"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"domicile/internal/api"
)

func readForAcme(t *testing.T, contents ...string) (*Plan, *Organization) {
	t.Helper()
	p, err := tryRead(acme, contents...)
	if err != nil || len(p.Organizations) == 0 {
		t.Fatalf("%+v: %v", p, err)
	}
	return p, p.Organizations[0]
}

func wantReason(t *testing.T, p *Plan, reason string) {
	t.Helper()
	if !slices.ContainsFunc(p.Findings, func(f Finding) bool { return strings.Contains(f.Reason, reason) }) {
		t.Errorf("no finding contains %q: %+v", reason, p.Findings)
	}
}

// findUnset returns the fields that have their zero value.
func findUnset(v reflect.Value) (names []string) {
	for field, value := range v.Fields() {
		switch inner := reflect.Indirect(value); {
		case !field.IsExported():
		case value.IsZero() || (value.Kind() == reflect.Slice && value.Len() == 0):
			names = append(names, field.Name)
		case inner.Kind() == reflect.Struct:
			names = append(names, findUnset(inner)...)
		}
	}
	return names
}

func TestRead_hasAColumnForEverySetting(t *testing.T) {
	_, o := readForAcme(t,
		"email_claim,groups_scim_users,connection_name,issuer,client_id,client_secret_expires_at,auth_method,scopes,response_mode,prompt,max_age,acr_values,"+
			"shared_redirect,just_in_time,vouches_for_domains,groups_claim,groups_ttl,groups_separator,groups_keep_if_absent,assertion_issuer\n"+
			"upn,yes,Okta,https://a.example,c,2040-01-02 03:04,Client Secret Post,openid groups;hr,form_post,login,600,mfa,1,Ja,on,g,7d,-,yes,https://a.example\n",
		"idp_entity_id,idp_metadata,idp_metadata_url,idp_sso_url,idp_certificate,post_requests,sign_requests,encrypt_assertions,"+
			"refuse_expired,id_attribute,email_attribute,name_attribute,protocol\ne,m,u,s,c,1,1,1,1,uid,mail,cn,SAML 2.0\n")
	got := o.Connections[0].Registration
	got.SAML = o.Connections[1].SAML
	// The other columns imply the protocol, and a new connection has no certificates to keep.
	if unset := findUnset(reflect.ValueOf(got)); !slices.Equal(unset, []string{"Protocol", "KeepCertificates"}) {
		t.Errorf("no column has set %q", unset)
	}
	encoded, _ := json.Marshal(got)
	for _, want := range []string{
		`"2040-01-02T03:04:00Z","auth_method":"client_secret_post","scopes":["groups","hr"],"response_mode":"form_post"`, `"max_age":600`,
		`{"id":"uid","email":"mail","name":"cn"}`, `{"claim":"g","ttl":604800,"separator":"-","keep_if_absent":true,"scim_users":true}`,
	} {
		if !strings.Contains(string(encoded), want) {
			t.Errorf("%s lacks %s", encoded, want)
		}
	}
}

func TestManual_hasEveryColumnAndRefusal(t *testing.T) {
	wantIn := func(page, name string) {
		if content, err := os.ReadFile("../../../docs/reference/" + page); !strings.Contains(string(content), "`"+name+"`") {
			t.Errorf("%s lacks %s: %v", page, name, err)
		}
	}
	for _, s := range settings {
		wantIn("import.md", s.column)
	}
	for _, refusal := range Refusals {
		wantIn("../customers/refusal-reasons.md", refusal.Code)
		wantIn("legacy-values.md", refusal.Code)
	}
}

func TestRead_takesSettingsOnlyFromUnambiguousHeaders(t *testing.T) {
	for _, test := range []struct {
		header, note string
		isRead       bool
	}{
		{"contact,Just In Time", "is read as just_in_time: it sets", true},
		{"email,connection_just_in_time", "is read as just_in_time", true},
		{"email,just_in_time", "rename it to connection_just_in_time", false},
		{"user_id,jit", "rename it to connection_jit", false},
		{"contact,just_in_tiem", "if it means just_in_time", false},
		{"contact,just_in_tim\u0435", "if it means just_in_time", false},
		{"contact,no_just_in_time", "if it means just_in_time", false},
		{"contact,groups", "rename it to groups_attribute", false},
	} {
		p, o := readForAcme(t, "idp_entity_id,idp_sso_url,"+test.header+"\ne,u,a@a.example,true\n")
		if wantReason(t, p, test.note); o.Connections[0].JustInTime != test.isRead {
			t.Errorf("%s: just_in_time is %t", test.header, !test.isRead)
		}
	}
}

func TestRead_rejectsConnectionWithUnclearSetting(t *testing.T) {
	for table, reason := range map[string]string{
		"just_in_time\ne,u,2020-01-01":                    "must be true or false",
		"max_age\ne,u,3.600\ne,u,":                        "whole number of seconds",
		"protocol\ne,u,OIDC":                              "protocol is oidc",
		"client_secret_expires_at\ne,u,01/02/2040":        "must be a date",
		"groups_claim,groups_attribute\ne,u,a,b":          "second value for groups_attribute",
		"jit,domains\ne,u,true,a.example\ne,u,,b.example": "second value for just_in_time",
	} {
		p, o := readForAcme(t, "idp_entity_id,idp_sso_url,"+table)
		if wantReason(t, p, reason); len(o.Connections) > 0 {
			t.Errorf("%q has a connection", table)
		}
	}
}

func TestRead_readsWorkOSTemplates(t *testing.T) {
	const organization = "organizationName,organizationId,organizationExternalId,domains,"
	p, o := readForAcme(t,
		organization+"clientId,clientSecret,discoveryEndpoint,customRedirectUri,name,customAttributes,importedId\n"+
			"Acme,,7,b.example,c,s,https://b.example/.well-known/openid-configuration,https://old.example/cb,Okta,,1\n",
		organization+"idpEntityId,idpUrl,x509Cert,idpMetadataUrl,customEntityId,customAcsUrl,idpIdAttribute,emailAttribute,firstNameAttribute,"+
			"lastNameAttribute,name,customAttributes,idpInitiatedEnabled,requestSigningKey,assertionEncryptionKey,nameIdEncryptionKey,importedId\n"+
			`Acme,,7,a.example;c.example,e,u,MI\nIB,,app,acs,uid,mail,first,,,,FALSE,KEY,,,2`)
	if len(o.Connections) != 2 || o.ReferenceID != "7" {
		t.Fatalf("%+v\n%+v", o, p.Findings)
	}
	oidc, saml := o.Connections[0], o.Connections[1]
	if oidc.Issuer != "https://b.example" || oidc.ClientSecret != "s" || len(oidc.Domains) != 1 {
		t.Errorf("%+v", oidc)
	}
	want := api.SAMLRegistration{
		EntityID: "e", SSOURL: "u", Certificates: "MI\nIB", SignRequests: true, Attributes: api.SAMLAttributes{ID: "uid", Email: "mail"},
	}
	if *saml.SAML != want || len(saml.Domains) != 2 || !strings.Contains(saml.differences[0], "given name") {
		t.Errorf("%+v\n%+v", saml, saml.SAML)
	}
}

func TestRead_linksOnlySubjectsThatASignInSends(t *testing.T) {
	const entra, guid = "https://login.microsoftonline.com/t/v2.0", "0B9F6C1E-52D7-4C3A-9E41-7A8D2F60C5B3"
	p, o := readForAcme(t, "email,email_verified,issuer,subject,subject_claim\na@a.example,1,"+entra+","+guid+",OID\n"+
		"b@a.example,1,https://b.example,1,oid\nc@a.example,1,"+entra+",pairwise,oid\nd@a.example,1,"+entra+",d,upn\n")
	if len(o.People) != 2 || o.People[0].Accounts[0].Subject != strings.ToLower(guid) {
		t.Fatalf("%+v", o.People)
	}
	if unlinked := o.People[1]; len(unlinked.Accounts) > 0 || !unlinked.ProviderPending {
		t.Errorf("%+v", unlinked)
	}
	wantReason(t, p, "not a GUID")
	wantReason(t, p, "subject_claim must be one of")
}

func TestRead_makesTeamsGroupsOfTheUsersConnection(t *testing.T) {
	const users = "email,teams\na@a.example,Sales\nb@a.example,sales\nc@a.example,\"CN=A,DC=b\"\nd@b.example,Sales\ne@c.example,Legal\n"
	_, o := readForAcme(t, users, "idp_entity_id,idp_sso_url,domains,groups_attribute\nA,u,a.example,g\nB,u,b.example,g\nC,u,c.example,\n")
	var got []string
	for _, person := range o.People {
		for _, place := range person.In {
			if group := o.Teams[place.Team].SignInGroup; group != nil {
				got = append(got, group.Issuer+" "+group.Value)
			}
		}
	}
	if want := []string{"A Sales", "A sales", "A CN=A,DC=b", "B Sales"}; !slices.Equal(got, want) || len(o.Teams) != 5 {
		t.Errorf("%d teams, with the groups %q", len(o.Teams), got)
	}
	if _, err := tryRead(acme, users, "idp_entity_id,sign_requests,groups_attribute\nA,maybe,g\n"); err == nil {
		t.Error("an invalid row has made the teams manual")
	}
}

func TestRead_reportsKeycloakMappers(t *testing.T) {
	p, o := readForAcme(t, `{"realm":"a","identityProviders":[{"alias":"p","providerId":"saml","config":{"idpEntityId":"e"}}],
		"identityProviderMappers":[{"name":"m","identityProviderAlias":"p","config":{"user.attribute":"email","attribute.name":"x"}},
			{"name":"other","identityProviderAlias":"q"}]}`)
	if wantReason(t, p, `--saml-email-attribute "x"`); len(o.Connections[0].differences) != 1 {
		t.Errorf("%q", o.Connections[0].differences)
	}
}

func TestRead_pointsOutRowsThatMayMissTheirConnection(t *testing.T) {
	p, _ := readForAcme(t, "issuer,client_id,client_secret,jit\ni,app,s,true\ni,App,s,true\n,,,true\n")
	wantReason(t, p, `client ID "App" means a second connection`)
	wantReason(t, p, "skipped the settings of a connection")
}
