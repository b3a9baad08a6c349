package connection

import (
	"reflect"
	"slices"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// diffConnectionRequest lists the changes that activating a connection request would make. It lists added domains but
// not removed ones, because activation never removes a domain from the organization. A domain is added as soon as it is
// verified.
func diffConnectionRequest(
	request *directory.ConnectionRequest, active *directory.Connection, org *directory.Organization,
) []api.Change {
	next := request.ToConnection()
	next.Enabled = true
	if active == nil {
		active = new(directory.Connection)
	} else if active.HasSameCredentialType(next) && len(next.ClientSecret) == 0 && next.SecretExpires == 0 {
		next.SecretExpires = active.SecretExpires
	}
	domains := slices.Clone(org.Domains)
	for _, name := range request.Domains {
		if !slices.Contains(domains, name) {
			domains = append(domains, name)
		}
	}
	before := connectionDisplayFields(active)
	after := connectionDisplayFields(next)
	before = append(before, organizationDisplayFields(org.Domains, org.BreakGlass, org.Phone)...)
	after = append(after, organizationDisplayFields(domains, request.BreakGlass, request.Phone)...)
	if request.DirectorySync && org.SCIM < directory.SCIMApproved {
		before = append(before, displayField{"scim", org.SCIM.String()})
		after = append(after, displayField{"scim", directory.SCIMApproved.String()})
	}
	var changes []api.Change
	for i := range before {
		if from, to := before[i].value, after[i].value; !reflect.DeepEqual(from, to) {
			changes = append(changes, api.Change{Field: before[i].name, From: from, To: to})
		}
		if before[i].name == "client_id" && len(request.ClientSecret) > 0 && !request.IsSAML() {
			changes = append(changes, api.Change{Field: "client_secret", To: "changed"})
		}
	}
	return changes
}

// displayField holds a field's API name and the value to display in a list of changes. The value is a string, number, boolean
// or list of strings, or nil if the field is unset. Secret values are never included; the list reports only that a
// secret changed.
type displayField struct {
	name  string
	value any
}

func connectionDisplayFields(c *directory.Connection) []displayField {
	client, protocol, entityID := c, "", ""
	if c.IsSAML() {
		client, protocol, entityID = new(directory.Connection), protocolSAML, c.Issuer
	}
	return []displayField{
		{"name", nilIfZero(c.Name)},
		{"protocol", nilIfZero(protocol)},
		{"issuer", nilIfZero(client.Issuer)},
		{"client_id", nilIfZero(client.ClientID)},
		{"client_secret_expires_at", formatTimeOrNil(client.SecretExpires)},
		{"auth_method", nilIfZero(string(client.AuthMethod))},
		{"saml.metadata_url", nilIfZero(c.SAML.MetadataURL)},
		{"saml.entity_id", nilIfZero(entityID)},
		{"saml.sso_url", nilIfZero(c.SAML.SSOURL)},
		{"saml.certificates", nilIfEmpty(c.SAML.Fingerprints())},
		{"saml.post_requests", c.SAML.PostRequests},
		{"saml.sign_requests", c.SAML.SignRequests},
		{"saml.encrypt_assertions", c.SAML.EncryptAssertions},
		{"saml.attributes.id", nilIfZero(c.SAML.Attributes.ID)},
		{"saml.attributes.email", nilIfZero(c.SAML.Attributes.Email)},
		{"saml.attributes.name", nilIfZero(c.SAML.Attributes.Name)},
		{"groups.claim", nilIfZero(c.Groups.Name)},
		{"groups.ttl", nilIfZero(c.Groups.TTL)},
		{"groups.separator", nilIfZero(c.Groups.Separator)},
		{"groups.keep_if_absent", c.Groups.KeepIfAbsent},
		{"scopes", nilIfEmpty(c.Scopes)},
		{"response_mode", nilIfZero(string(c.ResponseMode))},
		{"prompt", nilIfZero(c.Prompt)},
		{"max_age", nilIfZero(c.MaxAge)},
		{"acr_values", nilIfEmpty(c.ACRValues)},
		{"shared_redirect", c.SharedRedirect},
		{"just_in_time", c.JustInTime},
		{"vouches_for_domains", c.Authoritative},
		{"domains", nilIfEmpty(c.Domains)},
		{"enabled", c.Enabled},
	}
}

func organizationDisplayFields(domains, breakGlass []string, phone directory.PhonePolicy) []displayField {
	return []displayField{
		{"organization.domains", nilIfEmpty(domains)},
		{"break_glass", nilIfEmpty(breakGlass)},
		{"phone.may_change", phone.MayChange},
		{"phone.must_confirm", phone.MustConfirm},
	}
}

// nilIfZero returns its argument, or nil if the argument is the zero value.
func nilIfZero[T comparable](value T) any {
	if value == *new(T) {
		return nil
	}
	return value
}

func nilIfEmpty(list []string) any {
	if len(list) == 0 {
		return nil
	}
	return list
}

func formatTimeOrNil(t directory.Time) any {
	if t == 0 {
		return nil
	}
	return time.UnixMicro(int64(t)).UTC().Format(time.RFC3339)
}
