package importfile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/saml"
)

// Connection is a connection to an identity provider.
type Connection struct {
	Source
	api.ImportConnection

	// These notes apply only if the connection is new. An obstacle is something that the customer must change.
	Notes, Obstacles []string

	description api.SAMLRegistration // as in the first row that describes it
	isTransient bool                 // its subjects are NameIDs that change with every sign-in
	isDoubtful  bool                 // only rows of inactive users describe it, so their state may be meant for the connection
	conflict    error                // two rows disagree about it, or a setting is invalid
	lostCheck   string               // a check that the source made at each sign-in, and that Domicile does not make
	isOnlyNamed bool
	values      map[string]any // the settings that are not basic, by column; see applySettings
	filled      []string       // the basic columns that some row has a value in
	differences []string       // what the files have, and the import does not carry over
}

// isDescribed reports whether the connection is more than named, as it is in the row of a user.
func (c *Connection) isDescribed() bool {
	if c.SAML == nil {
		return c.ClientSecret != "" || c.values["auth_method"] == string(directory.AuthPrivateKey)
	}
	return c.SAML.MetadataURL+c.SAML.SSOURL != "" || c.SAML.Metadata+c.SAML.Certificates != ""
}

func (c *Connection) isEnabled() bool { return c.Enabled == nil || *c.Enabled }

// IsOnlyNamed reports whether the rows of users name the connection, and no row describes it.
func (c *Connection) IsOnlyNamed() bool { return c.isOnlyNamed }

// Account returns an account at the connection's identity provider.
func (c *Connection) Account(subject string) api.ImportAccount {
	if c.SAML != nil {
		return api.ImportAccount{Issuer: c.SAML.EntityID, Subject: subject}
	}
	return api.ImportAccount{Issuer: c.Issuer, ClientID: c.ClientID, Subject: subject}
}

// keepLegacy gives the connection the legacy values of its protocol, if there are any.
func (c *Connection) keepLegacy(values api.LegacyValues) {
	if c.SAML == nil {
		values = api.LegacyValues{RedirectURI: values.RedirectURI}
	} else {
		values.RedirectURI = ""
	}
	if values != (api.LegacyValues{}) {
		c.Legacy = &api.LegacyChange{LegacyValues: values}
	}
}

const discoveryPath = "/.well-known/openid-configuration"

var escapedLineBreaks = strings.NewReplacer(`\r`, "", `\n`, "\n")

// splitCertificates puts certificates that are separated by commas, as Keycloak stores them, into the PEM format.
func splitCertificates(value string) (pem api.Document) {
	value = escapedLineBreaks.Replace(value)
	if !strings.Contains(value, ",") || strings.Contains(value, "-----") {
		return api.Document(value)
	}
	for encoded := range strings.FieldsFuncSeq(value, func(r rune) bool { return r == ',' }) {
		pem += api.Document("-----BEGIN CERTIFICATE-----\n" + strings.TrimSpace(encoded) + "\n-----END CERTIFICATE-----\n")
	}
	return pem
}

// listsConnections reports whether the table describes only connections, so that its IDs, names and states are not a user's.
func (t *table) listsConnections() bool {
	return slices.ContainsFunc([]string{"idp_metadata", "idp_metadata_url", "idp_sso_url", "client_secret"}, t.hasColumn) &&
		!slices.ContainsFunc(t.columns["id"], func(i int) bool { return normalizeHeader(t.header[i]) != "id" }) &&
		!slices.ContainsFunc([]string{"email", "user_name", "scim_id", "subject", "role", "teams", "team", "team_id"}, t.hasColumn)
}

// findEntityID returns the row's idp_entity_id, or else the entity ID in its metadata.
func (p *Plan) findEntityID(r *row, o *Organization) (string, error) {
	metadata := api.SAMLRegistration{Metadata: api.Document(r.get("idp_metadata")), MetadataURL: r.get("idp_metadata_url")}
	if id := r.get("idp_entity_id"); id != "" || metadata == (api.SAMLRegistration{}) || p.options.FindEntityID == nil {
		return id, nil
	}
	return p.options.FindEntityID(o.ImportOrganization, metadata)
}

