package importfile

import (
	"cmp"
	"errors"
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/saml"
)

// Connection is a connection to an identity provider.
type Connection struct {
	Source
	api.ImportConnection

	isTransient bool // its subjects are NameIDs that change with every sign-in
}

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

// parseConnection returns the connection that the row describes or names, or nil.
func (r *row) parseConnection(describesPerson bool) (*Connection, error) {
	c := &Connection{Source: Source{r.where, cmp.Or(r.get("idp_entity_id"), r.get("issuer"))}}
	settings := api.SAMLRegistration{
		EntityID: r.get("idp_entity_id"), Metadata: api.Document(r.get("idp_metadata")), MetadataURL: r.get("idp_metadata_url"),
		SSOURL: r.get("idp_sso_url"), Certificates: api.Document(r.get("idp_certificate")),
		Attributes: api.SAMLAttributes{ID: r.get("id_attribute")},
	}
	isSAML := settings != api.SAMLRegistration{}
	switch {
	case isSAML && (settings.EntityID == "" || r.get("issuer") != ""):
		return nil, errors.New("a SAML connection needs idp_entity_id, and no issuer")
	case c.Description == "":
		return nil, nil
	}
	var errs [4]error
	settings.SignRequests, errs[0] = r.isFlagSet("sign_requests")
	settings.EncryptAssertions, errs[1] = r.isFlagSet("encrypt_assertions")
	if isSAML {
		c.SAML = &settings
	} else {
		c.Issuer, c.ClientID, c.ClientSecret = r.get("issuer"), r.get("client_id"), api.Secret(r.get("client_secret"))
		c.SharedRedirect, errs[2] = r.isFlagSet("shared_redirect")
	}
	if !describesPerson { // The row's state can only be that of the connection.
		var isDisabled bool
		if isDisabled, errs[3] = r.isInactive(); isDisabled {
			c.Enabled = new(false)
		}
	}
	c.isTransient = r.get("legacy_name_id_format") == saml.FormatTransient && settings.Attributes.ID == ""
	c.keepLegacy(api.LegacyValues{
		EntityID: r.get("legacy_entity_id"), ACSURL: r.get("legacy_acs_url"), NameIDFormat: r.get("legacy_name_id_format"),
		RedirectURI: r.get("legacy_redirect_uri"),
	})
	return c, cmp.Or(errs[:]...)
}

// addConnection adds a connection, or merges it into an earlier one with the same identity provider and client.
func (o *Organization) addConnection(next *Connection) {
	i := slices.IndexFunc(o.Connections, func(other *Connection) bool { return other.Account("") == next.Account("") })
	if i < 0 {
		// The API rejects null lists and empty enum values.
		next.Scopes, next.ACRValues = append([]string{}, next.Scopes...), append([]string{}, next.ACRValues...)
		next.Domains = append([]string{}, next.Domains...)
		next.AuthMethod, next.ResponseMode = cmp.Or(next.AuthMethod, string(directory.AuthBasic)), "query"
		o.Connections = append(o.Connections, next)
		return
	}
	other := o.Connections[i]
	other.ClientSecret, other.Legacy = cmp.Or(other.ClientSecret, next.ClientSecret), cmp.Or(other.Legacy, next.Legacy)
	other.SharedRedirect, other.isTransient = other.SharedRedirect || next.SharedRedirect, other.isTransient || next.isTransient
	if next.Enabled != nil && !*next.Enabled {
		other.Enabled = next.Enabled
	}
	if other.SAML != nil && *other.SAML == (api.SAMLRegistration{EntityID: other.SAML.EntityID}) { // A user's row only named it.
		other.SAML = next.SAML
	}
	for _, domain := range next.Domains {
		other.Domains = appendUnique(other.Domains, domain)
		other.JustInTime = other.JustInTime && next.JustInTime
	}
}

// finishConnections applies the options to an organization's connections, and drops the accounts that no sign-in could find.
func (p *Plan) finishConnections(o *Organization) {
	// An import adds no OpenID Connect connection to an organization that uses SAML, so those come first.
	slices.SortStableFunc(o.Connections, func(a, b *Connection) int { return cmp.Compare(protocolOrder(a), protocolOrder(b)) })
	for _, c := range o.Connections {
		c.TrustSharedCallback = c.SharedRedirect && p.options.TrustSharedCallback
		if c.Legacy != nil && c.SAML != nil {
			c.Legacy.Key = p.options.LegacyKey
		}
		if c.isTransient {
			o.DropAccounts(c)
			p.addNote(c.Source, "linked accounts are not imported, because their NameIDs are transient")
		}
	}
}

func protocolOrder(c *Connection) int {
	if c.SAML != nil {
		return 1
	}
	return 0
}

// DropAccounts removes the accounts at a connection's identity provider, and returns the people who had one. Those who could sign
// in only there do not get an emailed code instead.
func (o *Organization) DropAccounts(c *Connection) (affected []*Person) {
	for _, person := range o.People {
		before := len(person.Accounts)
		person.Accounts = slices.DeleteFunc(person.Accounts, func(a api.ImportAccount) bool { return a == c.Account(a.Subject) })
		if len(person.Accounts) < before {
			person.ProviderPending, affected = person.ProviderOnly, append(affected, person)
		}
	}
	return affected
}
