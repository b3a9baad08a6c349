package directory

// Attempt counters limit the guessing of secrets across all nodes of a region. A counter's key is a hash that
// identifies what is being guessed. Each counter allows a fixed number of attempts until it expires.
const (
	// MaxAttemptLimit is the maximum number of attempts that a counter can allow.
	MaxAttemptLimit = 100
	// MaxAttemptTTL is the maximum lifetime of a counter.
	MaxAttemptTTL = day
	// MaxAttempts is the maximum number of counters in a region. At the limit, new keys are rejected.
	MaxAttempts = 100_000
	// MaxAttemptCounts is the maximum number of counters that a single attempt can increment.
	MaxAttemptCounts = 4
)

// Attempt counts the attempts for one key.
type Attempt struct {
	Key     Hash
	Tries   int
	Expires Time
}

// Expired reports whether the counter has expired at now.
func (a *Attempt) Expired(now Time) bool { return now >= a.Expires }