// parseConnection returns the connection that the row describes or names, or nil.
func (r *row) parseConnection(entityID string, describesPerson bool) (*Connection, error) {
	c := &Connection{Source: Source{r.where, cmp.Or(entityID, r.get("issuer"))}}
	settings := api.SAMLRegistration{
		EntityID: entityID, Metadata: api.Document(r.get("idp_metadata")), MetadataURL: r.get("idp_metadata_url"),
		SSOURL: r.get("idp_sso_url"), Certificates: splitCertificates(r.get("idp_certificate")),
		Attributes: api.SAMLAttributes{ID: r.get("id_attribute")},
	}
	legacy := api.LegacyValues{
		EntityID: r.get("legacy_entity_id"), ACSURL: r.get("legacy_acs_url"), NameIDFormat: r.get("legacy_name_id_format"),
		RedirectURI: r.get("legacy_redirect_uri"),
	}
	isSAML := settings != api.SAMLRegistration{}
	switch {
	case isSAML && (settings.EntityID == "" || r.get("issuer") != ""):
		return nil, errors.New("a SAML connection needs idp_entity_id or metadata, and no issuer")
	case c.Description == "" && !describesPerson && legacy != api.LegacyValues{}:
		return nil, errors.New("a row with legacy values needs idp_entity_id or issuer")
	case c.Description == "":
		return nil, nil
	}
	var errs [4]error
	settings.SignRequests, errs[0] = r.isFlagSet("sign_requests")
	settings.EncryptAssertions, errs[1] = r.isFlagSet("encrypt_assertions")
	settings.SignRequests = settings.SignRequests || isFilled(r.get("request_signing_key"))
	settings.EncryptAssertions = settings.EncryptAssertions || isFilled(r.get("assertion_encryption_key"))
	if isSAML {
		c.SAML, c.description = &settings, settings
	} else {
		c.Issuer, c.ClientID, c.ClientSecret = r.get("issuer"), r.get("client_id"), api.Secret(r.get("client_secret"))
		if !r.hasUsers() { // The rows of users name the issuer, and not its discovery document.
			c.Issuer = strings.TrimSuffix(c.Issuer, discoveryPath)
		}
		c.SharedRedirect, errs[2] = r.isFlagSet("shared_redirect")
	}
	r.readSettings(c)
	c.filled = r.listFilled(describesPerson)
	c.isOnlyNamed = describesPerson && !c.isDescribed()
	var isInactive bool
	if isInactive, errs[3] = r.isInactive(); isInactive && !describesPerson {
		c.disable("its row is marked as inactive")
	}
	c.isDoubtful, c.Domains = isInactive && describesPerson && c.isDescribed(), parseList(r.get("connection_domains"))
	c.isTransient = legacy.NameIDFormat == saml.FormatTransient
	c.keepLegacy(legacy)
	return c, cmp.Or(errs[:]...)
}

// findConnection returns the connection with the same identity provider and client, or nil.
func (o *Organization) findConnection(like *Connection) *Connection {
	for _, c := range o.Connections {
		if c.Account("") == like.Account("") {
			return c
		}
	}
	return nil
}

// addConnection adds a connection, or merges it into an earlier one with the same identity provider and client.
func (o *Organization) addConnection(next *Connection) {
	other := o.findConnection(next)
	if other == nil {
		// The API rejects null lists and empty enum values.
		next.Scopes, next.ACRValues = append([]string{}, next.Scopes...), append([]string{}, next.ACRValues...)
		next.Domains = append([]string{}, next.Domains...)
		next.AuthMethod, next.ResponseMode = cmp.Or(next.AuthMethod, string(directory.AuthBasic)), "query"
		o.Connections = append(o.Connections, next)
		return
	}
	if (other.SAML == nil) != (next.SAML == nil) {
		other.conflict = cmp.Or(other.conflict, errors.New("some rows have this entity ID as their issuer; use the column idp_entity_id"))
		return
	}
	if next.isDescribed() && !other.isDescribed() {
		other.Source = next.Source
	}
	if next.isDescribed() {
		other.isDoubtful = next.isDoubtful && (other.isDoubtful || !other.isDescribed())
	}
	if other.SAML != nil && !other.mergeSAML(next) || !other.mergeLegacy(next.Legacy) {
		other.conflict = cmp.Or(other.conflict, fmt.Errorf("%s has other settings for this identity provider; "+
			"an import creates one connection for each, so correct or remove one of the rows", next.Location))
	}
	other.mergeSettings(next)
	other.ClientSecret, other.lostCheck = cmp.Or(other.ClientSecret, next.ClientSecret), cmp.Or(other.lostCheck, next.lostCheck)
	other.SharedRedirect, other.isTransient = other.SharedRedirect || next.SharedRedirect, other.isTransient || next.isTransient
	if !next.isEnabled() {
		other.Enabled, other.Notes = next.Enabled, next.Notes
	}
	for _, domain := range next.Domains {
		other.Domains = appendUnique(other.Domains, domain)
		other.JustInTime = other.JustInTime && next.JustInTime
	}
}

// mergeSAML adds the SAML settings of another row, and reports whether the two agree.
func (c *Connection) mergeSAML(next *Connection) bool {
	if c.isDescribed() && next.isDescribed() {
		return c.description == next.description
	}
	named := next.SAML
	if next.isDescribed() {
		c.SAML, c.description, named = next.SAML, next.description, c.SAML
	}
	c.SAML.SignRequests = c.SAML.SignRequests || named.SignRequests
	c.SAML.EncryptAssertions = c.SAML.EncryptAssertions || named.EncryptAssertions
	return mergeValue(&c.SAML.Attributes.ID, named.Attributes.ID)
}

