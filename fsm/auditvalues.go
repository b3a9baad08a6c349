package fsm

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// value is what a field of something is, by the field's name in the API.
type value struct {
	field string
	items []string // one, or those of a list; none: it is empty
	mute  bool     // that it changed may be told, and never what it is: a secret
}

// between returns what the audit log tells of the difference between two records, nil for none.
func between[T any](tx *applying, before, after *T, values func(*T) []value) []directory.AuditChange {
	if !tx.byHand() { // as nearly always: it costs nothing
		return nil
	}
	of := func(record *T) []value {
		if record == nil {
			return nil
		}
		return values(record)
	}
	return differences(of(before), of(after))
}

// differences returns what changed. Of long lists only the items that came or went are told.
func differences(before, after []value) []directory.AuditChange {
	var all []directory.AuditChange
	find := func(in []value, field string) value {
		i := slices.IndexFunc(in, func(v value) bool { return v.field == field })
		if i < 0 {
			return value{}
		}
		return in[i]
	}
	longer := after
	if len(before) > len(after) {
		longer = before
	}
	for _, v := range longer {
		old, next := find(before, v.field).items, find(after, v.field).items
		if one := slices.Concat(old, next); slices.Equal(old, next) || len(one) == 1 && (one[0] == "false" || one[0] == "0") {
			continue // that nothing was chosen, of something new or gone, says nothing
		}
		if change := (directory.AuditChange{Field: v.field}); v.mute {
			all = append(all, change)
			continue
		}
		if len(old)+len(next) > manyItems {
			old, next = without(old, next), without(next, old)
		}
		all = append(all, directory.AuditChange{Field: v.field, Old: strings.Join(old, ", "), New: strings.Join(next, ", ")})
	}
	return all
}

// manyItems is how many items of a list, before and after, are told although they stayed.
const manyItems = 20

// without returns the items that others has not.
func without(items, others []string) []string {
	known := make(map[string]bool, len(others))
	for _, item := range others {
		known[item] = true
	}
	var left []string
	for _, item := range items {
		if !known[item] {
			left = append(left, item)
		}
	}
	return left
}

func text(field, v string) value {
	if v == "" {
		return value{field: field}
	}
	return value{field: field, items: []string{v}}
}

func list(field string, items []string) value { return value{field: field, items: items} }

// secret tells that something changed, and never what it is.
func secret(field, sealed string) value {
	if strings.Trim(sealed, "\x00") == "" { // there is none, or the hash of none
		return value{field: field, mute: true}
	}
	return value{field: field, items: []string{sealed}, mute: true}
}

func truth(field string, v bool) value { return text(field, strconv.FormatBool(v)) }

func amount[T ~int | ~int64](field string, v T) value {
	return text(field, strconv.FormatInt(int64(v), 10))
}

func moment(field string, at directory.Time) value {
	if at == 0 {
		return value{field: field}
	}
	return text(field, at.UTC().Format("2006-01-02T15:04:05Z"))
}

func seconds(field string, d directory.Time) value { return amount(field, d/1_000_000) }

// origin leaves out what of a web address may be a secret: all that comes before its host and after it.
func origin(field, address string) value {
	if address == "" {
		return value{field: field}
	}
	scheme, rest, _ := strings.Cut(address, "://")
	host, path := rest, ""
	if end := strings.IndexAny(rest, `/\?#`); end >= 0 {
		host, path = rest[:end], strings.TrimPrefix(rest[end:], "/")
	}
	host = host[strings.LastIndexByte(host, '@')+1:]
	if path != "" {
		host += "/…"
	}
	return text(field, scheme+"://"+host)
}

// organizationValues has every field, so organizationChanges also uses it to find out whether anything changed.
func organizationValues(o *directory.Organization) []value {
	return tagged("", reflect.ValueOf(o.OrganizationFields))
}

// tagged returns the fields of a struct in their order, each under the name in its tag "audit". A directory.Time is a duration.
func tagged(prefix string, fields reflect.Value) (all []value) {
	for field, v := range fields.Fields() {
		name := prefix + field.Tag.Get("audit")
		switch typed := v.Interface().(type) {
		case []string:
			all = append(all, list(name, typed))
		case directory.Time:
			all = append(all, seconds(name, typed))
		default:
			if v.Kind() == reflect.Struct {
				all = append(all, tagged(name+".", v)...)
			} else {
				all = append(all, text(name, fmt.Sprint(typed)))
			}
		}
	}
	return all
}

