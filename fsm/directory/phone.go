package directory

import (
	"encoding/json"
	"slices"
	"strings"
)

// Phone holds the phone numbers that a user has entered or confirmed. The number from the identity provider is in
// User.Attributes.
type Phone struct {
	User      Number
	Own       string   // number that the user entered; if empty, the IdP's number is used
	Confirmed []string // numbers that were confirmed with a code, oldest first
}

// maxConfirmedPhones is the maximum length of Phone.Confirmed. It leaves room for both the identity provider's number
// and the user's own number.
const maxConfirmedPhones = 2

// WithConfirmedNumber returns a copy of p in which number is confirmed.
func (p Phone) WithConfirmedNumber(number string) *Phone {
	confirmed := slices.DeleteFunc(slices.Clone(p.Confirmed), func(known string) bool { return known == number })
	confirmed = append(confirmed, number)
	p.Confirmed = confirmed[max(0, len(confirmed)-maxConfirmedPhones):]
	return &p
}

// PhoneNumber holds a user's effective phone number, which is either the number that the user entered or the number
// from the identity provider. Each number is empty or in the format that ParsePhone returns.
type PhoneNumber struct {
	Number    string // the effective number
	Confirmed bool   // whether Number was confirmed with a code
	Own       string // number that the user entered
	Provided  string // number from the identity provider
	PhonePolicy
}

// ForUser returns the policy that applies to user. The organization's policy applies only to provisioned users. All
// other users manage their own number.
func (p PhonePolicy) ForUser(user *User) PhonePolicy {
	if user.Source != SourceSCIM {
		return PhonePolicy{MayChange: true}
	}
	return p
}

// PhoneNumberOf returns a user's effective phone number. It uses the number that the user entered if the policy allows
// changes and any required confirmation is complete. Otherwise it uses the identity provider's number.
func PhoneNumberOf(user *User, phone *Phone, policy PhonePolicy) PhoneNumber {
	n := PhoneNumber{Own: phone.Own, Provided: phoneFromDocument(user.Attributes.Text()), PhonePolicy: policy.ForUser(user)}
	confirmed := slices.Contains(phone.Confirmed, n.Own)
	if n.Number = n.Provided; n.Own != "" && n.MayChange && (confirmed || !n.MustConfirm) {
		n.Number = n.Own
	}
	n.Confirmed = n.Number != "" && slices.Contains(phone.Confirmed, n.Number)
	return n
}

// NumberToConfirm returns the number that a confirmation code would be sent to, or "" if there is nothing to confirm.
func (n *PhoneNumber) NumberToConfirm() string {
	switch {
	case n.Own != "" && n.MayChange && n.Own != n.Number:
		return n.Own
	case n.Confirmed:
		return ""
	}
	return n.Number
}

// Limits on the number of digits, including the country code (ITU-T E.164 §6).
const (
	minPhoneDigits = 7
	maxPhoneDigits = 15
)

// maxPhoneInput is the maximum length of the input to ParsePhone, in bytes.
const maxPhoneInput = 64

// phoneSeparators removes common separators, such as spaces and hyphens, from a phone number.
var phoneSeparators = strings.NewReplacer(" ", "", "-", "", "(", "", ")", "", ".", "", "/", "", "\t", "",
	"\u00a0", "", "\u202f", "", "\u2009", "", "\u2010", "", "\u2011", "", "\u2012", "", "\u2013", "", "\u2212", "")

// ParsePhone parses a phone number in any common notation and returns it in ITU-T E.164 format, such as +15550100199.
// Errors may be logged, so they never include the number.
func ParsePhone(input string) (string, error) {
	if len(input) > maxPhoneInput {
		return "", Errorf(KindInvalid, "number", "the phone number is too long")
	}
	text := strings.TrimSpace(input)
	if scheme, rest, found := strings.Cut(text, ":"); found && strings.EqualFold(scheme, "tel") {
		text = rest // strip the "tel:" scheme of an RFC 3966 URI, the format that SCIM recommends
	}
	if text = phoneSeparators.Replace(strings.Replace(text, "(0)", "", 1)); text == "" {
		// The input contains only separators or "(0)". The "(0)" in a number such as "+44 (0)20" is removed because it
		// is dialed only in domestic calls.
		return "", Errorf(KindInvalid, "number", "a phone number is required; include the country code, as in +1 555 010 0199")
	}
	digits, international := strings.CutPrefix(text, "+")
	if !international {
		digits, international = strings.CutPrefix(text, "00")
	}
	switch {
	case strings.Trim(digits, "0123456789") != "":
		return "", Errorf(KindInvalid, "number",
			"after the leading +, a phone number must contain digits only; remove any letters or extension")
	case !international:
		return "", Errorf(KindInvalid, "number",
			"the country code is missing; use the format +1 555 010 0199")
	case strings.HasPrefix(digits, "0"):
		return "", Errorf(KindInvalid, "number",
			"a country code never begins with 0; use the format +1 555 010 0199")
	case len(digits) < minPhoneDigits:
		return "", Errorf(KindInvalid, "number", "the phone number is too short; include the country code and area code")
	case len(digits) > maxPhoneDigits:
		return "", Errorf(KindInvalid, "number", "a phone number must have at most 15 digits, including the country code")
	}
	return "+" + digits, nil
}

// IsValidPhoneNumber reports whether number is in the format that ParsePhone returns. The ledger uses it to validate
// commands.
func IsValidPhoneNumber(number string) bool {
	digits, international := strings.CutPrefix(number, "+")
	return international && len(digits) >= minPhoneDigits && len(digits) <= maxPhoneDigits && digits[0] != '0' &&
		strings.Trim(digits, "0123456789") == ""
}

// maxPhonesListed limits how many phone numbers in a SCIM document are examined. The lookup must be fast, because
// applications request a user's phone number frequently.
const maxPhonesListed = 20

// phoneFromDocument returns the best phone number in a SCIM document. It prefers the primary number, then a mobile
// number, then the first one. It ignores fax numbers, pager numbers and numbers without a country code.
func phoneFromDocument(document string) string {
	list, ok := findPhoneNumbers(document)
	if !ok {
		return ""
	}
	decoder := json.NewDecoder(strings.NewReader(list))
	if _, err := decoder.Token(); err != nil { // consume the opening bracket
		return ""
	}
	best, bestRank := "", 0
	for range maxPhonesListed {
		var phone struct {
			Value, Type string
			Primary     bool
		}
		if !decoder.More() || decoder.Decode(&phone) != nil {
			break
		}
		priority := 1
		switch {
		case strings.EqualFold(phone.Type, "fax"), strings.EqualFold(phone.Type, "pager"):
			continue
		case phone.Primary:
			priority = 3
		case strings.EqualFold(phone.Type, "mobile"):
			priority = 2
		}
		if priority <= bestRank {
			continue
		}
		if number, err := ParsePhone(phone.Value); err == nil {
			best, bestRank = number, priority
		}
	}
	return best
}

// findPhoneNumbers returns the remainder of a SCIM document, starting at its phoneNumbers array.
func findPhoneNumbers(document string) (string, bool) {
	const name = `"phoneNumbers"`
	if !strings.Contains(document, name) {
		return "", false
	}
	for text, end := range topLevelStrings(document) {
		if list, ok := strings.CutPrefix(document[end:], ":"); ok && text == name {
			return list, true
		}
	}
	return "", false
}
