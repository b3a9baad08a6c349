package directory_test

import (
	"fmt"
	"strings"
	"testing"

	"domicile/fsm/directory"
)

func TestConnectionRequestState_CanTransitionTo(t *testing.T) {
	steps := map[string]string{
		"draft": "submitted", "submitted": "draft changes_requested approved", "changes_requested": "draft submitted",
		"approved": "draft active", "active": "disabled", "disabled": "active", "unknown": "",
	}
	for state := directory.ConnectionRequestDraft; state <= directory.ConnectionRequestDisabled+1; state++ {
		var allowed []string
		for next := directory.ConnectionRequestDraft; next <= directory.ConnectionRequestDisabled+1; next++ {
			if state.CanTransitionTo(next) {
				allowed = append(allowed, next.String())
			}
		}
		if got := strings.Join(allowed, " "); got != steps[state.String()] {
			t.Errorf("a request that is %s may become %q, want %q", state, got, steps[state.String()])
		}
		parsed, ok := directory.ParseConnectionRequestState(state.String())
		if ok != state.Valid() || ok && parsed != state {
			t.Errorf("%s is parsed as %s, %v", state, parsed, ok)
		}
		final := state == directory.ConnectionRequestActive || state == directory.ConnectionRequestDisabled
		if state.Valid() && state.IsEditable() == final {
			t.Errorf("a request that is %s may be edited: %v", state, !final)
		}
	}
}

func TestConnectionRequestChoices_Validate(t *testing.T) {
	good := directory.ConnectionRequestChoices{
		Issuer: "https://idp.example", ClientID: "client",
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
		Domains:            []string{"acme.example", "acme.test"}, BreakGlass: []string{"a@acme.test", "b@mail.acme.example"},
	}
	if err := good.Validate(); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		change func(*directory.ConnectionRequestChoices)
		kind   directory.Kind
		field  string
	}{
		"no issuer": {func(q *directory.ConnectionRequestChoices) { q.Issuer = "" }, directory.KindInvalid, "issuer"},
		"long issuer": {
			func(q *directory.ConnectionRequestChoices) { q.Issuer += strings.Repeat("/", 2000) },
			directory.KindInvalid, "issuer",
		},
		"no client": {
			func(q *directory.ConnectionRequestChoices) { q.ClientID = "" }, directory.KindInvalid, "client_id",
		},
		"unknown prompt": {func(q *directory.ConnectionRequestChoices) { q.Prompt = "x" }, directory.KindInvalid, "prompt"},
		"no domain": {
			func(q *directory.ConnectionRequestChoices) { q.Domains = []string{"acme"} }, directory.KindInvalid, "domains",
		},
		"domain twice": {
			func(q *directory.ConnectionRequestChoices) { q.Domains = []string{"a.example", "a.example"} },
			directory.KindInvalid, "domains",
		},
		"too many domains": {
			func(q *directory.ConnectionRequestChoices) { q.Domains = make([]string, 101) }, directory.KindTooLarge, "domains",
		},
	} {
		q := good
		c.change(&q)
		assertErrorKind(t, name, q.Validate(), c.kind, c.field)
		assertErrorKind(t, name+", in the ledger", q.ValidateForLedger(), c.kind, c.field)
	}
	relative := good
	relative.Issuer = "/issuer"
	assertErrorKind(t, "relative issuer", relative.Validate(), directory.KindInvalid, "issuer")
	if err := relative.ValidateForLedger(); err != nil {
		t.Errorf("ValidateForLedger parsed the issuer URL: %v", err)
	}
}

func TestValidateBreakGlass(t *testing.T) {
	domains := []string{"acme.example", "corp.acme.test"}
	many := make([]string, directory.MaxBreakGlass+1)
	for i := range many {
		many[i] = fmt.Sprintf("a%d@acme.example", i)
	}
	for name, c := range map[string]struct {
		addresses []string
		kind      directory.Kind
	}{
		"none":                 {nil, 0},
		"maximum number":       {many[1:], 0},
		"subdomain":            {[]string{"a@deep.down.acme.example"}, 0},
		"too many":             {many, directory.KindTooLarge},
		"upper case":           {[]string{"A@acme.example"}, directory.KindInvalid},
		"twice":                {[]string{"a@acme.example", "a@acme.example"}, directory.KindInvalid},
		"not an email address": {[]string{"acme.example"}, directory.KindInvalid},
		// U+0430 is the Cyrillic letter that looks like "a".
		"not ASCII":                   {[]string{"\u0430@acme.example"}, directory.KindInvalid},
		"other domain":                {[]string{"a@other.example"}, directory.KindInvalid},
		"parent domain":               {[]string{"a@acme.test"}, directory.KindInvalid},
		"domain with the same suffix": {[]string{"a@notacme.example"}, directory.KindInvalid},
		"domain with the same prefix": {[]string{"a@acme.example.evil.example"}, directory.KindInvalid},
	} {
		err := directory.ValidateBreakGlass(c.addresses, domains)
		if directory.KindOf(err) != c.kind {
			t.Errorf("%s: error is %v, want %s", name, err, c.kind)
		}
	}
}

func TestOrganization_validatesPolicyAndClassifiesAccounts(t *testing.T) {
	const minute = directory.Time(60_000_000)
	for _, c := range []struct {
		policy directory.SignInPolicy
		field  string
	}{
		{directory.SignInPolicy{}, ""},
		{directory.SignInPolicy{SessionLifetime: minute, SessionIdle: 30 * oneDay}, ""},
		{directory.SignInPolicy{SessionLifetime: minute - 1}, "session_lifetime"},
		{directory.SignInPolicy{SessionLifetime: 30*oneDay + 1}, "session_lifetime"},
		{directory.SignInPolicy{SessionIdle: -1}, "session_idle"},
		{directory.SignInPolicy{SessionIdle: 30*oneDay + 1}, "session_idle"},
	} {
		o := directory.Organization{
			OrganizationFields: directory.OrganizationFields{
				Slug: "acme", Name: "Acme", Profile: directory.ProfileInterop, SignIn: c.policy,
			},
		}
		if err := o.Validate(); c.field == "" && err != nil {
			t.Errorf("%+v: %v", c.policy, err)
		} else if c.field != "" {
			assertErrorKind(t, fmt.Sprint(c.policy), err, directory.KindInvalid, c.field)
		}
	}
	if got := (directory.SignInPolicy{}).Lifetime(); got != directory.DefaultSessionLifetime {
		t.Errorf("default session lifetime = %d", got)
	}
	if got := (directory.SignInPolicy{SessionLifetime: minute}).Lifetime(); got != minute {
		t.Errorf("session lifetime = %d", got)
	}
	o := directory.Organization{
		OrganizationFields: directory.OrganizationFields{
			RootEmail: "root@acme.example", BreakGlass: []string{"glass@acme.example", "root@acme.example"},
		},
	}
	for address, want := range map[string]directory.AccountKind{
		"": directory.AccountNone, "root@acme.example": directory.AccountRoot,
		"glass@acme.example": directory.AccountBreakGlass,
		"other@acme.example": directory.AccountNone,
	} {
		if got := o.AccountKind(address); got != want {
			t.Errorf("%q is of kind %d, want %d", address, got, want)
		}
	}
	if got := new(directory.Organization).AccountKind(""); got != directory.AccountNone {
		t.Errorf("the empty address has kind %d in an organization without a root address", got)
	}
}
