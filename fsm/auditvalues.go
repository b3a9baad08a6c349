package fsm

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// An auditValue holds one field of a record: the field's name in the API, and its value.
type auditValue struct {
	field  string
	items  []string // a single value or the items of a list; nil if the field is empty
	secret bool     // log only that the field changed, never its value
	// onlyDifference logs only the added and removed items of a list, however short it is. Whole lists could be truncated before the change.
	onlyDifference bool
	// whole is set if the items show only a part of the value. A change of the rest is logged like that of a secret.
	whole string
}

// auditDiff returns the differences between two versions of a record, for the audit log. A nil pointer means that the
// record does not exist.
func auditDiff[T any](tx *txn, before, after *T, values func(*T) []auditValue) []directory.AuditChange {
	if !tx.shouldAuditManual() { // fast path: most commands come from provisioning and are not audited
		return nil
	}
	valuesOf := func(record *T) []auditValue {
		if record == nil {
			return nil
		}
		all := values(record)
		if tx.state.Level() < levels.V0_44 {
			for i := range all {
				all[i].whole = ""
			}
		}
		return all
	}
	return diffValues(valuesOf(before), valuesOf(after))
}

// diffValues returns the fields that differ. For long lists, it reports only the items that were added or removed.
func diffValues(before, after []auditValue) []directory.AuditChange {
	var all []directory.AuditChange
	find := func(values []auditValue, field string) auditValue {
		i := slices.IndexFunc(values, func(v auditValue) bool { return v.field == field })
		if i < 0 {
			return auditValue{}
		}
		return values[i]
	}
	longer := after
	if len(before) > len(after) {
		longer = before
	}
	for _, v := range longer {
		old, next := find(before, v.field).items, find(after, v.field).items
		if slices.Equal(old, next) && find(before, v.field).whole != find(after, v.field).whole {
			all = append(all, directory.AuditChange{Field: v.field})
			continue
		}
		if both := slices.Concat(old, next); slices.Equal(old, next) ||
			len(both) == 1 && (both[0] == "false" || both[0] == "0") {
			continue // skip unchanged fields, and zero values in a created or deleted record
		}
		if change := (directory.AuditChange{Field: v.field}); v.secret {
			all = append(all, change)
			continue
		}
		if v.onlyDifference || len(old)+len(next) > maxFullListItems {
			old, next = listDifference(old, next), listDifference(next, old)
		}
		all = append(all, directory.AuditChange{Field: v.field, Old: strings.Join(old, ", "), New: strings.Join(next, ", ")})
	}
	return all
}

// maxFullListItems is the size limit for logging a changed list in full. If the old and new lists together have more
// items than this, only the added and removed items are logged.
const maxFullListItems = 20

// listDifference returns the items of the first list that are not in the second.
func listDifference(items, others []string) []string {
	known := make(map[string]bool, len(others))
	for _, item := range others {
		known[item] = true
	}
	var remaining []string
	for _, item := range items {
		if !known[item] {
			remaining = append(remaining, item)
		}
	}
	return remaining
}

func stringValue(field, v string) auditValue {
	if v == "" {
		return auditValue{field: field}
	}
	return auditValue{field: field, items: []string{v}}
}

func listValue[T ~string](field string, items []T) auditValue {
	value := auditValue{field: field}
	for _, item := range items {
		value.items = append(value.items, string(item))
	}
	return value
}

// secretValue returns the audit value of a secret. The log shows that the secret changed, but not its content.
func secretValue(field, sealed string) auditValue {
	if strings.Trim(sealed, "\x00") == "" { // no secret, or a zero hash
		return auditValue{field: field, secret: true}
	}
	return auditValue{field: field, items: []string{sealed}, secret: true}
}

func boolValue(field string, v bool) auditValue { return stringValue(field, strconv.FormatBool(v)) }

func intValue[T ~int | ~int64](field string, v T) auditValue {
	return stringValue(field, strconv.FormatInt(int64(v), 10))
}

func timeValue(field string, at directory.Time) auditValue {
	if at == 0 {
		return auditValue{field: field}
	}
	return stringValue(field, at.UTC().Format("2006-01-02T15:04:05Z"))
}

