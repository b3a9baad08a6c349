package importfile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// realmProvider is as much of Keycloak's IdentityProviderRepresentation as is read.
type realmProvider struct {
	Alias, DisplayName, ProviderID string
	FirstBrokerLoginFlowAlias      string
	Enabled                        *bool
	TrustEmail, LinkOnly           bool
	Config                         map[string]any
}

func (p *realmProvider) setting(name string) string {
	value, _ := p.Config[name].(string)
	return strings.TrimSpace(value)
}

// issuer is optional in Keycloak. It is empty if it cannot be derived.
func (p *realmProvider) issuer() string {
	if p.ProviderID == "google" {
		return "https://accounts.google.com"
	}
	if issuer := p.setting("issuer"); issuer != "" {
		return issuer
	}
	if issuer, ok := strings.CutSuffix(p.setting("metadataDescriptorUrl"), "/.well-known/openid-configuration"); ok {
		return issuer
	}
	if issuer, ok := strings.CutSuffix(p.setting("tokenUrl"), "/protocol/openid-connect/token"); ok {
		return issuer
	}
	return ""
}

// secret is empty if the export masks it with stars, or refers to a vault.
func (p *realmProvider) secret() api.Secret {
	secret := p.setting("clientSecret")
	if strings.Trim(secret, "*") == "" || strings.HasPrefix(secret, "${") {
		return ""
	}
	return api.Secret(secret)
}

// addProvider adds an identity provider as a connection. o is nil where it belongs to no organization.
func (m *realmMove) addProvider(p *realmProvider, o *Organization) {
	at := Source{m.file, p.Alias}
	workspace := p.ProviderID == "google" && strings.Trim(p.setting("hostedDomain"), "*") != ""
	switch {
	case p.ProviderID == "saml":
		m.leaveOut(at, "SAML providers do not come: connect the same provider by OpenID Connect")
		return
	case p.ProviderID != "oidc" && p.ProviderID != "keycloak-oidc" && !workspace:
		m.leaveOut(at, fmt.Sprintf("providers of the type %s do not come: only an organization's own OpenID Connect provider does", p.ProviderID))
		return
	case o == nil:
		m.refuse(at, errNoOrganization)
		return
	case p.issuer() == "":
		m.refuse(at, errors.New("the provider names no issuer: enter it in Keycloak, and export again"))
		return
	}
	next := &Connection{at, api.NewConnection{ClientSecret: p.secret(), Enabled: new((p.Enabled == nil || *p.Enabled) && !p.LinkOnly), Registration: api.Registration{
		Name: cmp.Or(p.DisplayName, p.Alias), Issuer: p.issuer(), ClientID: p.setting("clientId"), AuthMethod: string(directory.AuthPost), Authoritative: p.TrustEmail,
		JustInTime: p.FirstBrokerLoginFlowAlias == "" || p.FirstBrokerLoginFlowAlias == "first broker login", // a custom flow may admit no new users
	}}}
	switch method := p.setting("clientAuthMethod"); {
	case strings.HasPrefix(method, string(directory.AuthBasic)):
		next.AuthMethod = string(directory.AuthBasic)
	case method == string(directory.AuthPrivateKey):
		next.AuthMethod, next.ClientSecret = method, ""
		m.leaveOut(at, "Keycloak's key does not come: give the provider the keys that domicile connection get names")
	case method == "client_secret_jwt":
		m.leaveOut(at, "client_secret_jwt does not come: let the provider take client_secret_post")
	}
	next.Scopes = slices.DeleteFunc(strings.Fields(p.setting("defaultScope")), func(scope string) bool {
		return scope == "openid" || scope == "profile" || scope == "email"
	})
	if prompt := p.setting("prompt"); slices.Contains([]string{"login", "consent", "select_account"}, prompt) {
		next.Prompt = prompt
	}
	if domain := strings.ToLower(p.setting("kc.org.domain")); o.New != nil && slices.Contains(o.New.Domains, domain) {
		next.Domains = []string{domain}
	}
	o.addConnection(next)
	if m.accounts[o] == nil {
		m.accounts[o] = make(map[string]api.ImportAccount)
	}
	m.accounts[o][p.Alias] = api.ImportAccount{Issuer: next.Issuer, ClientID: next.ClientID}
}
