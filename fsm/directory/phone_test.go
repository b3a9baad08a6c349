package directory

import (
	"slices"
	"strings"
	"testing"
)

func TestParsePhone(t *testing.T) {
	for input, want := range map[string]string{
		// Each input maps to the expected number, or to part of the expected error message.
		"+15550100199":                     "+15550100199",
		"+1 (555) 010-0199":                "+15550100199",
		" 001 555.010.0199 ":               "+15550100199",
		"tel:+1-555-010-0199":              "+15550100199",
		"+49 30/123 45 67":                 "+49301234567",
		"+44 (0)20 7946 0958":              "+442079460958",
		"+44\u00a020\u20117946\u20110958":  "+442079460958", // with characters that word processors insert
		"+6834123":                         "+6834123",      // Niue has the shortest numbers
		"+123456789012345":                 "+123456789012345",
		"":                                 "is required",
		" - ":                              "is required",
		"030 1234567":                      "country code is missing",
		"(555) 010-0199":                   "country code is missing",
		"+0301234567":                      "begins with 0",
		"000301234567":                     "begins with 0",
		"+":                                "too short",
		"+4930":                            "too short",
		"+1234567890123456":                "at most 15 digits",
		"+1 555 010 0199 ext. 7":           "digits only",
		"+1 555 CALL NOW":                  "digits only",
		"+1+5550100199":                    "digits only",
		"+٤٤٢٠٧٩٤٦٠٩٥٨":                    "digits only",
		"+1 555 010 0199\x00":              "digits only",
		strings.Repeat("1", maxPhoneInput): "country code is missing",
		strings.Repeat(" ", 1<<20) + "+15": "too long",
	} {
		got, err := ParsePhone(input)
		if err != nil {
			got = err.Error()
			if digits := strings.Trim(input, " +"); len(digits) > 3 && strings.Contains(got, digits) {
				t.Errorf("%q: the error contains the number: %s", input, got)
			}
		}
		if got != want && (err == nil || !strings.Contains(got, want)) {
			t.Errorf("%.40q: %s, want %s", input, got, want)
		}
		if IsValidPhoneNumber(got) != (err == nil) {
			t.Errorf("%q: IsPhone disagrees with ParsePhone", got)
		}
	}
}

func FuzzParsePhone(f *testing.F) {
	f.Add("+1 (555) 010-0199")
	f.Fuzz(func(t *testing.T, input string) {
		number, err := ParsePhone(input)
		if err == nil && !IsValidPhoneNumber(number) {
			t.Errorf("%q is parsed as %q", input, number)
		}
		if reparsed, err := ParsePhone(number); IsValidPhoneNumber(number) && (err != nil || reparsed != number) {
			t.Errorf("%q is parsed as %q, %v", number, reparsed, err)
		}
	})
}

func TestPhoneFromDocument(t *testing.T) {
	for document, want := range map[string]string{
		`{"userName":"ada","phoneNumbers":[{"value":"+1 555 0100","type":"work"}]}`:                     "+15550100",
		`{"phoneNumbers":[{"value":"+15550101","type":"work"},{"value":"+15550102","type":"mobile"}]}`:  "+15550102",
		`{"phoneNumbers":[{"value":"+15550101","type":"mobile"},{"value":"+15550102","primary":true}]}`: "+15550102",
		`{"phoneNumbers":[{"value":"+15550101","type":"home"},{"value":"+15550102","type":"work"}]}`:    "+15550101",
		`{"phoneNumbers":[{"value":"+15550101","type":"fax","primary":true},{"value":"+15550102"}]}`:    "+15550102",
		`{"phoneNumbers":[{"value":"0100","primary":true},{"value":"+15550102"}]}`:                      "+15550102",
		`{"phoneNumbers":[{"value":"555 0100"}]}`:                                                       "",
		`{"phoneNumbers":[]}`:            "",
		`{"phoneNumbers":"+15550100"}`:   "",
		`{"phoneNumbers":[{"value":7}]}`: "",
		`{"phoneNumbers"`:                "",
		`{"title":"phoneNumbers","nickName":"\"phoneNumbers\":[{\"value\":\"+15550100\"}]"}`:                "",
		`{"urn:x":{"phoneNumbers":[{"value":"+15550101"}]},"phoneNumbers":[{"value":"+15550102"}]}`:         "+15550102",
		`{"phoneNumbers":[` + strings.Repeat(`{"value":"0"},`, maxPhonesListed) + `{"value":"+15550100"}]}`: "",
	} {
		if got := phoneFromDocument(document); got != want {
			t.Errorf("%.100s: %q, want %q", document, got, want)
		}
	}
}

