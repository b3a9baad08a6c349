package importfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/saml"
	"domicile/text"
)

// realmProvider is the subset of Keycloak's IdentityProviderRepresentation that the import uses.
type realmProvider struct {
	Alias, DisplayName, ProviderID string
	FirstBrokerLoginFlowAlias      string
	PostBrokerLoginFlowAlias       string
	OrganizationLinks              []realmProviderLink
	Enabled                        *bool
	TrustEmail, LinkOnly           bool
	Config                         map[string]any
}

// realmProviderLink links an identity provider to an organization. Links appear in the organization and, since Keycloak
// 26.8, also in the provider.
type realmProviderLink struct {
	Alias, OrganizationID string
	AutoMembership        *bool
	OrganizationLinks     []realmProviderLink
}

// providerOwner is the organization that an identity provider is imported into.
type providerOwner struct {
	target *Organization      // nil if the provider belongs to no organization
	org    *realmOrganization // zero value for the organization given by --organization
}

// providerLinks returns the identity providers that the organization or its domains refer to.
func (org *realmOrganization) providerLinks() []realmProviderLink {
	links := slices.Clone(org.IdentityProviders)
	for _, domain := range org.Domains {
		if domain.IdentityProviderAlias != "" {
			links = append(links, realmProviderLink{Alias: domain.IdentityProviderAlias})
		}
	}
	return links
}

// requiresManualMembership reports whether the provider's new users had to be added to the organization manually in
// Keycloak.
func (org *realmOrganization) requiresManualMembership(p *realmProvider) bool {
	links := slices.Clone(p.OrganizationLinks)
	for _, link := range org.IdentityProviders {
		if link.Alias == p.Alias {
			links = append(append(links, link), link.OrganizationLinks...)
		}
	}
	return slices.ContainsFunc(links, func(l realmProviderLink) bool {
		return !valuesConflict(l.OrganizationID, org.ID) && l.AutoMembership != nil && !*l.AutoMembership
	})
}

// domainsRoutedTo returns the organization's domains that are routed to the identity provider. If there are none, it
// falls back to those listed in hostedDomain, a setting of Google providers.
func (org *realmOrganization) domainsRoutedTo(p *realmProvider) []string {
	var routed, hosted []string
	for _, domain := range org.Domains {
		switch name, err := text.ParseDomain(domain.Name); {
		case err != nil:
		case domain.IdentityProviderAlias == p.Alias && p.Alias != "",
			domain.IdentityProviderAlias == "" && slices.Contains(p.parseDomainsSetting("kc.org.domain"), name):
			routed = appendUnique(routed, name)
		case domain.IdentityProviderAlias == "" && slices.Contains(p.parseDomainsSetting("hostedDomain"), name):
			hosted = appendUnique(hosted, name)
		}
	}
	if len(routed) > 0 {
		return routed
	}
	return hosted
}

// parseDomainsSetting returns the valid domains in a comma-separated setting.
func (p *realmProvider) parseDomainsSetting(setting string) (names []string) {
	for item := range strings.SplitSeq(p.setting(setting), ",") {
		if name, err := text.ParseDomain(item); err == nil && name != "" {
			names = append(names, name)
		}
	}
	return names
}

// setting returns a configuration value as a string. Keycloak exports all values as strings, but also accepts JSON
// booleans as input.
func (p *realmProvider) setting(name string) string {
	if set, ok := p.Config[name].(bool); ok {
		return strconv.FormatBool(set)
	}
	value, _ := p.Config[name].(string)
	return strings.TrimSpace(value)
}

// issuer returns the provider's issuer, or "" if it is unknown. The setting is optional in Keycloak, so the issuer may
// have to be derived from other URLs.
func (p *realmProvider) issuer() string {
	if p.ProviderID == "google" {
		return "https://accounts.google.com"
	}
	if issuer := p.setting("issuer"); issuer != "" {
		return issuer
	}
	if issuer, ok := strings.CutSuffix(p.setting("metadataDescriptorUrl"), discoveryPath); ok {
		return issuer
	}
	if issuer, ok := strings.CutSuffix(p.setting("tokenUrl"), "/protocol/openid-connect/token"); ok {
		return issuer
	}
	return ""
}

