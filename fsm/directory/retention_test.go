package directory

import "testing"

func TestRetention_sizeLimitsOnlyTheAdditionalRows(t *testing.T) {
	r := new(Settings).AuditRetention(1_000_000)
	for _, c := range []struct {
		rows, size int
		want       Time
	}{
		{MaxAuditRows, 2 * MaxLogBytes, Never}, {MaxAuditRows + 1, MaxLogBytes, 7 + 365*day}, {MaxAuditRows + 1, MaxLogBytes + 1, Immediately},
	} {
		if got := r.Expiry(c.rows, c.size, 7); got != c.want {
			t.Errorf("%d rows of %d bytes expire at %d, want %d", c.rows, c.size, got, c.want)
		}
	}
}

func TestLogLimits_fitIntoAnArchive(t *testing.T) {
	const smallLogs = 200 << 20 // refusals, failures and requests that changed nothing, with rows of the maximum size
	if total := 3*MaxLogBytes + MaxSyncLogBytes + smallLogs; total > MaxArchiveHistoryBytes {
		t.Errorf("an organization can have %d bytes of history", total)
	}
}
