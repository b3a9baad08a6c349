package importfile

import (
	"encoding/json"
	"strings"

	"domicile/text"
)

// parseList parses a cell that contains several names. The cell can be a delimited list, a PostgreSQL array or a JSON
// array.
func parseList(cell string) (names []string) {
	var elements []string
	switch first, last := cell[:min(len(cell), 1)], cell[max(len(cell)-1, 0):]; {
	case strings.EqualFold(cell, "null"):
	case first == "{" && last == "}":
		elements = parsePostgresArray(cell)
	case first == "[" && last == "]":
		if json.Unmarshal([]byte(cell), &elements) != nil {
			elements = splitCell(cell[1 : len(cell)-1])
		}
	default:
		elements = splitCell(cell)
	}
	for _, element := range elements {
		if name, _ := text.ParseName(element); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// splitCell splits a cell at separators, ignoring those inside quotation marks. Commas count as separators only if the
// cell contains no other separator.
func splitCell(cell string) (elements []string) {
	separators, quoted := ",", false
	if strings.ContainsAny(cell, ";|\n") {
		separators = ";|\n"
	}
	start := 0
	for i, r := range cell + separators[:1] {
		if quoted = quoted != (r == '"'); i == len(cell) || !quoted && strings.ContainsRune(separators, r) {
			elements, start = append(elements, cell[start:i]), i+1
		}
	}
	return elements
}

// parsePostgresArray returns the non-NULL elements of a PostgreSQL array of any dimension.
func parsePostgresArray(cell string) (elements []string) {
	var element strings.Builder
	quoted := false
	escaped := false
	literal := false
	for _, r := range cell {
		switch {
		case escaped:
			element.WriteRune(r)
			escaped = false
		case r == '\\':
			escaped, literal = true, true
		case r == '"':
			quoted, literal = !quoted, true
		case !quoted && strings.ContainsRune("{,}", r):
			if literal || !strings.EqualFold(strings.TrimSpace(element.String()), "NULL") {
				elements = append(elements, element.String())
			}
			element.Reset()
			literal = false
		default:
			element.WriteRune(r)
		}
	}
	return elements
}