// secret returns the client secret, or "" if the export masks it with asterisks or refers to a vault.
func (p *realmProvider) secret() api.Secret {
	secret := p.setting("clientSecret")
	if strings.Trim(secret, "*") == "" || strings.HasPrefix(secret, "${") {
		return ""
	}
	return api.Secret(secret)
}

// socialProviders lists the Keycloak provider types that let anyone create an account.
var socialProviders = strings.Fields("apple bitbucket facebook github gitlab google instagram linkedin linkedin-openid-connect microsoft paypal stackoverflow twitter")

// allowsJustInTimeProvisioning reports whether Keycloak added every new user of the identity provider to the
// organization. If not, it adds a finding with the reason.
func (r *realmImport) allowsJustInTimeProvisioning(p *realmProvider, owner providerOwner, domains []string) bool {
	condition := r.explainWhyNewUsersMayBeRejected(p)
	switch {
	case condition != "":
	case owner.org.requiresManualMembership(p):
		condition = "Keycloak did not add new users to the organization"
	case p.ProviderID == "google" && len(domains) == 0:
		condition = "Keycloak allowed only users from the Google Workspace domain (add that domain to the connection)"
	default:
		return true
	}
	r.addNote(Source{r.file, p.Alias},
		"new connections are created with just_in_time off because "+condition+"; to turn it on, use 'domicile connection update'")
	return false
}

// addProvider adds an identity provider as a connection.
func (r *realmImport) addProvider(p *realmProvider, owner providerOwner) {
	source, o, isSAML := Source{r.file, p.Alias}, owner.target, p.ProviderID == "saml"
	workspace := p.ProviderID == "google" && strings.Trim(p.setting("hostedDomain"), "*") != ""
	r.brokered[p.Alias] = workspace || owner.org.ID+owner.org.Alias+owner.org.Name != "" ||
		!slices.Contains(socialProviders, p.ProviderID)
	switch {
	case isSAML && (p.setting("idpEntityId") == "" || o == nil):
		r.addNote(source, "the SAML identity provider is not imported, because it has no entity ID or no organization")
		return
	case !isSAML && p.ProviderID != "oidc" && p.ProviderID != "keycloak-oidc" && !workspace:
		r.addNote(source,
			fmt.Sprintf("identity providers of type %s are not imported; only an organization's own OpenID Connect or SAML provider is supported", p.ProviderID))
		return
	case o == nil:
		r.addRejection(source, errNoOrganization)
		return
	case !isSAML && p.issuer() == "":
		r.addRejection(source, errors.New("the identity provider has no issuer; set the issuer in Keycloak and export again"))
		return
	}
	next := &Connection{Source: source, lostCheck: p.describeSignInCheck()}
	next.Name, next.Enabled = cmp.Or(p.DisplayName, p.Alias), new(p.signsUsersIn())
	if isSAML {
		r.readSAMLSettings(p, next)
	} else {
		r.readOIDCSettings(p, next)
	}
	earlier := o.findConnection(next)
	if earlier != nil && isSAML { // The two may identify users differently, so their accounts must not be mixed.
		r.Findings = append(r.Findings, Finding{Source: source, Refused: p.signsUsersIn(),
			Reason: "the identity provider is not imported, because " + earlier.Description + " has the same entity ID; create its connection manually"})
		return
	}
	// Merging would disable the twin. A connection that only a table names is no twin, and takes the provider's state.
	if !next.isEnabled() && earlier != nil && earlier.isEnabled() &&
		slices.Contains(slices.Collect(maps.Values(r.accounts[o])), next.Account("")) {
		r.addNote(source, "the identity provider is not imported, because it signs nobody in and an enabled one has the same issuer and client ID")
		return
	}
	if base := strings.TrimSuffix(r.options.LegacyURL, "/"); base != "" && earlier == nil {
		realmURL := base + "/realms/" + url.PathEscape(r.Realm)
		endpoint := realmURL + "/broker/" + url.PathEscape(p.Alias) + "/endpoint"
		next.keepLegacy(api.LegacyValues{
			EntityID: cmp.Or(p.setting("entityId"), realmURL), ACSURL: endpoint, NameIDFormat: p.nameIDFormat(), RedirectURI: endpoint,
		})
	}
	next.Domains = owner.org.domainsRoutedTo(p)
	next.JustInTime = r.allowsJustInTimeProvisioning(p, owner, next.Domains)
	r.noteMappers(p, next)
	o.addConnection(next)
	if r.accounts[o] == nil {
		r.accounts[o] = make(map[string]api.ImportAccount)
	}
	r.accounts[o][p.Alias] = next.Account("")
}