func userValues(u *directory.User) []value {
	return []value{text("user_name", u.UserName), text("display_name", u.DisplayName), list("emails", u.Emails), truth("active", u.Active)}
}

func registrationValues(c *directory.Connection) []value {
	return []value{
		text("issuer", c.Issuer), text("client_id", c.ClientID), secret("client_secret", string(c.ClientSecret)),
		moment("client_secret_expires_at", c.SecretExpires), list("domains", c.Domains), truth("enabled", c.Enabled),
		text("auth_method", string(c.AuthMethod)), list("scopes", c.Scopes), text("response_mode", string(c.ResponseMode)), text("prompt", c.Prompt),
		amount("max_age", c.MaxAge), list("acr_values", c.ACRValues), truth("shared_redirect", c.SharedRedirect),
		truth("just_in_time", c.JustInTime), truth("vouches_for_domains", c.Authoritative),
	}
}

func requestValues(r *directory.ConnectionRequest) []value {
	return append(registrationValues(r.Registration()), list("break_glass", r.BreakGlass), truth("phone.may_change", r.Phone.MayChange),
		truth("phone.must_confirm", r.Phone.MustConfirm), truth("directory_sync", r.DirectorySync))
}

func accessValues(o *state.Organization) []value {
	s := o.Rules().Settings()
	rules := s.InForce()
	named := func(id directory.ResourceID) string {
		if group, ok := o.GroupByOrigin(id); ok {
			return group.DisplayName
		}
		return string(id)
	}
	roles, teams := make([]string, len(rules.Roles)), make([]string, len(rules.Teams))
	for i, m := range rules.Roles {
		roles[i] = named(m.Group) + ": " + string(m.Role)
	}
	for i, m := range rules.Teams {
		teams[i] = named(m.Group) + ": " + cmp.Or(o.TeamName(m.Team), string(m.Team)) + " (" + string(m.Role) + ")"
	}
	return []value{
		text("mode", s.Mode.String()), truth("waiting", s.Waiting), truth("owner_by_group", s.OwnerByGroup), text("default_role", string(rules.DefaultRole)),
		list("roles", roles), list("filter", rules.Filter), text("team_role", string(rules.TeamRole)), list("teams", teams),
		amount("guard.people", s.Guard.People), amount("guard.percent", s.Guard.Percent), seconds("guard.window", s.Guard.Window),
	}
}

func keyValues(k *directory.Key) []value {
	only := make([]string, len(k.Organizations))
	for i, o := range k.Organizations {
		only[i] = string(o)
	}
	return []value{
		text("name", k.Name), list("rights", k.Rights), list("organizations", only), origin("return_url", k.ReturnURL), moment("expires_at", k.Expires),
		list("attributes", k.Attributes),
	}
}

func webhookValues(w *directory.Webhook) []value {
	return []value{
		text("name", w.Name), origin("url", w.URL), list("types", w.Types), truth("paused", w.Paused), secret("secret", string(w.Secret)),
		list("attributes", w.Attributes),
	}
}

func settingsValues(s *directory.Settings) []value {
	plans, ports := make([]string, len(s.Plans)), make([]string, len(s.ProviderPorts))
	for i, plan := range s.Plans {
		plans[i] = plan.Name
		for _, part := range []struct {
			has  bool
			name string
		}{{plan.SignIn, "sign_in"}, {plan.SCIM, "scim"}} {
			if part.has {
				plans[i] += " +" + part.name
			}
		}
	}
	for i, port := range s.ProviderPorts {
		ports[i] = strconv.Itoa(int(port))
	}
	return []value{
		list("plans", plans), text("default_plan", s.DefaultPlan), text("new_scim", s.NewSCIM.String()), truth("scim_without_sign_in", s.SCIMWithoutSignIn),
		amount("request_rate", s.RequestRate), list("provider_ports", ports), amount("event_days", s.EventDays), amount("event_megabytes", s.EventMegabytes),
	}
}

func applicationValues(a *directory.Application) []value {
	return []value{
		text("name", a.Name), list("redirect_uris", a.RedirectURIs), list("post_logout_redirect_uris", a.LogoutURIs),
		text("backchannel_logout_uri", a.BackChannelURI), text("initiate_login_uri", a.InitiateURI), truth("default", a.Default),
		text("description", a.Description), secret("client_secret", string(a.SecretHash[:])),
		text("id_token_signed_response_alg", a.Algorithm), truth("refresh_tokens", a.RefreshTokens), list("attributes", a.Attributes),
	}
}

func roleValues(r *directory.Role) []value {
	return []value{text("name", r.Name), text("description", r.Description)}
}
