package connection

import (
	"reflect"
	"slices"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// changesOf lists what putting a request in force would change. Of the organization's domains only those count that would come to
// it, once they are proved: putting a request in force takes none away.
func changesOf(request *directory.ConnectionRequest, active *directory.Connection, org *directory.Organization) []api.Change {
	next := request.Registration()
	next.Enabled = true
	if active == nil {
		active = new(directory.Connection)
	} else if active.SameProof(next) && len(next.ClientSecret) == 0 && next.SecretExpires == 0 {
		next.SecretExpires = active.SecretExpires
	}
	domains := slices.Clone(org.Domains)
	for _, name := range request.Domains {
		if !slices.Contains(domains, name) {
			domains = append(domains, name)
		}
	}
	was, wanted := fieldsOfConnection(active), fieldsOfConnection(next)
	was = append(was, fieldsOfOrganization(org.Domains, org.BreakGlass, org.Phone)...)
	wanted = append(wanted, fieldsOfOrganization(domains, request.BreakGlass, request.Phone)...)
	if request.DirectorySync && org.SCIM < directory.SCIMApproved {
		was = append(was, field{"scim", org.SCIM.String()})
		wanted = append(wanted, field{"scim", directory.SCIMApproved.String()})
	}
	var changes []api.Change
	for i := range was {
		if from, to := was[i].value, wanted[i].value; !reflect.DeepEqual(from, to) {
			changes = append(changes, api.Change{Field: was[i].name, From: from, To: to})
		}
		if was[i].name == "client_id" && len(request.ClientSecret) > 0 {
			changes = append(changes, api.Change{Field: "client_secret", To: "changed"})
		}
	}
	return changes
}

// field is a field by its name in the API, with its value as a change shows it: a text, number, truth or list of texts; nil is nothing. Of a secret
// there is only that it changes.
type field struct {
	name  string
	value any
}

func fieldsOfConnection(c *directory.Connection) []field {
	return []field{
		{"name", shown(c.Name)},
		{"issuer", shown(c.Issuer)},
		{"client_id", shown(c.ClientID)},
		{"client_secret_expires_at", shownTime(c.SecretExpires)},
		{"auth_method", shown(string(c.AuthMethod))},
		{"scopes", shownList(c.Scopes)},
		{"response_mode", shown(string(c.ResponseMode))},
		{"prompt", shown(c.Prompt)},
		{"max_age", shown(c.MaxAge)},
		{"acr_values", shownList(c.ACRValues)},
		{"shared_redirect", c.SharedRedirect},
		{"just_in_time", c.JustInTime},
		{"vouches_for_domains", c.Authoritative},
		{"domains", shownList(c.Domains)},
		{"enabled", c.Enabled},
	}
}

func fieldsOfOrganization(domains, breakGlass []string, phone directory.PhonePolicy) []field {
	return []field{
		{"organization.domains", shownList(domains)},
		{"break_glass", shownList(breakGlass)},
		{"phone.may_change", phone.MayChange},
		{"phone.must_confirm", phone.MustConfirm},
	}
}

// shown returns a value, and nil for none.
func shown[T comparable](value T) any {
	if value == *new(T) {
		return nil
	}
	return value
}

func shownList(list []string) any {
	if len(list) == 0 {
		return nil
	}
	return list
}

func shownTime(t directory.Time) any {
	if t == 0 {
		return nil
	}
	return time.UnixMicro(int64(t)).UTC().Format(time.RFC3339)
}
