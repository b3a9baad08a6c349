package admin

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"

	"domicile/internal/api"
	"domicile/internal/collections"
)

// csvTable streams a log of any length as a CSV file for spreadsheets.
type csvTable struct {
	columns []api.Field
	rows    iter.Seq[reflect.Value]
}

// newCSVDownload returns a CSV file with a column for each field of T, except for fields tagged sheet:"-".
func newCSVDownload[T any](name string, rows iter.Seq[T]) api.Download {
	var c csvTable
	for _, field := range api.FieldsOf(reflect.TypeFor[T](), nil) {
		if field.Tag.Get("sheet") != "-" {
			c.columns = append(c.columns, field)
		}
	}
	c.rows = collections.MapSeq(rows, func(row T) reflect.Value { return reflect.ValueOf(row) })
	return api.Download{Name: name, Write: c.writeCSV}
}

// writeCSV writes the table row by row in RFC 4180 format. The output starts with a byte order mark, so that
// spreadsheets recognize it as UTF-8. Writing stops when ctx is canceled.
func (c csvTable) writeCSV(ctx context.Context, to io.WriteCloser) error {
	w := bufio.NewWriterSize(to, 32<<10)
	cells := make([]string, len(c.columns))
	for i, column := range c.columns {
		cells[i] = column.Path
	}
	_, err := w.WriteString("\ufeff" + formatCSVLine(cells))
	for row := range c.rows {
		if err = cmp.Or(err, ctx.Err()); err != nil {
			break
		}
		for i, column := range c.columns {
			cells[i] = formatCSVCell(row.FieldByIndex(column.Index).Interface())
		}
		_, err = w.WriteString(formatCSVLine(cells))
	}
	return errors.Join(err, w.Flush())
}

// formatCSVLine joins cells into one line, quoting them where necessary.
func formatCSVLine(cells []string) string {
	quoted := make([]string, len(cells))
	for i, cell := range cells {
		if quoted[i] = cell; strings.ContainsAny(cell, "\",\r\n") || strings.TrimSpace(cell) != cell {
			quoted[i] = `"` + strings.ReplaceAll(cell, `"`, `""`) + `"`
		}
	}
	return strings.Join(quoted, ",") + "\r\n"
}

func formatCSVCell(v any) string {
	switch v := v.(type) {
	case string:
		return escapeCSVText(v)
	case []string:
		return escapeCSVText(strings.Join(v, ", "))
	case time.Time:
		return v.UTC().Format(time.RFC3339)
	case []api.AuditChange:
		return escapeCSVText(strings.Join(collections.Map(v, api.AuditChange.String), "; "))
	default: // numbers and booleans
		return fmt.Sprint(v)
	}
}

// escapeCSVText prefixes text with an apostrophe if a spreadsheet would interpret it as a formula or reformat it as a
// number. Text that already starts with an apostrophe is also prefixed, so removing one leading apostrophe always
// restores the original.
func escapeCSVText(text string) string {
	if text != "" &&
		(strings.ContainsAny(text[:1], "=+-@\t\r\n'") || strings.HasPrefix(text, "＝") || strings.HasPrefix(text, "＋") ||
			strings.HasPrefix(text, "－") || strings.HasPrefix(text, "＠") || isNonCanonicalNumber(text)) {
		return "'" + text
	}
	return text
}

// isNonCanonicalNumber reports whether text is a number that a spreadsheet would display differently, such as 007,
// 12E45678, 1.50, or a number with too many digits.
func isNonCanonicalNumber(text string) bool {
	if c := text[0]; (c < '0' || c > '9') && c != '.' || len(text) > 400 {
		return false
	}
	n, err := strconv.ParseFloat(text, 64)
	if err != nil && !errors.Is(err, strconv.ErrRange) {
		return false
	}
	const digits = 15 // number of significant digits that a spreadsheet keeps
	return math.IsInf(n, 0) || len(text) > digits || strconv.FormatFloat(n, 'f', -1, 64) != text
}
