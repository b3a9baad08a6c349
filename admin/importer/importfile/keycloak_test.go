package importfile

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

const standardFlows = `[
	{"alias":"first broker login","authenticationExecutions":[{"authenticator":"idp-review-profile","requirement":"REQUIRED"},
		{"flowAlias":"create or link","requirement":"REQUIRED"},{"flowAlias":"organization","requirement":"CONDITIONAL"}]},
	{"alias":"create or link","authenticationExecutions":[{"flowAlias":"link","requirement":"ALTERNATIVE","priority":20},
		{"authenticator":"idp-create-user-if-unique","requirement":"ALTERNATIVE","priority":10}]},
	{"alias":"link","authenticationExecutions":[{"authenticator":"idp-confirm-link","requirement":"REQUIRED"}]},
	{"alias":"organization","authenticationExecutions":[{"authenticator":"conditional-user-configured","requirement":"REQUIRED"},
		{"authenticator":"idp-add-organization-member","requirement":"REQUIRED"}]}]`

func buildRealmJSON(provider, flows string) string {
	return `{"realm":"a","identityProviders":[{"alias":"p","providerId":"oidc",` + provider +
		`}],"authenticationFlows":` + flows + `}`
}

func checkFinding(t *testing.T, p *Plan, name, reason string) {
	t.Helper()
	if !slices.ContainsFunc(p.Findings, func(f Finding) bool {
		return f.Description == name && strings.Contains(f.Reason, reason)
	}) {
		t.Errorf("no finding contains %q for %s: %+v", reason, name, p.Findings)
	}
}

func TestKeycloak_enablesJITOnlyForUnrestrictedRealms(t *testing.T) {
	const plain = `"config":{"issuer":"https://idp.example","filteredByClaim":"false"}`
	flows := func(old, next string) string { return strings.Replace(standardFlows, old, next, 1) }
	if p := mustRead(t, acme, buildRealmJSON(plain, standardFlows)); !p.Organizations[0].Connections[0].JustInTime {
		t.Errorf("the standard flow: %+v", p.Findings)
	}
	for name, realm := range map[string]string{
		"a claim filter":       buildRealmJSON(strings.Replace(plain, "false", "true", 1), standardFlows),
		"a flow after sign-in": buildRealmJSON(plain+`,"postBrokerLoginFlowAlias":"otp"`, standardFlows),
		"another flow":         buildRealmJSON(plain+`,"firstBrokerLoginFlowAlias":"link"`, standardFlows),
		"the realm's flow":     buildRealmJSON(plain, standardFlows+`,"firstBrokerLoginFlow":"link"`),
		"no flows":             buildRealmJSON(plain, "[]"),
		"creation is disabled": buildRealmJSON(plain, flows(`"ALTERNATIVE","priority":10`, `"DISABLED"`)),
		"creation is ignored":  buildRealmJSON(plain, flows(`"ALTERNATIVE","priority":20`, `"REQUIRED"`)),
		"a further step":       buildRealmJSON(plain, flows("idp-add-organization-member", "deny-access-authenticator")),
		"a cycle":              buildRealmJSON(plain, flows(`"flowAlias":"organization"`, `"flowAlias":"first broker login"`)),
		"manual membership":    buildRealmJSON(plain+`,"organizationLinks":[{"autoMembership":false}]`, standardFlows),
	} {
		t.Run(name, func(t *testing.T) {
			p := mustRead(t, acme, realm)
			if p.Organizations[0].Connections[0].JustInTime {
				t.Error("just_in_time is on")
			}
			checkFinding(t, p, "p", "just_in_time off")
		})
	}
}

