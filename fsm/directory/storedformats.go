package directory

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"

	"domicile/internal/message"
)

// storedFormatsJSON maps the error formats of v0.42 to those that the ledger stores, because digests up to its level contain them. When
// you reword such an error, change its key in this file, but never its value. A new error needs no row.
//
//go:embed storedformats.json
var storedFormatsJSON []byte

type formatTable struct {
	stored  map[string]string // maps each current format to its stored format
	current map[string]string // maps each stored format to its current format
	catalog *message.Catalog  // parses messages in the stored formats
}

var storedFormats = sync.OnceValue(func() formatTable {
	t := formatTable{current: map[string]string{}}
	if err := json.Unmarshal(storedFormatsJSON, &t.stored); err != nil {
		panic(fmt.Errorf("storedformats.json: %w", err))
	}
	for _, format := range slices.Sorted(maps.Keys(t.stored)) {
		t.current[t.stored[format]] = format
	}
	t.catalog = message.NewCatalog(slices.Sorted(maps.Keys(t.current)))
	return t
})

// StoredDetail returns Detail in the wording that the ledger stores and sends to peers.
func (e *Error) StoredDetail() string {
	if format, ok := storedFormats().stored[e.Format]; ok {
		return fmt.Sprintf(format, e.Args...)
	}
	return e.Detail
}

// ParseStoredError is the inverse of StoredDetail: it returns an error in the current wording. A message that matches no
// known format is left unchanged.
func ParseStoredError(kind Kind, field, stored string) *Error {
	table := storedFormats()
	if m, ok := table.catalog.Parse(stored); ok {
		return Errorf(kind, field, table.current[m.Format], m.Args...)
	}
	return &Error{Kind: kind, Field: field, Detail: stored}
}
