package auditfile

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// Log summarizes an exported audit log whose hash chains have been verified.
type Log struct {
	Organization string `json:"organization"`
	Rows         int    `json:"rows"`
	Unchained    int    `json:"unchained"` // number of rows written before hash chains were introduced
	Erased       int    `json:"erased"`    // number of erased values
	Pruned       uint64 `json:"pruned"`    // number of rows that were pruned from the start of the chains
}

// ErrNotAnExport is returned for a file that does not start with a supported export header.
var ErrNotAnExport = errors.New("the file is not an audit log export, or was written by a newer release")

// Reader reads an export row by row, and checks its hash chains. Its memory does not grow with the export.
type Reader struct {
	lines     *bufio.Scanner
	hasHeader bool
	log       Log
	chains    [directory.NumAuditChains]chain
	err       error // io.EOF after the last row
}

// chain describes the rows of one chain that have been read.
type chain struct {
	rows        int
	first, last *directory.AuditRow // of the rows that have a hash
	lastHash    directory.Hash
}

// NewReader returns a reader for the text of an export, without its signature.
func NewReader(text io.Reader) *Reader {
	r := &Reader{lines: bufio.NewScanner(text)}
	r.lines.Buffer(make([]byte, 64<<10), seal.MaxStatementLine)
	return r
}

// Verify reads the remaining rows. The error names the first line at which a row was changed, removed, added or moved.
func (r *Reader) Verify() (Log, error) {
	for r.next() != nil {
	}
	if r.err != io.EOF {
		return Log{}, r.err
	}
	return r.log, nil
}

// next returns the next row, or nil at the end or after an error.
func (r *Reader) next() (row *directory.AuditRow) {
	if r.err == nil && !r.hasHeader {
		r.hasHeader, r.err = true, r.readHeader()
	}
	if r.err == nil {
		row, r.err = r.readRow()
	}
	return row
}

func (r *Reader) readHeader() error {
	var h header
	if !r.lines.Scan() || json.Unmarshal(r.lines.Bytes(), &h) != nil || h.Format != format {
		return ErrNotAnExport
	}
	r.log.Organization = h.Organization
	return nil
}

func (r *Reader) readRow() (*directory.AuditRow, error) {
	if !r.lines.Scan() {
		if err := r.lines.Err(); err != nil {
			return nil, fmt.Errorf("line %d cannot be read: %w", r.log.Rows+2, err)
		}
		return nil, io.EOF
	}
	row, err := r.verifyLine(r.lines.Bytes())
	if err != nil {
		return nil, fmt.Errorf("line %d %w", r.log.Rows+2, err)
	}
	r.log.Rows++
	r.chains[row.Chain()].rows++
	return row, nil
}

func (r *Reader) verifyLine(text []byte) (*directory.AuditRow, error) {
	var l jsonRow
	if json.Unmarshal(text, &l) != nil {
		return nil, errors.New("is damaged")
	}
	row := l.toRow()
	if l.Number == 0 && r.log.Unchained == r.log.Rows {
		r.log.Unchained++
		return row, nil
	}
	var hash directory.Hash
	if row.IsLinked() {
		hash = row.Hash()
	}
	c := &r.chains[row.Chain()]
	switch {
	case !row.IsLinked() || encodeHash(hash) != l.Hash:
		return nil, fmt.Errorf("was changed: row %s does not match its hash", rowID(row))
	case c.first == nil:
		c.first = row
		r.log.Pruned += row.Number - 1
	case row.Previous != c.lastHash:
		return nil, fmt.Errorf("breaks the hash chain: the row before %s is missing or was changed", rowID(row))
	}
	c.last, c.lastHash = row, hash
	for _, value := range row.Values {
		if value.Erased {
			r.log.Erased++
		}
	}
	return row, nil
}

func rowID(row *directory.AuditRow) string { return directory.FormatPair(row.Seq, row.Ordinal) }
