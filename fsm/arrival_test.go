package fsm

import (
	"bytes"
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/fsm/wire"
	"domicile/internal/seal"
	"domicile/test/tier"
)

// newRandomRegion creates an FSM at the latest level and applies the given number of random entries. It returns the FSM
// and the generator that produced the entries.
func newRandomRegion(t testing.TB, seed uint64, entries int) (*FSM, *generator) {
	f, gen := newFSM(t), newGenerator(seed)
	gen.level = levels.Max
	gen.favorConnections = seed%2 == 1
	gen.without = map[command.Kind]bool{command.KindDeleteOrganization: true}
	for i := range entries {
		data, _ := gen.nextEntry(f.View())
		apply(t, f, uint64(i+1), data)
	}
	return f, gen
}

func encodeArchive(t testing.TB, view *state.View, o *state.Organization) []byte {
	t.Helper()
	var archive bytes.Buffer
	if err := view.WriteArchive(&archive, o, state.ForSameHost); err != nil {
		t.Fatal(err)
	}
	return archive.Bytes()
}

// buildArchiveImportCommands returns the commands that create an organization from an archive.
func buildArchiveImportCommands(archive []byte) []command.Payload {
	return []command.Payload{
		&command.StagePart{Content: string(archive)},
		&command.Arrive{Reason: directory.ArrivalMoved, Parts: []directory.PartID{{}}},
	}
}

// splitArchiveFrames returns the frames of an archive, each prefixed with its tag.
func splitArchiveFrames(archive []byte) (frames []string) {
	for r := wire.NewReader(string(archive)); r.Len() > 0; {
		frames = append(frames, fmt.Sprint(r.Uint(), " ", r.Text()))
	}
	return frames
}

// An organization that is archived, deleted and imported again must have byte-for-byte identical data. A node that
// restores a snapshot at any step must stay in sync with the other nodes.
func TestImportArchive_reproducesOrganization(t *testing.T) {
	t.Parallel()
	for seed := range tier.Count[uint64](1, 8) {
		f, gen := newRandomRegion(t, seed, 200)
		twin := cloneViaSnapshot(t, f)
		step := func(data []byte) []command.Result {
			apply(t, twin, 1, data)
			results := apply(t, f, 1, data)
			if err := f.View().Check(); err != nil || f.View().Digest() != twin.View().Digest() {
				t.Fatalf("seed %d: the digests differ or the check failed: %v", seed, err)
			}
			return results
		}
		do := func(id directory.OrganizationID, payloads ...command.Payload) {
			for _, p := range payloads {
				c := command.Command{
					RequestID: seal.NewRequestID(), Deadline: f.View().Timestamp(), Organization: id, Payload: p,
				}
				entry := command.Entry{
					Region: testIdentity.Region, Cluster: testIdentity.Cluster, At: c.Deadline, Commands: [][]byte{c.Encode()},
				}
				if refusal := step(entry.Encode())[0].Error; refusal != nil {
					t.Fatalf("seed %d: %s: %v", seed, p.Kind(), refusal)
				}
				twin = cloneViaSnapshot(t, twin)
			}
		}
		for _, org := range slices.Collect(f.View().Organizations()) {
			id, plan := org.Record().ID, cmp.Or(org.Record().Plan, "p")
			do("", &command.PutSettings{ExpectVersion: f.View().Settings().Version, SettingsFields: command.SettingsFields{
				Plans: []directory.Plan{{Name: plan}}, DefaultPlan: plan,
			}})
			before, _ := f.View().Organization(id)
			archive := encodeArchive(t, f.View(), before)
			do(id, &command.DeleteOrganization{})
			do(id, buildArchiveImportCommands(archive)...)
			after, _ := f.View().Organization(id)
			// The arrival adds a row to the newest segment of one audit chain.
			isArrivalChain := func(frame string) bool { return strings.HasPrefix(frame, "65 \x02\x01") }
			wantFrames := slices.DeleteFunc(splitArchiveFrames(archive), isArrivalChain)
			gotFrames := slices.DeleteFunc(splitArchiveFrames(encodeArchive(t, f.View(), after)), isArrivalChain)
			if rows := slices.Collect(after.AuditRows()); !reflect.DeepEqual(rows[1:], slices.Collect(before.AuditRows())) {
				t.Errorf("seed %d: the audit log of %s changed in the round trip", seed, id)
			}
			if !slices.Equal(wantFrames[2:len(wantFrames)-1], gotFrames[2:len(gotFrames)-1]) ||
				fmt.Sprint(before.Record()) != fmt.Sprint(after.Record()) {
				t.Errorf("seed %d: %s changed in the round trip: %d frames before, %d after", seed, id, len(wantFrames),
					len(gotFrames))
			}
			restored, _ := twin.View().Organization(id)
			for row := range restored.Feed().After(directory.EventPosition{}) {
				if row.Kind == directory.OrganizationDeleted {
					t.Errorf("seed %d: after a snapshot, the feed of %s still has the deletion event", seed, id)
				}
			}
		}
		for range 40 {
			data, _ := gen.nextEntry(f.View())
			step(data)
		}
	}
}

