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

// listed formats a list as a table. Each column is a header and a field of T, or only a header if its cells are computed.
func listed[T any](rows []T, columns string, computed map[string]func(*T) string, none string) table {
	t := table{none: none}
	fields := api.FieldsOf(reflect.TypeFor[T](), always)
	var show []func(*T) string
	for column := range strings.SplitSeq(columns, ", ") {
		words := strings.Fields(column)
		last := len(words) - 1
		i := slices.IndexFunc(fields, func(f api.Field) bool { return f.Path == words[last] })
		if i < 0 {
			t.headers, show = append(t.headers, column), append(show, computed[column])
			continue
		}
		t.headers = append(t.headers, strings.Join(words[:last], " "))
		show = append(show, func(row *T) string {
			text := cell(valueOf(reflect.ValueOf(row).Elem(), &fields[i]), &fields[i])
			if fields[i].Type.Kind() == reflect.Slice { // one word, for programs that split rows at spaces
				text = strings.ReplaceAll(text, ", ", ",")
			}
			return text
		})
	}
	for i := range rows {
		cells := make([]string, len(show))
		for j := range show {
			cells[j] = show[j](&rows[i])
		}
		t.rows = append(t.rows, cells)
	}
	return t
}

// detailed formats one resource: a row for each field that has a value, and one for each item of a list of objects.
func detailed(v any) table {
	var t table
	all := reflect.Indirect(reflect.ValueOf(v))
	for _, field := range api.FieldsOf(all.Type(), unlabelled) {
		value := valueOf(all, &field)
		switch {
		case labelOf(&field) == "-", !value.IsValid(), field.Optional && value.IsZero() && field.Tag.Get("label") == "":
		case value.Kind() == reflect.Slice && value.Type().Elem().Kind() == reflect.Struct:
			if value.Len() == 0 {
				t.rows = append(t.rows, []string{labelOf(&field), cell(reflect.Value{}, &field)})
			}
			for i := range value.Len() {
				t.rows = append(t.rows, []string{labelOf(&field), cell(value.Index(i), &field)})
			}
		default:
			t.rows = append(t.rows, []string{labelOf(&field), cell(value, &field)})
		}
	}
	return t
}

// begin puts the rows with these labels first.
func (t *table) begin(labels []string) {
	place := func(row []string) int {
		if i := slices.Index(labels, row[0]); i >= 0 {
			return i
		}
		return len(labels)
	}
	slices.SortStableFunc(t.rows, func(a, b []string) int { return cmp.Compare(place(a), place(b)) })
}

// valueOf returns the value of a field, or none if an enclosing object is missing.
func valueOf(v reflect.Value, f *api.Field) reflect.Value {
	value, _ := v.FieldByIndexErr(f.Index)
	return value
}

// cell formats a value for a table. An empty value gets the placeholder from its tag.
func cell(v reflect.Value, f *api.Field) string { return cmp.Or(words(v, f), f.Tag.Get("none"), "-") }

// words formats a value for people; "" if it is empty.
func words(v reflect.Value, f *api.Field) string {
	if !v.IsValid() || v.Kind() == reflect.Pointer && v.IsNil() {
		return ""
	}
	switch value := reflect.Indirect(v).Interface().(type) {
	case time.Time:
		if f.Path == "at" { // a log row, which people compare with other logs
			return value.UTC().Format(time.RFC3339)
		}
		return day(value)
	case bool:
		if no, yes, ok := strings.Cut(f.Tag.Get("words"), " "); ok {
			return map[bool]string{false: no, true: yes}[value]
		}
		return yesOrNo(value)
	case int64:
		switch {
		case !f.Is("seconds"):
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
		return strings.Join(partsOf(v), ", ")
	case reflect.String: // a secret is shown when the API returns it, which is once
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

// partsOf formats an object in one cell: the values of its fields, and the names of those that are true.
func partsOf(v reflect.Value) []string {
	var parts []string
	for _, field := range api.FieldsOf(v.Type(), always) {
		value := valueOf(v, &field)
		switch {
		case labelOf(&field) == "-", !value.IsValid(), value.IsZero():
		case value.Kind() == reflect.Bool:
			parts = append(parts, labelOf(&field))
		default:
			parts = append(parts, cell(value, &field))
		}
	}
	return parts
}
