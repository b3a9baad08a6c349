package webhook

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// maxBatchBytes limits the body of a batch, unless a single entry is larger. It is well below what Splunk and Datadog accept.
const maxBatchBytes = 500_000

// format describes the body of a batch.
type format struct {
	contentType           string
	start, separator, end string
	wrap                  func(*api.StreamEntry) any
}

var formats = map[directory.StreamFormat]format{
	directory.FormatJSONLines: {"application/x-ndjson", "", "\n", "\n", withoutEnvelope},
	directory.FormatJSONArray: {"application/json", "[", ",", "]", withoutEnvelope},
	directory.FormatSplunk:    {"application/json", "", "\n", "\n", withSplunkEnvelope},
}

func withoutEnvelope(entry *api.StreamEntry) any { return entry }

// withSplunkEnvelope names no index or source type, so that the settings of the collector's token apply.
func withSplunkEnvelope(entry *api.StreamEntry) any {
	seconds := fmt.Sprintf("%d.%06d", entry.Time.Unix(), entry.Time.Nanosecond()/1000)
	return struct {
		Time   json.Number      `json:"time"`
		Source string           `json:"source"`
		Event  *api.StreamEntry `json:"event"`
	}{json.Number(seconds), "domicile", entry}
}

// batch collects the encoded entries of one request.
type batch struct {
	format  format
	entries [][]byte
	size    int // of the body
}

func newBatch(w *directory.Webhook) *batch {
	f := formats[w.Format]
	return &batch{format: f, size: len(f.start) + len(f.end)}
}

// add adds an entry, and returns false if the batch has no room for it. An empty batch has room for any entry.
func (b *batch) add(entry *api.StreamEntry) bool {
	encoded, _ := json.Marshal(b.format.wrap(entry))
	size := b.size + len(encoded) + len(b.format.separator)
	if len(b.entries) == batchSize || (len(b.entries) > 0 && size > maxBatchBytes) {
		return false
	}
	b.entries, b.size = append(b.entries, encoded), size
	return true
}

// payload returns the request. A retry may have more entries than the first attempt, so the ID depends on the content.
func (b *batch) payload() Payload {
	body := slices.Concat([]byte(b.format.start), bytes.Join(b.entries, []byte(b.format.separator)), []byte(b.format.end))
	sum := sha256.Sum256(body)
	return Payload{ID: fmt.Sprintf("batch.%x", sum[:16]), Body: body}
}