// mergeLegacy adds the legacy values of another row, and reports whether the two agree.
func (c *Connection) mergeLegacy(next *api.LegacyChange) bool {
	if c.Legacy = cmp.Or(c.Legacy, next); next == nil {
		return true
	}
	return mergeValue(&c.Legacy.EntityID, next.EntityID) && mergeValue(&c.Legacy.ACSURL, next.ACSURL) &&
		mergeValue(&c.Legacy.NameIDFormat, next.NameIDFormat) && mergeValue(&c.Legacy.RedirectURI, next.RedirectURI)
}

func mergeValue(to *string, value string) (agrees bool) {
	*to = cmp.Or(*to, value)
	return !valuesConflict(*to, value)
}

// finishConnections applies the options to an organization's connections. It drops those whose rows disagree.
func (p *Plan) finishConnections(o *Organization) {
	for _, c := range o.Connections {
		c.applySettings()
	}
	p.convertTeamsToGroups(o, slices.Clone(o.Connections)) // The teams of a rejected connection must not become manual.
	o.Connections = slices.DeleteFunc(o.Connections, func(c *Connection) bool {
		if c.conflict != nil {
			o.DropAccounts(c)
			p.addRejection(c.Source, c.conflict)
		} else if c.isDoubtful {
			c.disable("only rows that are marked as inactive describe it")
		} else if !c.isEnabled() && len(c.Notes) == 0 {
			c.disable("it signs nobody in at the source")
			c.filled = append(c.filled, "active")
		}
		return c.conflict != nil
	})
	// An import adds no OpenID Connect connection to an organization that uses SAML, so those come first.
	slices.SortStableFunc(o.Connections, func(a, b *Connection) int { return cmp.Compare(importOrder(a), importOrder(b)) })
	enabled := len(slices.DeleteFunc(slices.Clone(o.Connections), func(c *Connection) bool { return !c.isEnabled() || !c.isDescribed() }))
	for _, c := range o.Connections {
		if c.lostCheck != "" { // It still counts as enabled above, so that no other connection takes over its users.
			c.disable(c.lostCheck + "; enforce that at the identity provider, and then run 'domicile connection enable'")
		}
		c.TrustSharedCallback = c.SharedRedirect && p.options.TrustSharedCallback
		if c.SAML == nil {
			p.noteSecondClient(o, c)
			continue
		}
		if enabled > 1 && c.isEnabled() && len(c.Domains) == 0 { // The region would enable the first of them for every domain.
			c.disable("the organization has several, and this one lists no domains")
		}
		if c.Legacy != nil && (c.SAML.SignRequests || c.SAML.EncryptAssertions) {
			c.Legacy.Key = p.options.LegacyKey
		} else if c.Legacy != nil && p.options.LegacyKey != "" {
			p.addNote(c.Source, "the connection does not get the legacy key, because it neither signs requests nor has assertions encrypted")
		}
		if c.hasTransientSubjects() {
			o.DropAccounts(c)
			p.addNote(c.Source, "linked accounts are not imported, because their NameIDs are transient")
			c.Obstacles = append(c.Obstacles, "the identity provider must send a permanent ID in place of a transient NameID")
		}
	}
}

// noteSecondClient points out what may be a typing error, because client IDs are compared exactly.
func (p *Plan) noteSecondClient(o *Organization, c *Connection) {
	first := o.Connections[slices.IndexFunc(o.Connections, func(other *Connection) bool { return other.client().Issuer == c.client().Issuer })]
	if first.ClientID != c.ClientID {
		p.addNote(c.Source, fmt.Sprintf("warning: client ID %q means a second connection to this issuer, beside %q in %s; check that both are correct",
			c.ClientID, first.ClientID, first.Location))
	}
}

func (c *Connection) hasTransientSubjects() bool {
	return c.isTransient && c.SAML != nil && c.SAML.Attributes.ID == ""
}

func (c *Connection) disable(reason string) {
	c.Enabled, c.Notes = new(false), append(c.Notes, "the connection is disabled, because "+reason)
}

func importOrder(c *Connection) int {
	switch {
	case c.SAML != nil:
		return 2
	case c.isOnlyNamed: // Another row may describe it with another spelling of the issuer.
		return 1
	}
	return 0
}

// DropAccounts removes the accounts at a connection's identity provider, and returns the people who had one. Those who could sign
// in only there do not get an emailed code instead.
func (o *Organization) DropAccounts(c *Connection) (affected []*Person) {
	for _, person := range o.People {
		before := len(person.Accounts)
		person.Accounts = slices.DeleteFunc(person.Accounts, func(a api.ImportAccount) bool {
			isDropped := a == c.Account(a.Subject)
			if isDropped && !c.hasTransientSubjects() {
				person.skipAccount(a)
			}
			return isDropped
		})
		if len(person.Accounts) < before {
			person.ProviderPending, affected = person.ProviderOnly, append(affected, person)
		}
	}
	return affected
}
