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

// csvTable is a log as a file for spreadsheets, of any length.
type csvTable struct {
	columns []api.Field
	rows    iter.Seq[reflect.Value]
}

// newCSVDownload makes a file with a column for each field of T that says something by itself.
func newCSVDownload[T any](name string, rows iter.Seq[T]) api.Download {
	var s csvTable
	for _, field := range api.FieldsOf(reflect.TypeFor[T](), nil) {
		if field.Tag.Get("sheet") != "-" {
			s.columns = append(s.columns, field)
		}
	}
	s.rows = collections.MapSeq(rows, func(row T) reflect.Value { return reflect.ValueOf(row) })
	return api.Download{Name: name, Write: s.writeCSV}
}

// writeCSV writes the sheet row by row as RFC 4180 wants it, in UTF-8 with a mark by which spreadsheets know that. It
// stops when ctx ends.
func (s csvTable) writeCSV(ctx context.Context, to io.WriteCloser) error {
	w := bufio.NewWriterSize(to, 32<<10)
	cells := make([]string, len(s.columns))
	for i, column := range s.columns {
		cells[i] = column.Path
	}
	_, err := w.WriteString("\ufeff" + formatCSVLine(cells))
	for row := range s.rows {
		if err = cmp.Or(err, ctx.Err()); err != nil {
			break
		}
		for i, column := range s.columns {
			cells[i] = formatCSVCell(row.FieldByIndex(column.Index).Interface())
		}
		_, err = w.WriteString(formatCSVLine(cells))
	}
	return errors.Join(err, w.Flush())
}

// formatCSVLine joins cells; those that would end too early are quoted.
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
	default: // a number, or a truth
		return fmt.Sprint(v)
	}
}

// escapeCSVText keeps a spreadsheet from reading a text as a formula, or as a number that it would show otherwise. Such a text has a ' in front, and
// so has one that begins with ': removing the first ' always gives the original text.
func escapeCSVText(text string) string {
	if text != "" && (strings.ContainsAny(text[:1], "=+-@\t\r\n'") || strings.HasPrefix(text, "＝") || strings.HasPrefix(text, "＋") ||
		strings.HasPrefix(text, "－") || strings.HasPrefix(text, "＠") || isNonCanonicalNumber(text)) {
		return "'" + text
	}
	return text
}

// isNonCanonicalNumber reports whether a text is a number that is written in another way: 007, 12E45678, 1.50, or too long a one.
func isNonCanonicalNumber(text string) bool {
	if c := text[0]; (c < '0' || c > '9') && c != '.' || len(text) > 400 {
		return false
	}
	n, err := strconv.ParseFloat(text, 64)
	if err != nil && !errors.Is(err, strconv.ErrRange) {
		return false
	}
	const digits = 15 // that a spreadsheet keeps
	return math.IsInf(n, 0) || len(text) > digits || strconv.FormatFloat(n, 'f', -1, 64) != text
}
