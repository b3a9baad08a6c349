package move

import (
	"bytes"
	"encoding/json"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func randomBytes(size int) []byte {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	return data
}

// splitBytes splits data that begins at an offset in an archive, in writes of the given size.
func splitBytes(data []byte, offset, writeSize int) (ids []directory.PartID, sizes []int) {
	c := chunker{offset: offset, emit: func(_ directory.PartID, part []byte) error {
		sizes = append(sizes, len(part))
		return nil
	}}
	for chunk := range slices.Chunk(data, writeSize) {
		must(c.Write(chunk))
	}
	must(0, c.flush())
	return c.ids, sizes
}

// A transfer can be resumed across releases only if they cut an archive at the same places.
func TestChunker_cutsWhereReleasedVersionsDo(t *testing.T) {
	data := slices.Concat(randomBytes(2<<20), make([]byte, 600<<10), randomBytes(1<<20))
	var want []int
	hash, size := uint64(0), 0
	for _, b := range data {
		hash, size = hash<<1+gear[b], size+1
		if hash>>49 == 0 && size >= 32<<10 || size == 256<<10 {
			want, size = append(want, size), 0
		}
	}
	for _, writeSize := range []int{13, 32<<10 - 20, len(data)} {
		if _, got := splitBytes(data, 0, writeSize); !slices.Equal(got, append(want, size)) {
			t.Errorf("with writes of %d bytes, the parts have the sizes %v, want %v", writeSize, got, want)
		}
	}
}

func TestChunker_largePartsSurviveAnInsertion(t *testing.T) {
	data := randomBytes(16 << 20)
	const offset = directory.MaxArchiveBytes - 1<<20
	before, sizes := splitBytes(data, offset, 1<<18)
	if sizes[0] > smallParts.max || slices.Min(sizes[len(sizes)-30:len(sizes)-1]) < largeParts.min {
		t.Errorf("the parts have the sizes %v", sizes)
	}
	after, _ := splitBytes(slices.Insert(data, 1000, make([]byte, 100<<10)...), offset, 1<<18)
	if changed := slices.DeleteFunc(after, func(id directory.PartID) bool { return slices.Contains(before, id) }); len(changed) > 10 {
		t.Errorf("%d of %d parts have changed", len(changed), len(before))
	}
}

func TestArchive_largestFitsRequestAndCommandLimits(t *testing.T) {
	const maxBody, maxData = 1 << 20, 1_000_000
	const parts = directory.MaxArchiveBytes/(32<<10) + directory.MaxArchiveHistoryBytes/(256<<10)
	if smallParts.min < 32<<10 || largeParts.min < 256<<10 || parts > api.MaxOmittedParts || 2*parts > directory.MaxPendingArchiveParts {
		t.Fatalf("an archive can have more parts than a request or the ledger accepts")
	}
	c := newCluster(t, "us", "one")
	to := newCluster(t, "us", "two").localCluster()
	send := must(c.newEnvelopeSealer(acme, c.localCluster().Key, &to))
	name := encoding.EncodeToString(make([]byte, len(directory.PartID{})))
	part := send.seal(api.EnvelopePart, name, make([]byte, largeParts.max))
	index := must(send.sealJSON(api.EnvelopeIndex, archiveIndex{Parts: make([]byte, parts*len(directory.PartID{}))}))
	if len(part.Data) > maxData || len(index.Data) > maxData {
		t.Errorf("a part has %d bytes of data, and the index %d", len(part.Data), len(index.Data))
	}
	for _, request := range []any{part, api.Import{Index: *index}, api.ArchiveOrder{Have: slices.Repeat([]string{name}, api.MaxOmittedParts)}} {
		if size := len(must(json.Marshal(request))); size > maxBody {
			t.Errorf("a %T has %d bytes", request, size)
		}
	}
	for _, p := range []command.Payload{
		&command.StagePart{Content: strings.Repeat("x", largeParts.max)}, &command.Arrive{Parts: make([]directory.PartID, parts)},
	} {
		if size := len((&command.Command{Payload: p}).Encode()); size > command.MaxCommandBytes {
			t.Errorf("a %T has %d bytes", p, size)
		}
	}
}

func TestArchive_historyHasItsOwnLimit(t *testing.T) {
	for history, limit := range map[int]int{
		0: directory.MaxArchiveBytes, 1000: directory.MaxArchiveBytes + 1000,
		2 * directory.MaxArchiveHistoryBytes: directory.MaxArchiveBytes + directory.MaxArchiveHistoryBytes,
	} {
		w := &sizeLimiter{to: io.Discard, size: limit - 1, history: history}
		if _, err := w.Write([]byte{0}); err != nil {
			t.Errorf("with %d bytes of history, %d bytes were rejected: %v", history, limit, err)
		}
		wantError(t, "must be at most 512 MiB")(w.Write([]byte{0}))
	}
}

func TestArchive_downloadIsNotSilentWhilePartsAreOmitted(t *testing.T) {
	defer func(sizes partSizes) { smallParts = sizes }(smallParts)
	smallParts = partSizes{min: hashWindow, max: hashWindow, cutBits: 15}
	one, two := newSourceCluster(t, 1000), newCluster(t, "us", "two")
	archive := one.createFinalArchive(two)
	var order api.ArchiveOrder
	for _, part := range archive[:len(archive)-1] {
		order.Have = append(order.Have, part.Part)
	}
	rest := one.writeArchive(order)
	if !bytes.Contains(rest, []byte(" {")) || parseEnvelopes(rest)[len(parseEnvelopes(rest))-1].Kind != api.EnvelopeIndex {
		t.Errorf("without %d parts, the download has no space or no index", len(order.Have))
	}
}
