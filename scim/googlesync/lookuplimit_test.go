package googlesync

import (
	"strconv"
	"testing"
	"time"
)

func TestLimiter_boundsItsMemoryAndRecovers(t *testing.T) {
	var l limiter
	now := time.Unix(1_800_000_000, 0)
	for i := range maxLimitKeys + 100 {
		if got := l.allow(now, limitKey{lookupsPerAccount, "acme", strconv.Itoa(i)}); got != (i < maxLimitKeys) {
			t.Fatalf("account %d is allowed: %t", i, got)
		}
	}
	if !l.allow(now.Add(time.Minute), limitKey{lookupsPerAccount, "acme", "new"}) || len(l.recovered) != 1 {
		t.Errorf("a minute later, the limiter has %d keys", len(l.recovered))
	}
}

func TestLimiter_countsNothingForARefusedEvent(t *testing.T) {
	var l limiter
	now := time.Unix(1_800_000_000, 0)
	count := func(account func(int) string) (allowed int) {
		for i := range 100 {
			if l.allow(now, limitKey{lookupsPerAccount, "acme", account(i)}, limitKey{lookupsPerOrganization, "acme", ""}) {
				allowed++
			}
		}
		return allowed
	}
	if one, others := count(func(int) string { return "ann" }), count(strconv.Itoa); one != 3 || others != 17 {
		t.Errorf("one account had %d lookups, and the others %d", one, others)
	}
}
