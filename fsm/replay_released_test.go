package fsm

import (
	"crypto/sha256"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/levels"
)

var releasesBeforeV0_42 = map[string]uint64{
	"first": levels.First, "v0.2": levels.V0_2, "v0.5": levels.V0_5, "v0.11": levels.V0_11, "v0.19": levels.V0_19, "v0.41": levels.V0_41,
}

// limitToLevel returns a log as a region at the given level would have it. It lacks the commands that need a higher level, and ends
// with the rise to the level of v0.42.
func limitToLevel(t *testing.T, log [][]byte, level uint64) (limited [][]byte) {
	t.Helper()
	next := command.Entry{Region: testIdentity.Region, Cluster: testIdentity.Cluster}
	for _, data := range log {
		entry, err := command.DecodeEntry(data)
		if err != nil {
			t.Fatal(err)
		}
		next.At, next.Commands = entry.At, nil
		for _, c := range entry.Commands {
			if raise, ok := c.Payload.(*command.RaiseLevel); ok {
				raise.Level = min(raise.Level, level)
			}
			if encoded, needs := c.EncodeWithLevel(); needs <= level {
				next.Commands = append(next.Commands, encoded)
			}
		}
		limited = append(limited, next.Encode())
	}
	raise := command.Command{RequestID: command.RequestID{0xff}, Deadline: next.At + 30_000_000, Payload: &command.RaiseLevel{Level: levels.V0_42}}
	next.Commands = [][]byte{raise.Encode()}
	return append(limited, next.Encode())
}

// hashDigests applies a log. It returns a hash of the digests after each entry but the last, and the digest after the last.
func hashDigests(t *testing.T, log [][]byte) string {
	t.Helper()
	f, before := newFSM(t), sha256.New()
	for i, data := range log {
		if i > 0 {
			digest := f.View().Digest()
			before.Write(digest[:])
		}
		apply(t, f, uint64(i+1), data)
	}
	after := f.View().Digest()
	return fmt.Sprintf("%x %x", before.Sum(nil)[:8], after[:8])
}

// A data directory ends in commands that need the rules of its release. The log that was written for a later rule also reaches the
// rule that it replaced. In each line of a file, the first hash describes the states that the release's own code reached, and the
// second the state after the migrations of v0.42. Never record these files again: they are the evidence of what the releases did.
func TestReplay_keepsRulesAndMigrationsOfEveryRelease(t *testing.T) {
	for release, level := range releasesBeforeV0_42 {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			recorded, err := os.ReadFile("testdata/release_" + release + ".digests")
			if err != nil || len(recorded) == 0 {
				t.Fatalf("no recorded digests: %v", err)
			}
			for line := range strings.Lines(string(recorded)) {
				name, want, _ := strings.Cut(strings.TrimSpace(line), " ")
				r := replays[slices.IndexFunc(replays, func(r replay) bool { return r.name == name })]
				if got := hashDigests(t, limitToLevel(t, r.readEntries(t), level)); got != want {
					t.Errorf("%s: digests %s, want %s", name, got, want)
				}
			}
		})
	}
}
