package directory

import (
	"cmp"
	"strings"
)

// SignInWay says how somebody signed in. Numbers are append-only.
type SignInWay uint8

const (
	// WayProvider is the organization's identity provider.
	WayProvider SignInWay = 1
	// WayLocal is a passkey or a code of ours, of the root user or of an invited person.
	WayLocal SignInWay = 2
	// WayBreakGlass is a break-glass address.
	WayBreakGlass SignInWay = 3
)

// WayOf returns the way by which a session was opened.
func WayOf(kind SessionKind) SignInWay { return SignInWay(kind) + WayProvider }

// String names the way as the API does.
func (w SignInWay) String() string {
	if names := [...]string{"", "provider", "local", "break_glass"}; int(w) < len(names) {
		return names[w]
	}
	return ""
}

// Valid reports whether there is such a way.
func (w SignInWay) Valid() bool { return w.String() != "" }

// SignIn is one line of an organization's log of sign-ins: somebody signed in, or was refused. Of somebody
// unknown it holds no more than the address. Rows are immutable and ordered by (Seq, Ordinal).
type SignIn struct {
	Seq     uint64
	Ordinal uint32
	At      Time
	Way     SignInWay

	Reason    string // the service's code for why it was refused; empty: it was not
	Reference string // that the log line has, and the page where it shows one; empty: neither
	More      int    // refusals alike that have no row of their own, because there were too many at a time

	Connection ConnectionID // of WayProvider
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
	MaxSignIns      = 5000    // and one more for each person and group that there ever was
	MostSignIns     = 100_000 // however many people there are
	MaxRefusals     = 5000
	OldMaxRefusals  = 1000 // before the sixth level, when there was room for MaxSignIns of the others
	SignInLife      = 365 * day
	MaxRefusalBatch = 100 // refusals in one command
	MaxRefusalAge   = day // how long ago a refusal may be that is written down
)

// Refused reports whether the row is a refusal.
func (r *SignIn) Refused() bool { return r.Reason != "" }

// commonReasons are the words that programs know for reasons that were told apart later.
var commonReasons = map[string]string{"newcomer_domain": "newcomer_email", "newcomer_reserved": "newcomer_email"}

// CommonReason returns the reason in the word that programs know.
func (r *SignIn) CommonReason() string { return cmp.Or(commonReasons[r.Reason], r.Reason) }

// Fit returns the row with texts of its own, each within its bound.
func (r SignIn) Fit() *SignIn {
	for _, text := range []*string{
		&r.Reason, &r.Reference, (*string)(&r.Connection), (*string)(&r.User), (*string)(&r.Session), &r.Email, &r.Agent, &r.Address, &r.Measures,
	} {
		*text = strings.Clone(Cut(*text, MaxSessionText))
	}
	r.More = max(r.More, 0)
	return &r
}
