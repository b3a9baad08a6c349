package model

import (
	"math"
	"time"
)

// Shape says how large a model is and what happens in it.
type Shape struct {
	Organizations, Users int
	WebhookInterval      int           // one in this many organizations has a webhook, but never the first; 0 for none
	Age                  time.Duration // time since the organizations were created

	SignIns bool // every user signs in once per working day
	Changes bool // the identity provider changes every user once a month
	Audits  bool // an administrator changes every user four times a year

	// BackfillAge, if set, is the age from which sign-ins are appended straight to the logs, because their commands would take hours.
	// The ledger then lacks the ends of their sessions, and their rows in the region's indexes. Once those have expired, the ledger
	// is smaller by about 2.5 KB per organization and 2 bytes per audit entry.
	BackfillAge time.Duration
	// Disconnected disables all connections at the end, so that a node fetches nothing from identity providers.
	Disconnected bool
	// LogsOnly makes two shapes that differ in one kind of history differ only in the entries of its log. The history ends so early
	// that no session or event is left, sync entries have no documents, and every organization has counts for every day.
	// Such a ledger cannot be continued.
	LogsOnly bool
}

const (
	fullOrganizations = 24_000
	fullUsers         = 1_000_000
	// minBackfilledFraction is the size from which a model would take more than five minutes to build with commands alone.
	minBackfilledFraction = 0.05
	// sizeDeviation is the deviation of the log-normal distribution of sizes. It gives the full model a median of 13 users.
	sizeDeviation = 1.37
)

// largeShares holds the share of all users that each large organization has.
var largeShares = []float64{0.10, 0.05, 0.03, 0.02}

// SaaS returns the given fraction of a SaaS with 24,000 organizations and a million users.
func SaaS(fraction float64) Shape {
	s := Shape{
		Organizations: int(math.Round(fraction * fullOrganizations)), Users: int(math.Round(fraction * fullUsers)),
		WebhookInterval: 5, Age: 366 * 24 * time.Hour, SignIns: true, Changes: true, Audits: true,
	}
	if fraction >= minBackfilledFraction {
		s.BackfillAge = time.Duration(recent) * time.Microsecond
	}
	return s
}

// OneOrganization returns an organization with the history of the SaaS in its logs. Only its latest sign-ins, of up to a day, have sessions.
func OneOrganization(users int) Shape {
	s := SaaS(1)
	s.Organizations, s.Users, s.BackfillAge = 1, users, time.Hour
	return s
}

// sizes returns the number of users of each organization, with the large ones first. Every organization has at least one.
func (s Shape) sizes() []int {
	weights := make([]float64, s.Organizations)
	large := copy(weights[:len(weights)-1], largeShares)
	rest, total := 1.0, 0.0
	for _, share := range weights[:large] {
		rest -= share
	}
	small := weights[large:]
	for i := range small {
		quantile := 1 - (float64(i)+0.5)/float64(len(small))
		small[i] = math.Exp(sizeDeviation * math.Sqrt2 * math.Erfinv(2*quantile-1))
		total += small[i]
	}
	for i := range small {
		small[i] *= rest / total
	}
	// Round from the smallest up, so that the large organizations absorb the minimum of one user.
	sizes := make([]int, len(weights))
	assigned, wanted := 0, 0.0
	for i := len(sizes) - 1; i >= 0; i-- {
		wanted += weights[i] * float64(s.Users)
		sizes[i] = max(1, min(int(math.Round(wanted))-assigned, s.Users-assigned-i))
		assigned += sizes[i]
	}
	return sizes
}
