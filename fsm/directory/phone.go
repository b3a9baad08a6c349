package directory

import (
	"encoding/json"
	"slices"
	"strings"
)

// Phone is what a person did about their telephone number. What their identity provider says stands in User.Attributes.
type Phone struct {
	User      Number
	Own       string   // the number that they chose; empty: the provider's counts
	Confirmed []string // numbers to which a code was sent that came back, oldest first
}

// maxConfirmedPhones is for the provider's number and the person's own, so that neither has to be confirmed again.
const maxConfirmedPhones = 2

// WithConfirmed returns the record with one more confirmed number.
func (p Phone) WithConfirmed(number string) *Phone {
	confirmed := slices.DeleteFunc(slices.Clone(p.Confirmed), func(known string) bool { return known == number })
	confirmed = append(confirmed, number)
	p.Confirmed = confirmed[max(0, len(confirmed)-maxConfirmedPhones):]
	return &p
}

// PhoneNumber is the telephone number of a person, as it follows from what they and their identity provider say. All numbers are as
// ParsePhone returns them, or empty.
type PhoneNumber struct {
	Number    string // that counts
	Confirmed bool   // a code that was sent to it came back
	Own       string // that the person chose
	Provided  string // that the identity provider says
	PhonePolicy
}

// ForUser returns the policy that holds for a person. It is about provisioned people: all others have their number from themselves.
func (p PhonePolicy) ForUser(user *User) PhonePolicy {
	if user.Source != SourceSCIM {
		return PhonePolicy{MayChange: true}
	}
	return p
}

// PhoneNumberOf derives a person's telephone number. One of their own counts where the policy lets it, and where it must be confirmed
// once it is.
func PhoneNumberOf(user *User, phone *Phone, policy PhonePolicy) PhoneNumber {
	n := PhoneNumber{Own: phone.Own, Provided: phoneFromDocument(user.Attributes.Text()), PhonePolicy: policy.ForUser(user)}
	confirmed := slices.Contains(phone.Confirmed, n.Own)
	if n.Number = n.Provided; n.Own != "" && n.MayChange && (confirmed || !n.MustConfirm) {
		n.Number = n.Own
	}
	n.Confirmed = n.Number != "" && slices.Contains(phone.Confirmed, n.Number)
	return n
}

// NumberToConfirm returns the number that a code would be sent to; empty where there is none to confirm.
func (n *PhoneNumber) NumberToConfirm() string {
	switch {
	case n.Own != "" && n.MayChange && n.Own != n.Number:
		return n.Own
	case n.Confirmed:
		return ""
	}
	return n.Number
}

// Bounds of a number's digits, the country code's among them (ITU-T E.164 §6).
const (
	minPhoneDigits = 7
	maxPhoneDigits = 15
)

// maxPhoneInput bounds what is looked at.
const maxPhoneInput = 64

// phoneSeparators are what people and directories put between digits.
var phoneSeparators = strings.NewReplacer(" ", "", "-", "", "(", "", ")", "", ".", "", "/", "", "\t", "",
	"\u00a0", "", "\u202f", "", "\u2009", "", "\u2010", "", "\u2011", "", "\u2012", "", "\u2013", "", "\u2212", "")

// ParsePhone reads a telephone number as people type it, and returns it in the form of ITU-T E.164, such as +15550100199. The
// error says what is missing and never repeats the number: it may be logged.
func ParsePhone(input string) (string, error) {
	if len(input) > maxPhoneInput {
		return "", Errorf(KindInvalid, "number", "this is too long for a telephone number")
	}
	text := strings.TrimSpace(input)
	if scheme, rest, found := strings.Cut(text, ":"); found && strings.EqualFold(scheme, "tel") {
		text = rest // RFC 3966, as SCIM wants it
	}
	if text = phoneSeparators.Replace(strings.Replace(text, "(0)", "", 1)); text == "" { // +44 (0)20: the zero is for calls within the country
		return "", Errorf(KindInvalid, "number", "a telephone number is required, with its country code, such as +1 555 010 0199")
	}
	digits, international := strings.CutPrefix(text, "+")
	if !international {
		digits, international = strings.CutPrefix(text, "00")
	}
	switch {
	case strings.Trim(digits, "0123456789") != "":
		return "", Errorf(KindInvalid, "number", "a telephone number has digits only, and a + before the country code; leave out letters and extensions")
	case !international:
		return "", Errorf(KindInvalid, "number", "the country code is missing: begin with + and the code of the country, such as +1 555 010 0199")
	case strings.HasPrefix(digits, "0"):
		return "", Errorf(KindInvalid, "number", "no country code begins with 0: after the + comes the code of the country, such as +1 555 010 0199")
	case len(digits) < minPhoneDigits:
		return "", Errorf(KindInvalid, "number", "this is too short for a telephone number with country code and area code")
	case len(digits) > maxPhoneDigits:
		return "", Errorf(KindInvalid, "number", "a telephone number has at most 15 digits, the country code's among them")
	}
	return "+" + digits, nil
}

// IsPhone reports whether a text is what ParsePhone returns. The ledger asks, too.
func IsPhone(number string) bool {
	digits, international := strings.CutPrefix(number, "+")
	return international && len(digits) >= minPhoneDigits && len(digits) <= maxPhoneDigits && digits[0] != '0' &&
		strings.Trim(digits, "0123456789") == ""
}

// maxPhonesListed bounds how many numbers of a document are looked at: applications ask often.
const maxPhonesListed = 20

// phoneFromDocument returns the telephone number that a SCIM document has: the primary one, else a mobile one, else the first. One that
// has no country code is ignored.
func phoneFromDocument(document string) string {
	list, ok := findPhoneNumbers(document)
	if !ok {
		return ""
	}
	decoder := json.NewDecoder(strings.NewReader(list))
	if _, err := decoder.Token(); err != nil { // the bracket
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

// findPhoneNumbers returns a SCIM document from the list of telephone numbers on.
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