func TestKeycloak_assignsDomainsToConnections(t *testing.T) {
	p := mustRead(t, Options{}, `{"realm":"a","identityProviders":[
		{"alias":"parent","providerId":"oidc","config":{"issuer":"https://a.example"}},
		{"alias":"child","providerId":"oidc","config":{"issuer":"https://b.example"}},
		{"alias":"old","providerId":"oidc","config":{"issuer":"https://d.example","kc.org.domain":"D.example"}}],
		"organizations":[{"id":"o","alias":"acme","identityProviders":[{"alias":"parent"},{"alias":"old"}],"domains":[
			{"name":"a.example","identityProviderAlias":"parent"},{"name":"b.example","identityProviderAlias":"child"},
			{"name":"c.example","identityProviderAlias":"child"},{"name":"d.example"}]}]}`)
	var got []string
	for _, c := range p.Organizations[0].Connections {
		got = append(got, fmt.Sprint(c.Description, c.Domains))
	}
	if want := []string{"parent[a.example]", "child[b.example c.example]", "old[d.example]"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestKeycloak_skipsLDAPUsersByDefault(t *testing.T) {
	const realm = `{"realm":"a","users":[{"id":"1","username":"ann","email":"ann@acme.example","enabled":true,"federationLink":"ldap-1"}]}`
	p := mustRead(t, acme, realm)
	if checkFinding(t, p, "ann", "--ldap-users"); len(p.Organizations[0].People) != 0 {
		t.Error(marshalRequests(p))
	}
	p = mustRead(t, Options{Organization: "acme", LDAPUsers: true}, realm)
	if checkFinding(t, p, "ann", "no longer controls"); len(p.Organizations[0].People) != 1 {
		t.Error(marshalRequests(p))
	}
}

const twoCustomers = `{"realm":"a",
	"groups":[{"id":"g1","name":"Merger","realmRoles":["admin"]},{"id":"g2","name":"Unused"}],
	"organizations":[{"id":"o1","alias":"one","members":[{"username":"ann"},{"username":"both"}]},
		{"id":"o2","alias":"two","members":[{"username":"both"},{"username":"lost"}]}],
	"users":[{"id":"1","username":"both","email":"both@a.example","enabled":true,"groups":["/Merger"]},
		{"id":"2","username":"ann","email":"ann@a.example","enabled":true,"groups":["/Merger"]}]}`

func TestKeycloak_doesNotLeakGroupsAcrossOrganizations(t *testing.T) {
	p := mustRead(t, acme, twoCustomers)
	one, two, defaultOrg := p.Organizations[0], p.Organizations[1], p.Organizations[2]
	if len(one.Teams) != 1 || len(one.People[0].In) != 1 || len(two.Teams)+len(defaultOrg.Teams) != 0 {
		t.Error(marshalRequests(p))
	}
	checkFinding(t, p, "both", "skipped group /Merger in two")
}

func TestKeycloak_reportsGroupRolesAndMissingMembers(t *testing.T) {
	p := mustRead(t, Options{}, twoCustomers)
	checkFinding(t, p, "Merger", "group roles")
	checkFinding(t, p, "lost", "not in any users file")
}

func TestKeycloak_rejectsDisabledRealm(t *testing.T) {
	if _, err := tryRead(acme, `{"realm":"a","users":[]}`, `{"realm":"a","enabled":false}`); err == nil ||
		!strings.Contains(err.Error(), "disabled") {
		t.Error(err)
	}
}

func TestKeycloak_neverMatchesByUnverifiedEmail(t *testing.T) {
	p := mustRead(t, acme, "email,role\nann@acme.example,owner\n", `{"realm":"a","users":[
		{"id":"1","username":"mallory","email":"ann@acme.example","emailVerified":false,"enabled":true},
		{"id":"2","username":"cy@acme.example","emailVerified":true,"enabled":true}]}`)
	people := p.Organizations[0].People
	if checkFinding(t, p, "mallory", "unverified"); len(people) != 2 || people[0].ReferenceID != "" ||
		!people[1].isUnverified() {
		t.Error(marshalRequests(p))
	}
}

func TestKeycloak_mergePreservesProviderOnlyFlag(t *testing.T) {
	p := mustRead(t, acme, "id,email,role\n1,ann@acme.example,admin\n", `{"realm":"a","identityProviders":[
		{"alias":"oidc","providerId":"oidc","config":{"issuer":"https://idp.example"}},{"alias":"saml","providerId":"saml"},{"alias":"hub","providerId":"github"}],
		"users":[{"id":"1","username":"ann","email":"ann@acme.example","enabled":true,"federatedIdentities":[{"identityProvider":"oidc","userId":"s"}]},
			{"id":"2","username":"bob","email":"bob@acme.example","enabled":true,"federatedIdentities":[{"identityProvider":"saml","userId":"s"}]},
			{"id":"3","username":"cy","email":"cy@acme.example","enabled":true,"federatedIdentities":[{"identityProvider":"hub","userId":"s"}]}]}`)
	people := p.Organizations[0].People
	if ann := people[0]; !ann.ProviderOnly || len(ann.Accounts) != 1 || !people[1].ProviderPending ||
		people[2].ProviderPending {
		t.Error(marshalRequests(p))
	}
}

func TestKeycloak_disabledUserStaysInactiveIfListedInCSV(t *testing.T) {
	p := mustRead(t, acme, "id,email,role\n1,ann@acme.example,owner\n",
		`{"realm":"saas","users":[{"id":"1","username":"ann","email":"ann@acme.example","enabled":false}]}`)
	if people := p.Organizations[0].People; len(people) != 1 ||
		!strings.Contains(string(people[0].Resource), `"active":false`) {
		t.Errorf("the requests are %s", marshalRequests(p))
	}
}

func TestKeycloak_disabledUserKeepsCSVData(t *testing.T) {
	p := mustRead(t, acme, "id,email,name\n1,ann@acme.example,Annika\n",
		`{"realm":"saas","users":[{"id":"1","username":"ann","email":"ann@acme.example","enabled":false}]}`)
	person := p.Organizations[0].People[0]
	if resource := string(person.Resource); !strings.Contains(resource, `"active":false`) ||
		!strings.Contains(resource, "Annika") || !person.ProviderOnly {
		t.Errorf("the requests are %s", marshalRequests(p))
	}
}

func TestKeycloak_rejectsUserWhoseProviderIsMissing(t *testing.T) {
	p := mustRead(t, acme, `{"realm":"saas","users":[{"id":"1","username":"ann","email":"ann@acme.example","enabled":true,
		"federatedIdentities":[{"identityProvider":"okta","userId":"ann"}]}]}`)
	checkFinding(t, p, "ann", `"okta" is not in the files`)
	if len(p.Organizations[0].People) != 0 {
		t.Errorf("the user was imported: %s", marshalRequests(p))
	}
}

func TestKeycloak_disabledProviderDoesNotAffectItsEnabledTwin(t *testing.T) {
	const on = `{"alias":"on","providerId":"oidc","config":{"issuer":"https://idp.example","clientSecret":"current"}}`
	for _, state := range []string{`"enabled":false`, `"linkOnly":true`} {
		off := `{"alias":"off","providerId":"oidc",` + state + `,"config":{"issuer":"https://idp.example","clientSecret":"old"}}`
		for _, providers := range []string{on + "," + off, off + "," + on} {
			p := mustRead(t, Options{}, `{"realm":"a","identityProviders":[`+providers+`],"organizations":[{"id":"o","alias":"acme",
				"domains":[{"name":"a.example","identityProviderAlias":"on"},{"name":"b.example","identityProviderAlias":"off"}]}]}`)
			if c := p.Organizations[0].Connections[0]; !c.isEnabled() || c.ClientSecret != "current" || len(c.Domains) != 1 {
				t.Errorf("%s: the connection is %+v", providers, c)
			}
			checkFinding(t, p, "off", "is not imported")
		}
	}
}
