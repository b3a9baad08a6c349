package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"domicile/internal/api"
)

// newListTable formats a list as a table. Columns are specified as a comma-separated list of headers, each followed by
// the JSON path of a field of T, as in "NAME name, ID id". A column without a path is filled by the function that is
// registered for its header.
func newListTable[T any](rows []T, columns string, computed map[string]func(*T) string, emptyText string) table {
	compute := func(column string, row int) string { return computed[column](&rows[row]) }
	return newSliceTable(reflect.ValueOf(rows), columns, compute, emptyText)
}

// newSliceTable implements newListTable. It is not generic, so it is compiled only once.
func newSliceTable(rows reflect.Value, columns string, compute func(column string, row int) string, emptyText string) table {
	t := table{emptyText: emptyText}
	fields := api.FieldsOf(rows.Type().Elem(), alwaysExpand)
	var formatters []func(row int) string
	for column := range strings.SplitSeq(columns, ", ") {
		parts := strings.Fields(column)
		last := len(parts) - 1
		i := slices.IndexFunc(fields, func(f api.Field) bool { return f.Path == parts[last] })
		if i < 0 {
			t.headers = append(t.headers, column)
			formatters = append(formatters, func(row int) string { return compute(column, row) })
			continue
		}
		t.headers = append(t.headers, strings.Join(parts[:last], " "))
		formatters = append(formatters, func(row int) string {
			text := formatCell(fieldValue(rows.Index(row), &fields[i]), &fields[i])
			if fields[i].Type.Kind() == reflect.Slice { // omit spaces, for scripts that split rows on white space
				text = strings.ReplaceAll(text, ", ", ",")
			}
			return text
		})
	}
	for i := range rows.Len() {
		cells := make([]string, len(formatters))
		for j := range formatters {
			cells[j] = formatters[j](i)
		}
		t.rows = append(t.rows, cells)
	}
	return t
}

// newDetailTable formats one resource as a table, with a row for each field that has a value. A list of objects gets one
// row per item.
func newDetailTable(v any) table {
	var t table
	root := reflect.Indirect(reflect.ValueOf(v))
	for _, field := range api.FieldsOf(root.Type(), expandIfUnlabeled) {
		value := fieldValue(root, &field)
		switch {
		case fieldLabel(&field) == "-", !value.IsValid(), field.Optional && value.IsZero() && field.Tag.Get("label") == "":
		case value.Kind() == reflect.Slice && value.Type().Elem().Kind() == reflect.Struct:
			if value.Len() == 0 {
				t.rows = append(t.rows, []string{fieldLabel(&field), formatCell(reflect.Value{}, &field)})
			}
			for i := range value.Len() {
				t.rows = append(t.rows, []string{fieldLabel(&field), formatCell(value.Index(i), &field)})
			}
		default:
			t.rows = append(t.rows, []string{fieldLabel(&field), formatCell(value, &field)})
		}
	}
	return t
}

// moveRowsToTop moves the rows with the given labels to the top of the table, in the given order.
func (t *table) moveRowsToTop(labels []string) {
	rank := func(row []string) int {
		if i := slices.Index(labels, row[0]); i >= 0 {
			return i
		}
		return len(labels)
	}
	slices.SortStableFunc(t.rows, func(a, b []string) int { return cmp.Compare(rank(a), rank(b)) })
}

// fieldValue returns the value of a field, or the zero Value if an enclosing struct pointer is nil.
func fieldValue(v reflect.Value, f *api.Field) reflect.Value {
	value, _ := v.FieldByIndexErr(f.Index)
	return value
}

// formatCell formats a value for a table cell. An empty value is replaced with the field's "none" tag, or with a dash.
func formatCell(v reflect.Value, f *api.Field) string {
	return cmp.Or(formatValue(v, f), f.Tag.Get("none"), "-")
}

// formatValue formats a value as human-readable text. It returns "" if the value is empty.
func formatValue(v reflect.Value, f *api.Field) string {
	if !v.IsValid() || v.Kind() == reflect.Pointer && v.IsNil() {
		return ""
	}
	switch value := reflect.Indirect(v).Interface().(type) {
	case time.Time:
		if f.Path == "at" { // log timestamps use RFC 3339, so that they can be compared with other logs
			return value.UTC().Format(time.RFC3339)
		}
		return formatTime(value)
	case bool:
		if no, yes, ok := strings.Cut(f.Tag.Get("words"), " "); ok {
			return map[bool]string{false: no, true: yes}[value]
		}
		return formatBool(value)
	case int64:
		switch {
		case !f.HasRule("seconds"):
			return fmt.Sprint(value)
		case value == 0:
			return ""
		}
		return (time.Duration(value) * time.Second).String()
	case []string:
		return strings.Join(value, ", ")
	case json.RawMessage:
		return string(value)
	}
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Struct:
		return strings.Join(formatStructFields(v), ", ")
	case reflect.String: // includes secrets, which the API returns only once
		return v.String()
	case reflect.Slice:
		if kind := v.Type().Elem().Kind(); kind == reflect.Struct || kind == reflect.Map {
			return fmt.Sprint(v.Len())
		}
		return strings.ReplaceAll(strings.Trim(fmt.Sprint(v.Interface()), "[]"), " ", ", ")
	default:
		return fmt.Sprint(v.Interface())
	}
}

// formatStructFields formats the non-zero fields of a struct for display in one cell. For a boolean field that is true,
// only the label is shown.
func formatStructFields(v reflect.Value) []string {
	var parts []string
	for _, field := range api.FieldsOf(v.Type(), alwaysExpand) {
		value := fieldValue(v, &field)
		switch {
		case fieldLabel(&field) == "-", !value.IsValid(), value.IsZero():
		case value.Kind() == reflect.Bool:
			parts = append(parts, fieldLabel(&field))
		default:
			parts = append(parts, formatCell(value, &field))
		}
	}
	return parts
}
