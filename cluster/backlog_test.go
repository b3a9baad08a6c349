package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestBacklog_isSnapshotDue(t *testing.T) {
	const interval, minCost = 2 * time.Second, 200 * time.Millisecond
	tests := map[string]struct {
		replayTime, cost, recent time.Duration
		due                      bool
	}{
		"nothing was written":                            {0, 0, 0, false},
		"busy, and a snapshot costs a fifth":             {5 * time.Second, time.Second, time.Second, true},
		"busy, and a snapshot costs a third":             {3 * time.Second, time.Second, time.Second, false},
		"idle, and the next start takes much longer":     {300 * time.Millisecond, time.Second, time.Millisecond, true},
		"idle, and the next start takes slightly longer": {200 * time.Millisecond, time.Second, time.Millisecond, false},
		"a small ledger":                                 {40 * time.Millisecond, time.Millisecond, 0, false},
		"a small ledger, and more to apply":              {60 * time.Millisecond, time.Millisecond, 0, true},
		"the disk hung":                                  {time.Minute, time.Hour, time.Second, true},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var b backlog
			b.coveredTime.Store(int64(time.Hour))
			b.cost.Store(int64(test.cost))
			b.applyTime.Store(int64(time.Hour + test.replayTime))
			b.lastApplyTime = time.Hour + test.replayTime - test.recent
			for range idleIntervals - 1 {
				if test.recent < interval/idleRatio && b.isSnapshotDue(interval, minCost) {
					t.Error("a snapshot is due after the first idle interval")
				}
			}
			if due := b.isSnapshotDue(interval, minCost); due != test.due {
				t.Errorf("isSnapshotDue() = %v", due)
			}
		})
	}
}

// slowSnapshot takes the given time to produce its content.
type slowSnapshot time.Duration

func (slowSnapshot) Release() {}

func (s slowSnapshot) Persist(sink raft.SnapshotSink) error {
	time.Sleep(time.Duration(s))
	_, err := sink.Write([]byte("content"))
	return err
}

func TestSnapshot_frequencyDependsOnCost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const interval = time.Second
		for cost, want := range map[time.Duration]int{time.Second: 10, 5 * time.Second: 2} {
			var b backlog
			taken := 0
			for range 40 {
				b.applyTime.Add(int64(interval))
				if !b.isSnapshotDue(interval, time.Millisecond) {
					continue
				}
				taken++
				snapshot := timedSnapshot{slowSnapshot(cost), &b, b.applyTime.Load()}
				if err := snapshot.Persist(new(raft.DiscardSnapshotSink)); err != nil {
					t.Fatal(err)
				}
			}
			if taken != want {
				t.Errorf("took %d snapshots that cost %s each, want %d", taken, cost, want)
			}
		}
	})
}
