package accessreport

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/encoding"

	"domicile/internal/textfile"
)

// Report is a complete report that was read from a file.
type Report struct {
	OrganizationID string
	Created        time.Time
	Rows           []Row // without the row of KindReport
}

// Parse reads a report as it was downloaded, or as a spreadsheet has saved it. The separator and the order of rows and
// columns may have changed, and there may be title rows and more columns. A missing row or column is an error.
// For the encoding, see textfile.DecodeAs.
func Parse(content []byte, unmarked encoding.Encoding) (*Report, error) {
	text, err := textfile.DecodeAs(content, unmarked)
	if err != nil {
		return nil, fmt.Errorf("the file %w", err)
	}
	t, err := findTable(text)
	if err != nil {
		return nil, err
	}
	var rows, lastRows []Row
	for {
		row, err := t.readRow()
		switch {
		case errors.Is(err, io.EOF):
			return newReport(rows, lastRows)
		case err != nil:
			return nil, err
		case row.Kind == KindReport:
			lastRows = append(lastRows, row)
		default:
			rows = append(rows, row)
		}
	}
}

func newReport(rows, lastRows []Row) (*Report, error) {
	if len(lastRows) != 1 {
		return nil, fmt.Errorf("the file has %d rows of the kind %q instead of one, so it is not one complete report", len(lastRows), KindReport)
	}
	last, count := lastRows[0], 0
	created, timeErr := parseTime(last.Since)
	if _, err := fmt.Sscanf(strings.ToLower(last.Reason), rowCountFormat, &count); err != nil || timeErr != nil {
		return nil, fmt.Errorf("the time or the number of rows in the row of the kind %q was changed; use the original file", KindReport)
	}
	if count != len(rows) {
		return nil, fmt.Errorf("the file has %d rows, but the report had %d; use the original file", len(rows), count)
	}
	return &Report{OrganizationID: last.ID, Created: created, Rows: rows}, nil
}

// table reads the rows below a header.
type table struct {
	*csv.Reader
	columns []int // the position of each field of Row
}

// maxTitleRows is the number of rows that may precede the header.
const maxTitleRows = 20

// findTable tries each separator until a row has the columns "kind" and "id".
func findTable(text []byte) (*table, error) {
	for _, separator := range ",;\t|" {
		r := csv.NewReader(bytes.NewReader(text))
		r.Comma, r.FieldsPerRecord, r.TrimLeadingSpace = separator, -1, separator != '\t'
		for range maxTitleRows + 1 {
			header, _ := r.Read() // A row that cannot be read is not the header.
			for i, name := range header {
				header[i] = normalizeColumnName(name)
			}
			if slices.Contains(header, "kind") && slices.Contains(header, "id") {
				return newTable(r, header)
			}
		}
	}
	return nil, errors.New("the file is not an access report: no row has the columns kind and id")
}

func normalizeColumnName(name string) string {
	return strings.ToLower(strings.NewReplacer(" ", "", "_", "", "-", "").Replace(trimCell(name)))
}

func newTable(r *csv.Reader, header []string) (*table, error) {
	t := &table{Reader: r}
	for field := range reflect.TypeFor[Row]().Fields() {
		name := field.Tag.Get("json")
		i := slices.Index(header, normalizeColumnName(name))
		if i < 0 || slices.Contains(header[i+1:], header[i]) {
			return nil, fmt.Errorf("the file must have exactly one column named %s", name)
		}
		t.columns = append(t.columns, i)
	}
	return t, nil
}

// readRow returns the next row that has an ID. It skips others, such as notes and repeated headers. The number of rows reveals whether
// one of them belonged to the report.
func (t *table) readRow() (row Row, err error) {
	for fields := reflect.ValueOf(&row).Elem(); row.ID == "" || normalizeColumnName(row.ID) == "id"; {
		cells, err := t.Read()
		if err != nil {
			return row, err
		}
		for field, i := range t.columns {
			cell := ""
			if i < len(cells) { // Spreadsheets may drop empty cells at the end.
				cell = unescapeCell(cells[i])
			}
			fields.Field(field).SetString(cell)
		}
	}
	for _, word := range []*string{&row.Kind, &row.Status, &row.Role, &row.EffectiveRole, &row.Reason} {
		*word = strings.ToLower(*word)
	}
	if row.Until == "" {
		return row, nil
	}
	until, err := parseTime(row.Until)
	if err != nil {
		line, _ := t.FieldPos(0)
		return row, fmt.Errorf("line %d: %q in the column until is not a time such as 2030-01-31T09:00:00Z; use the original file", line, row.Until)
	}
	row.Until = FormatTime(until)
	return row, nil
}

func trimCell(cell string) string {
	return strings.TrimFunc(cell, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
}

// unescapeCell removes what keeps a cell text in a spreadsheet.
func unescapeCell(cell string) string {
	cell = trimCell(cell)
	if inner, isFormula := strings.CutPrefix(cell, `="`); isFormula {
		return strings.TrimSuffix(inner, `"`)
	}
	return strings.TrimPrefix(cell, "'")
}

// parseTime accepts only formats that start with the year and include the seconds. Others are ambiguous, or have lost a part of the time.
func parseTime(text string) (time.Time, error) {
	text = strings.Replace(strings.TrimSuffix(strings.ToUpper(text), " UTC"), " ", "T", 1)
	for _, layout := range []string{"2006-01-02T15:04:05", "2006-01-02T15:04:05-0700"} {
		if t, err := time.Parse(layout, text); err == nil {
			return t, nil
		}
	}
	return time.Parse(time.RFC3339, text)
}
