package auditfile

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"strings"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

const format = 1

// header is the first line of an export.
type header struct {
	Format       int    `json:"domicile_audit"`
	Organization string `json:"organization"` // empty for the region's audit log
}

// jsonRow is the JSON form of an audit row.
type jsonRow struct {
	ID           string            `json:"id"`
	At           time.Time         `json:"at"`
	Actor        string            `json:"actor"`
	Event        string            `json:"event"`
	Organization string            `json:"organization,omitempty"`
	Subject      string            `json:"subject"`
	Detail       string            `json:"detail"`
	Changes      []api.AuditChange `json:"changes,omitempty"`
	Number       uint64            `json:"number,omitempty"`
	Previous     string            `json:"previous,omitempty"`
	Salts        []string          `json:"salts,omitempty"`
	Hash         string            `json:"hash,omitempty"`
}

// erasedPrefix marks an erased value in a row's Salts field. Such an entry holds the value's digest instead of its
// salt.
const erasedPrefix = "erased:"

// Encode encodes an audit log as JSON lines. The rows must be ordered oldest first.
func Encode(organization string, rows iter.Seq[*directory.AuditRow]) ([]byte, error) {
	var file bytes.Buffer
	lines := json.NewEncoder(&file)
	err := lines.Encode(header{format, organization})
	for row := range rows {
		err = errors.Join(err, lines.Encode(toJSONRow(row)))
	}
	return file.Bytes(), err
}

func toJSONRow(row *directory.AuditRow) jsonRow {
	l := jsonRow{
		ID:           directory.FormatPair(row.Seq, row.Ordinal),
		At:           row.At.UTC(),
		Actor:        row.Actor,
		Event:        row.Event,
		Organization: string(row.Organization),
		Subject:      row.Subject,
		Detail:       row.Detail,
	}
	for _, change := range row.Changes {
		l.Changes = append(l.Changes, api.AuditChange{Field: change.Field, Old: change.Old, New: change.New})
	}
	if row.IsLinked() {
		l.Number, l.Previous, l.Hash = row.Number, encodeHash(row.Previous), encodeHash(row.Hash())
	}
	for _, value := range row.Salts() {
		salt := hex.EncodeToString(value.Bytes[:])
		if value.Erased {
			salt = erasedPrefix + salt
		}
		l.Salts = append(l.Salts, salt)
	}
	return l
}

func encodeHash(hash directory.Hash) string { return hex.EncodeToString(hash[:]) }

// toRow converts a JSON row to an audit row. It does not report malformed content, which is detected later as a hash
// mismatch.
func (l *jsonRow) toRow() *directory.AuditRow {
	row := &directory.AuditRow{
		At:           directory.Time(l.At.UnixMicro()),
		Actor:        l.Actor,
		Event:        l.Event,
		Organization: directory.OrganizationID(l.Organization),
		Subject:      l.Subject,
		Detail:       l.Detail,
		AuditLink:    directory.AuditLink{Number: l.Number, Values: make([]directory.AuditValue, len(l.Salts))},
	}
	decodeHex := func(to []byte, text string) {
		raw, _ := hex.DecodeString(text)
		copy(to, raw)
	}
	row.Seq, row.Ordinal, _ = directory.ParsePair(l.ID)
	decodeHex(row.Previous[:], l.Previous)
	for _, change := range l.Changes {
		row.Changes = append(row.Changes, directory.AuditChange{Field: change.Field, Old: change.Old, New: change.New})
	}
	for i, salt := range l.Salts {
		salt, row.Values[i].Erased = strings.CutPrefix(salt, erasedPrefix)
		decodeHex(row.Values[i].Bytes[:], salt)
	}
	return row
}

// Log is an exported audit log whose hash chains have been verified.
type Log struct {
	Organization string `json:"organization"`
	Rows         int    `json:"rows"`
	Unchained    int    `json:"unchained"` // number of rows written before hash chains were introduced
	Erased       int    `json:"erased"`    // number of erased values
	Pruned       uint64 `json:"pruned"`    // number of rows that were pruned from the start of the chains

	chains [directory.NumAuditChains][]*directory.AuditRow
	rows   []*directory.AuditRow
}

// ErrNotAnExport is returned for a file that does not start with a supported export header.
var ErrNotAnExport = errors.New("the file is not an audit log export, or was written by a newer release")

// Verify parses an export and checks its hash chains. The error names the first line at which a row was changed,
// removed, added or moved.
func Verify(file []byte) (*Log, error) {
	first, rest, _ := bytes.Cut(file, []byte("\n"))
	var h header
	if json.Unmarshal(first, &h) != nil || h.Format != format {
		return nil, ErrNotAnExport
	}
	log := &Log{Organization: h.Organization}
	for text := range bytes.Lines(rest) {
		if err := log.verifyAndAddLine(text); err != nil {
			return nil, fmt.Errorf("line %d %w", log.Rows+2, err)
		}
		log.Rows++
	}
	return log, nil
}

func (log *Log) verifyAndAddLine(text []byte) error {
	var l jsonRow
	if json.Unmarshal(text, &l) != nil {
		return errors.New("is damaged")
	}
	row := l.toRow()
	log.rows = append(log.rows, row)
	switch chain := log.chains[row.Chain()]; {
	case l.Number == 0 && log.Unchained == log.Rows:
		log.Unchained++
		return nil
	case !row.IsLinked() || encodeHash(row.Hash()) != l.Hash:
		return fmt.Errorf("was changed: row %s does not match its hash", rowID(row))
	case len(chain) == 0:
		log.Pruned += row.Number - 1
	case row.Previous != chain[len(chain)-1].Hash():
		return fmt.Errorf("breaks the hash chain: the row before %s is missing or was changed", rowID(row))
	}
	log.chains[row.Chain()] = append(log.chains[row.Chain()], row)
	for _, value := range row.Values {
		if value.Erased {
			log.Erased++
		}
	}
	return nil
}