func durationValue(field string, d directory.Time) auditValue { return intValue(field, d/1_000_000) }

// urlOriginValue returns the scheme and host of a URL. It omits the user info, path, query and fragment, because they may
// contain secrets.
func urlOriginValue(field, address string) auditValue {
	if address == "" {
		return auditValue{field: field}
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
	return auditValue{field: field, items: []string{scheme + "://" + host}, whole: address}
}

// organizationAuditValues returns the audit values of an organization. It covers every field, so changedOrganizationFields also
// uses it to detect changes.
func organizationAuditValues(o *directory.Organization) []auditValue {
	return structAuditValues("", reflect.ValueOf(o.OrganizationFields))
}

// structAuditValues returns the fields of a struct in declaration order, each named by its "audit" tag. Fields of type
// directory.Time are treated as durations.
func structAuditValues(prefix string, fields reflect.Value) (all []auditValue) {
	for field, v := range fields.Fields() {
		name := prefix + field.Tag.Get("audit")
		switch typed := v.Interface().(type) {
		case []string:
			all = append(all, listValue(name, typed))
		case directory.Time:
			all = append(all, durationValue(name, typed))
		default:
			if v.Kind() == reflect.Struct {
				all = append(all, structAuditValues(name+".", v)...)
			} else {
				all = append(all, stringValue(name, fmt.Sprint(typed)))
			}
		}
	}
	return all
}

func userAuditValues(u *directory.User) []auditValue {
	return []auditValue{
		stringValue("user_name", u.UserName),
		stringValue("display_name", u.DisplayName),
		listValue("emails", u.Emails),
		boolValue("active", u.IsActiveAtSource()),
	}
}

func invitationAuditValues(i *command.Invitation) []auditValue {
	var roles, teams []string
	for _, grant := range i.Grants {
		if grant.Team == "" {
			roles = append(roles, string(grant.Role))
		} else {
			teams = append(teams, string(grant.Team)+" ("+string(grant.Role)+")")
		}
	}
	return []auditValue{listValue("role", roles), listValue("team", teams), timeValue("expires_at", i.Expires)}
}

func connectionAuditValues(c *directory.Connection) (all []auditValue) {
	for _, f := range directory.AuditedConnectionFields() {
		switch value := f.Value(c).(type) {
		case []string:
			all = append(all, listValue(f.Name, value))
		case directory.Time:
			all = append(all, timeValue(f.Name, value))
		default:
			if f.Is(directory.FieldSecret) {
				all = append(all, secretValue(f.Name, fmt.Sprint(value)))
			} else {
				all = append(all, stringValue(f.Name, fmt.Sprint(value)))
			}
		}
	}
	return all
}

func connectionRequestAuditValues(r *directory.ConnectionRequest) []auditValue {
	return append(connectionAuditValues(r.ToConnection()), listValue("break_glass", r.BreakGlass),
		boolValue("phone.may_change", r.Phone.MayChange),
		boolValue("phone.must_confirm", r.Phone.MustConfirm), boolValue("directory_sync", r.DirectorySync))
}

func accessAuditValues(o *state.Organization, level uint64) []auditValue {
	s := o.Rules().Settings()
	rules := s.ActiveRules()
	groupName := func(id directory.ResourceID) string {
		if group, ok := o.GroupByOrigin(id); ok {
			return group.DisplayName
		}
		return string(id)
	}
	roles := make([]string, len(rules.Roles))
	teams := make([]string, len(rules.Teams))
	for i, m := range rules.Roles {
		roles[i] = groupName(m.Group) + ": " + string(m.Role)
	}
	for i, m := range rules.Teams {
		teams[i] = groupName(m.Group) + ": " + cmp.Or(o.TeamName(m.Team), string(m.Team)) + " (" + string(m.Role) + ")"
	}
	return []auditValue{
		stringValue("mode", s.Mode.String()),
		boolValue("waiting", s.Waiting),
		boolValue("owner_by_group", s.OwnerByGroup),
		stringValue("default_role", string(rules.DefaultRole)),
		{field: "roles", items: roles, onlyDifference: level >= levels.V0_43},
		listValue("filter", rules.Filter),
		stringValue("team_role", string(rules.TeamRole)),
		{field: "teams", items: teams, onlyDifference: level >= levels.V0_43},
		intValue("guard.people", s.Guard.People),
		intValue("guard.percent", s.Guard.Percent),
		durationValue("guard.window", s.Guard.Window),
	}
}

func apiKeyAuditValues(k *directory.Key) []auditValue {
	return []auditValue{
		stringValue("name", k.Name), listValue("rights", k.Rights), listValue("organizations", k.Organizations),
		urlOriginValue("return_url", k.ReturnURL), timeValue("expires_at", k.Expires),
		listValue("attributes", k.Attributes), timeValue("ends_at", k.SessionEnds),
	}
}

func webhookAuditValues(w *directory.Webhook) []auditValue {
	return []auditValue{
		stringValue("name", w.Name), urlOriginValue("url", w.URL), listValue("types", w.Types),
		boolValue("paused", w.Paused), secretValue("secret", string(w.Secret)),
		listValue("attributes", w.Attributes), stringValue("format", string(w.Format)), stringValue("header_name", w.HeaderName),
		secretValue("header_value", string(w.HeaderValue)),
		urlOriginValue("oauth_token_url", w.OAuth.TokenURL), stringValue("oauth_client_id", w.OAuth.ClientID),
		stringValue("oauth_scope", w.OAuth.Scope), secretValue("oauth_client_secret", string(w.ClientSecret)),
	}
}

func settingsAuditValues(s *directory.Settings) []auditValue {
	plans := make([]string, len(s.Plans))
	ports := make([]string, len(s.ProviderPorts))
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
	return []auditValue{
		listValue("plans", plans),
		stringValue("default_plan", s.DefaultPlan),
		stringValue("new_scim", s.NewSCIM.String()),
		boolValue("scim_without_sign_in", s.SCIMWithoutSignIn),
		intValue("request_rate", s.RequestRate),
		listValue("provider_ports", ports),
		intValue("event_days", s.EventDays),
		intValue("event_megabytes", s.EventMegabytes),
		intValue("audit_days", s.AuditDays),
		intValue("sign_in_days", s.SignInDays),
		boolValue("auto_activate", s.AutoActivate),
		stringValue("product_login_url", s.ProductLoginURL),
		intValue("scim_secret_days", s.SCIMSecretDays),
	}
}

func applicationAuditValues(a *directory.Application) []auditValue {
	return []auditValue{
		stringValue("name", a.Name),
		listValue("redirect_uris", a.RedirectURIs),
		listValue("post_logout_redirect_uris", a.LogoutURIs),
		stringValue("backchannel_logout_uri", a.BackChannelURI),
		stringValue("initiate_login_uri", a.InitiateURI),
		boolValue("default", a.Default),
		stringValue("description", a.Description),
		secretValue("client_secret", string(a.SecretHash[:])),
		stringValue("id_token_signed_response_alg", a.Algorithm),
		boolValue("refresh_tokens", a.RefreshTokens),
		listValue("attributes", a.Attributes),
		boolValue("pkce_optional", a.PKCEOptional),
		boolValue("groups_claim", a.GroupsClaim),
		boolValue("omit_teams", a.OmitTeams),
		boolValue("require_confirmation", a.RequireConfirmation),
		listValue("organizations", a.Organizations),
		boolValue("bind_apis", a.BindAPIs),
		boolValue("agent_grants", a.AgentGrants),
		intValue("agent_idle", a.AgentIdleSeconds),
		intValue("agent_lifetime", a.AgentLifetimeSeconds),
		listValue("client_documents", a.ClientDocuments),
		boolValue("identity_assertions", a.IdentityAssertions),
		boolValue("keep_grants_on_reuse", a.KeepGrantsOnReuse),
	}
}

func roleAuditValues(r *directory.Role) []auditValue {
	return []auditValue{stringValue("name", r.Name), stringValue("description", r.Description)}
}
