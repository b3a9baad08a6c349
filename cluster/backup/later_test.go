package backup_test

import (
	"testing"
	"time"
)

func TestFindAhead_countsAnExpiredLogOfARegionThatIsNowIdle(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		early := n.writeFiles(2)[0]
		for _, name := range n.list(".log") {
			n.check(n.location.Delete(t.Context(), name))
		}
		_, err := n.store.Add(t.Context(), time.Now(), n.take)
		n.check(err)
		settle()
		if ahead, err := n.store.FindAhead(t.Context(), early); err != nil || ahead.Log.IsZero() {
			t.Errorf("got %v, %v", ahead, err)
		}
	})
}
