package directory

import (
	"cmp"
	"strings"
)

// SignInMethod says how somebody signed in. Numbers are append-only.
type SignInMethod uint8

const (
	// SignInProvider is the organization's identity provider.
	SignInProvider SignInMethod = 1
	// SignInLocal is a passkey or a code of ours, of the root user or of an invited person.
	SignInLocal SignInMethod = 2
	// SignInBreakGlass is a break-glass address.
	SignInBreakGlass SignInMethod = 3
)

// SignInMethodOf returns the way by which a session was opened.
func SignInMethodOf(kind SessionKind) SignInMethod { return SignInMethod(kind) + SignInProvider }

// String names the way as the API does.
func (m SignInMethod) String() string {
	if names := [...]string{"", "provider", "local", "break_glass"}; int(m) < len(names) {
		return names[m]
	}
	return ""
}

// Valid reports whether there is such a way.
func (m SignInMethod) Valid() bool { return m.String() != "" }

// SignIn is one line of an organization's log of sign-ins: somebody signed in, or was refused. Of somebody
// unknown it holds no more than the address. Rows are immutable and ordered by (Seq, Ordinal).
type SignIn struct {
	Seq     uint64
	Ordinal uint32
	At      Time
	Method  SignInMethod

	Reason    string // the service's code for why it was refused; empty: it was not
	Reference string // that the log line has, and the page where it shows one; empty: neither
	More      int    // refusals alike that have no row of their own, because there were too many at a time

	Connection ConnectionID // of SignInProvider
	User       ResourceID   // of a refusal: whom the identity was taken for, where it was for anybody
	Session    SessionID    // that was opened
	Email      string       // of the root user, of break glass; of somebody unknown who was refused, as it was typed or the provider said it
	Linked     bool         // the identity was tied to the user by this sign-in
	Agent      string       // family of the browser, such as "Firefox on Linux"
	Address    string       // of the browser
	Measures   string       // in numbers what was odd about what the provider sent, such as "status=429 bytes=0"; empty: nothing
}

// Bounds of an organization's logs of sign-ins. There are two logs, so that refusals never push out successful sign-ins.
const (
	BaseSignInLimit   = 5000    // and one more for each person and group that there ever was
	HardSignInLimit   = 100_000 // however many people there are
	MaxRefusals       = 5000
	LegacyMaxRefusals = 1000 // before the sixth level, when there was room for BaseSignInLimit of the others
	SignInRetention   = 365 * day
	MaxRefusalBatch   = 100 // refusals in one command
	MaxRefusalAge     = day // how long ago a refusal may be that is written down
)

// IsRefusal reports whether the row is a refusal.
func (r *SignIn) IsRefusal() bool { return r.Reason != "" }

// generalReasons are the words that programs know for reasons that were told apart later.
var generalReasons = map[string]string{"newcomer_domain": "newcomer_email", "newcomer_reserved": "newcomer_email"}

// GeneralReason returns the reason in the word that programs know.
func (r *SignIn) GeneralReason() string { return cmp.Or(generalReasons[r.Reason], r.Reason) }

// Truncate returns the row with texts of its own, each within its bound.
func (r SignIn) Truncate() *SignIn {
	for _, text := range []*string{
		&r.Reason, &r.Reference, (*string)(&r.Connection), (*string)(&r.User), (*string)(&r.Session), &r.Email, &r.Agent, &r.Address, &r.Measures,
	} {
		*text = strings.Clone(Truncate(*text, MaxSessionText))
	}
	r.More = max(r.More, 0)
	return &r
}