func (p *realmProvider) signsUsersIn() bool { return (p.Enabled == nil || *p.Enabled) && !p.LinkOnly }

// samlObstacles lists the values of SAML settings that Domicile does not support.
var samlObstacles = []struct{ setting, value, change string }{
	{"encryptionAlgorithm", "RSA1_5", "the identity provider must encrypt with RSA-OAEP in place of RSA 1.5"},
	{"artifactBindingResponse", "true", "the identity provider must post its responses in place of artifacts"},
	{"authnContextComparisonType", "minimum", exactContexts},
	{"authnContextComparisonType", "better", exactContexts},
	{"authnContextComparisonType", "maximum", exactContexts},
}

const exactContexts = "acr_values must list every authentication context that the identity provider sends"

// nameIDFormat returns the format that Keycloak requests.
func (p *realmProvider) nameIDFormat() string {
	return cmp.Or(p.setting("nameIDPolicyFormat"), "urn:oasis:names:tc:SAML:2.0:nameid-format:persistent")
}

func (r *realmImport) readSAMLSettings(p *realmProvider, next *Connection) {
	isOn := func(setting string) bool { return p.setting(setting) == "true" }
	next.SAML = &api.SAMLRegistration{
		EntityID: p.setting("idpEntityId"), SSOURL: p.setting("singleSignOnServiceUrl"), PostRequests: isOn("postBindingAuthnRequest"),
		SignRequests: isOn("wantAuthnRequestsSigned"), EncryptAssertions: isOn("wantAssertionsEncrypted"),
		Certificates: splitCertificates(p.setting("signingCertificate")),
	}
	for _, obstacle := range samlObstacles {
		if p.setting(obstacle.setting) == obstacle.value {
			next.Obstacles = append(next.Obstacles, obstacle.change)
		}
	}
	if isOn("useMetadataDescriptorUrl") {
		next.SAML.MetadataURL = p.setting("metadataDescriptorUrl")
	}
	if strings.HasSuffix(p.setting("principalType"), "ATTRIBUTE") {
		next.SAML.Attributes.ID = p.setting("principalAttribute")
	}
	if isOn("forceAuthn") {
		next.Prompt = "login"
	}
	if contexts := p.setting("authnContextClassRefs"); contexts != "" && json.Unmarshal([]byte(contexts), &next.ACRValues) != nil {
		next.disable("its authnContextClassRefs cannot be read")
	}
	next.isTransient = p.nameIDFormat() == saml.FormatTransient
}

func (r *realmImport) readOIDCSettings(p *realmProvider, next *Connection) {
	source := next.Source
	next.Issuer, next.ClientID, next.ClientSecret = p.issuer(), p.setting("clientId"), p.secret()
	next.AuthMethod, next.Authoritative = string(directory.AuthPost), p.TrustEmail
	switch method := p.setting("clientAuthMethod"); {
	case strings.HasPrefix(method, string(directory.AuthBasic)):
		next.AuthMethod = string(directory.AuthBasic)
	case method == string(directory.AuthPrivateKey):
		next.AuthMethod, next.ClientSecret = method, ""
		r.addNote(source,
			"Keycloak's private key is not imported. Run 'domicile connection get' to see Domicile's public keys, and register them with the identity provider")
	case method == "client_secret_jwt":
		r.addNote(source, "client_secret_jwt is not supported; configure the identity provider to accept client_secret_post")
	}
	next.Scopes = slices.DeleteFunc(strings.Fields(p.setting("defaultScope")), isDefaultScope)
	if prompt := p.setting("prompt"); slices.Contains([]string{"login", "consent", "select_account"}, prompt) {
		next.Prompt = prompt
	}
}