// The policy decides whether applications get the identity provider's number or the user's own.
func TestPhoneNumberOf(t *testing.T) {
	const own, provided = "+15550101", "+15550102"
	both, onlyOwn := []string{own, provided}, []string{own}
	mayChange := PhonePolicy{MayChange: true}
	mustConfirm := PhonePolicy{MayChange: true, MustConfirm: true}
	for name, test := range map[string]struct {
		source      Source
		policy      PhonePolicy
		own         string
		confirmed   []string
		want        string
		verified    bool
		unconfirmed string
	}{
		"provided":                             {SourceSCIM, PhonePolicy{}, "", nil, provided, false, provided},
		"provided, must be confirmed":          {SourceSCIM, mustConfirm, "", nil, provided, false, provided},
		"provided and confirmed":               {SourceSCIM, mustConfirm, "", both, provided, true, ""},
		"own":                                  {SourceSCIM, mayChange, own, nil, own, false, own},
		"own and confirmed":                    {SourceSCIM, mayChange, own, onlyOwn, own, true, ""},
		"own, must be confirmed":               {SourceSCIM, mustConfirm, own, nil, provided, false, own},
		"own, only the provided one confirmed": {SourceSCIM, mustConfirm, own, []string{provided}, provided, true, own},
		"own, confirmed as required":           {SourceSCIM, mustConfirm, own, onlyOwn, own, true, ""},
		"own, but no longer allowed":           {SourceSCIM, PhonePolicy{MustConfirm: true}, own, both, provided, true, ""},
		"invited user":                         {SourceInvited, PhonePolicy{}, own, nil, own, false, own},
		"invited user ignores the policy":      {SourceInvited, PhonePolicy{MustConfirm: true}, own, nil, own, false, own},
		"just-in-time user":                    {SourceJIT, PhonePolicy{}, own, onlyOwn, own, true, ""},
		"user detached from the IdP":           {SourceInvited, PhonePolicy{}, "", nil, provided, false, provided},
	} {
		user := &User{Source: test.source, Attributes: PackDocument(`{"phoneNumbers":[{"value":"` + provided + `"}]}`)}
		n := PhoneNumberOf(user, &Phone{Own: test.own, Confirmed: test.confirmed}, test.policy)
		if n.Number != test.want || n.Confirmed != test.verified || n.NumberToConfirm() != test.unconfirmed {
			t.Errorf("%s: %+v, to confirm %q", name, n, n.NumberToConfirm())
		}
	}
	if n := PhoneNumberOf(&User{Source: SourceSCIM}, new(Phone), mustConfirm); n.Number != "" || n.Confirmed ||
		n.NumberToConfirm() != "" {
		t.Errorf("without a phone number: %+v", n)
	}
}

func TestPhone_WithConfirmedNumber(t *testing.T) {
	phone := new(Phone)
	for _, number := range []string{"a", "b", "a", "c"} {
		phone = phone.WithConfirmedNumber(number)
	}
	if !slices.Equal(phone.Confirmed, []string{"a", "c"}) {
		t.Errorf("%q are confirmed", phone.Confirmed)
	}
}

// BenchmarkPhoneNumberOf measures the phone number lookup, which runs every time a reverse proxy checks a session.
func BenchmarkPhoneNumberOf(b *testing.B) {
	user := &User{
		Source: SourceSCIM,
		Attributes: PackDocument(`{"userName":"ada@acme.example","name":{"familyName":"Byron","givenName":"Ada"},"displayName":"Ada Byron",` +
			`"emails":[{"value":"ada@acme.example","type":"work","primary":true}],"phoneNumbers":[{"value":"+1 555 010 0199","type":"work"}],` +
			`"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User":{"employeeNumber":"701984","department":"Tour Operations"}}`),
	}
	phone := new(Phone)
	for b.Loop() {
		PhoneNumberOf(user, phone, PhonePolicy{})
	}
}
