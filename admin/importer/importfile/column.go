package importfile

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/text"
)

// fallbacks are the headers that other services export. They count only in a table that has none of the field's usual headers.
var fallbacks = map[string]string{
	"email":       "primaryemailaddress emailaddressrequired",
	"given_name":  "firstnamerequired",
	"family_name": "lastnamerequired",
	"user_name":   "userprincipalname",
}

// stateFields may have several columns. A person is restricted if any of them says so.
var stateFields = []string{"active", "disabled", "deleted", "email_verified"}

// Column applies the flag --column NAME=HEADER. Without a header it skips the field, or the column, of that name.
func (o *Options) Column(name, header string) error {
	field, err := text.Choice(name, Fields())
	if o.Columns == nil {
		o.Columns = make(map[string]string)
	}
	switch {
	case plain(name) == "" || err != nil && header != "":
		return errors.New("there is no such field")
	case header == "":
		if o.skipped = append(o.skipped, plain(name)); err == nil && o.Columns[field] == "" {
			o.Columns[field] = ""
		}
	case o.Columns[field] != "" && slices.Contains(stateFields, field):
		o.further = append(o.further, choice{field, header})
	default:
		o.Columns[field] = header
	}
	return nil
}

// choice is a column that the options name for a field.
type choice struct{ field, header string }

func (o *Options) choices() (all []choice) {
	for field, header := range o.Columns {
		if header != "" {
			all = append(all, choice{field, header})
		}
	}
	slices.SortFunc(all, func(a, b choice) int { return strings.Compare(a.field, b.field) })
	return append(all, o.further...)
}

// usualField returns the field that has a header, as plain returns it, among its usual ones.
func usualField(word string) string {
	for field, usual := range fields {
		if word == plain(field) || slices.Contains(strings.Fields(usual), word) {
			return field
		}
	}
	return ""
}

// skips reports whether the options say that a column is not to be read, by its header or by its field.
func (o *Options) skips(word string) bool {
	header, chosen := o.Columns[usualField(word)]
	return chosen && header == "" || slices.Contains(o.skipped, word)
}

// columnsOf finds the fields in a header. A column that the options name is read as nothing else.
func (p *Plan) columnsOf(header []string) (columns map[string][]int, err error) {
	columns = make(map[string][]int)
	choices, spare := p.options.choices(), make(map[string]int)
	for i, cell := range header {
		var found []string
		word := plain(cell)
		for _, c := range choices {
			if word != "" && word == plain(c.header) {
				found = appendNew(found, c.field)
			}
		}
		if len(found) == 0 && !p.options.skips(word) {
			for field, headers := range fallbacks {
				if slices.Contains(strings.Fields(headers), word) {
					spare[field] = i
				}
			}
			if field := usualField(word); field != "" && p.options.Columns[field] == "" {
				found = append(found, field)
			}
		}
		for _, field := range found {
			if other := columns[field]; other != nil && !slices.Contains(stateFields, field) {
				err = fmt.Errorf("the columns %q and %q may both be %s: choose one with --column %s=HEADER", header[other[0]], cell, field, field)
			}
			columns[field] = append(columns[field], i)
		}
	}
	for field, i := range spare {
		if _, chosen := p.options.Columns[field]; !chosen && columns[field] == nil {
			columns[field] = []int{i}
		}
	}
	return columns, err
}

// checkChosen requires each column that the options name to be in at least one table.
func (p *Plan) checkChosen() error {
	for _, c := range p.options.choices() {
		if !p.headers[plain(c.header)] {
			return fmt.Errorf("--column %s=%s: no table has such a column", c.field, c.header)
		}
	}
	return nil
}

// checkHeader requires columns that identify rows, and reports the columns that are not read.
func (p *Plan) checkHeader(t *table) error {
	for _, cell := range t.header {
		p.headers[plain(cell)] = plain(cell) != ""
	}
	for _, c := range p.options.choices() {
		if !t.has(c.field) {
			p.leaveOut(Source{Where: t.file}, fmt.Sprintf("there is no column %q for %s", c.header, c.field))
		}
	}
	if !slices.ContainsFunc([]string{"email", "user_name", "team", "teams", "team_id", "team_scim_id", "organization", "organization_id", "issuer"}, t.has) {
		return errors.New("there is no column email, team or organization; name yours like --column email=Contact")
	}
	if !t.has("organization") && !t.has("organization_id") && !t.has("organization_slug") && p.options.Organization == "" {
		return errors.New("there is no column organization: give --organization")
	}
	var unread []string
	for i, cell := range t.header {
		if !t.reads(i) && plain(cell) != "" {
			unread = append(unread, cell)
		}
	}
	if len(unread) > 0 {
		p.leaveOut(Source{Where: t.file}, "columns that are not read: "+strings.Join(unread, ", "))
	}
	return nil
}

// survey is what the cells of one column have in common.
type survey struct {
	first      string // the first cell with a value
	varied     bool   // there is another value
	bare       bool   // a value does not start with an apostrophe
	restricts  func(cell string) bool
	restricted string // the line and value of the first cell that may restrict an account
}

// survey reads all rows once. It finds the columns whose values are escaped by an apostrophe, and returns an error for a column that is not
// read and may restrict accounts.
func (p *Plan) survey(t *table, r *csv.Reader) error {
	columns := make([]survey, len(t.header))
	t.escaped = make([]bool, len(t.header))
	for i, header := range t.header {
		if !t.reads(i) && plain(header) != "" && !p.options.skips(plain(header)) {
			columns[i].restricts = stateTest(header)
		}
	}
	for {
		cells, err := r.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil || t.ignores(cells) { // readRows reports the error.
			continue
		}
		line, _ := r.FieldPos(0)
		open := !(&row{table: t, cells: cells}).restricted()
		for i := range columns {
			cell := cellAt(cells, i)
			if columns[i].add(cell); open {
				columns[i].test(line, cell)
			}
		}
	}
	var errs []error
	// Auth0 escapes every string. A single name such as 't Hooft proves nothing unless an address or id is escaped too.
	escaped := func(i int) bool { return columns[i].first != "" && !columns[i].bare }
	everywhere := slices.ContainsFunc(slices.Concat(t.columns["email"], t.columns["id"]), escaped)
	for i, c := range columns {
		t.escaped[i] = escaped(i) && (everywhere || c.varied)
		if c.restricted != "" && c.first != "" {
			errs = append(errs, fmt.Errorf(`the column %q looks like an account's state (%s), and is not read: map it with --column "%s=%[1]s", `+
				`or to another of %[4]s, or skip it with --column "%[1]s="`, t.header[i], c.restricted, likelyField(t.header[i]), strings.Join(stateFields, ", ")))
		}
	}
	return errors.Join(errs...)
}

// test looks at a cell of a row that the columns which are read leave active.
func (s *survey) test(line int, cell string) {
	if s.restricts != nil && s.restricted == "" && s.restricts(strings.TrimPrefix(unescape(cell), "'")) {
		s.restricted = fmt.Sprintf("line %d has %q", line, directory.Cut(cell, 40))
	}
}

func (s *survey) add(cell string) {
	if unescape(cell) == "" {
		return
	}
	if s.first == "" {
		s.first = cell
	}
	s.varied, s.bare = s.varied || cell != s.first, s.bare || cell[0] != '\''
}
