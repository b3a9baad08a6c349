package directory

// Attempt counters protect secrets against brute-force guessing. They are shared by all nodes in a region. Each
// counter's key is a hash that identifies what is being guessed. A counter allows a fixed number of attempts during its
// lifetime.
const (
	// MaxAttemptLimit is the maximum number of attempts that a counter can allow.
	MaxAttemptLimit = 100
	// MaxAttemptTTL is the maximum lifetime of a counter.
	MaxAttemptTTL = day
	// MaxAttempts is the maximum number of counters in a region. At the limit, attempts that need a new counter are
	// rejected.
	MaxAttempts = 100_000
	// MaxAttemptCounts is the maximum number of counters that a single attempt can increment.
	MaxAttemptCounts = 4
)

// AttemptCounter counts the attempts for one key.
type AttemptCounter struct {
	Key     Hash
	Tries   int
	Expires Time
}

// Expired reports whether the counter has expired as of the given time.
func (a *AttemptCounter) Expired(now Time) bool { return now >= a.Expires }