// dryRunArchiveImport performs a dry run of importing an archive into an empty region.
func dryRunArchiveImport(t testing.TB, id directory.OrganizationID, archive []byte) (result command.Result, view *state.View) {
	_, view = DryRun(newFSM(t).View(), command.Command{Payload: &command.RaiseLevel{Level: levels.Max}})
	for _, p := range buildArchiveImportCommands(archive) {
		result, view = DryRun(view, command.Command{Organization: id, Payload: p})
	}
	return result, view
}

// An archive is untrusted input. If it contains region-wide records, such as the operator's API keys, they must not be
// imported.
func TestImportArchive_ignoresRegionRecords(t *testing.T) {
	s := state.New(testIdentity)
	s.SetLevel(levels.Max)
	s.PutOrganization(&directory.Organization{ID: "acme"})
	for i, owner := range []directory.OrganizationID{"", "other", "acme"} {
		state.Keys.Put(s, &directory.Key{Organization: owner, Hash: directory.Hash{byte(i)}})
	}
	state.Roles.Put(s, &directory.Role{ID: "billing"})
	var whole bytes.Buffer
	if err := s.Publish().WriteSnapshot(&whole); err != nil {
		t.Fatal(err)
	}
	result, view := dryRunArchiveImport(t, "acme", whole.Bytes())
	if _, own := view.Key("acme", ""); result.Error != nil || !own || state.Keys.Count(view) != 1 || view.HasRole("billing") {
		t.Errorf("%v; %d keys and %d roles arrived", result.Error, state.Keys.Count(view), state.Roles.Count(view))
	}
	if result, _ := dryRunArchiveImport(t, "other", whole.Bytes()); directory.KindOf(result.Err()) != directory.KindInvalid {
		t.Errorf("import under another ID: got %v, want KindInvalid", result.Error)
	}
}

func FuzzImportArchive(f *testing.F) {
	for seed := range uint64(4) {
		region, _ := newRandomRegion(f, seed, 40)
		for o := range region.View().Organizations() {
			f.Add(string(o.Record().ID), encodeArchive(f, region.View(), o))
		}
	}
	f.Fuzz(func(t *testing.T, id string, archive []byte) {
		_, view := dryRunArchiveImport(t, directory.OrganizationID(id), archive)
		if o, arrived := view.Organization(directory.OrganizationID(id)); arrived && view.CheckOrganization(o, state.WithLogRows) == nil {
			var snapshot bytes.Buffer
			if err := view.WriteSnapshot(&snapshot); err != nil {
				t.Fatal(err)
			}
			if _, err := state.Restore(&snapshot, testIdentity, levels.Max); err != nil {
				t.Errorf("the snapshot cannot be restored after the import: %v", err)
			}
		}
	})
}
