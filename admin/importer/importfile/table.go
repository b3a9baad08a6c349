package importfile

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"iter"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"domicile/text"
)

// fieldAliases maps each table field to its alternative headers. Header comparison ignores case, spaces and
// punctuation.
var fieldAliases = map[string]string{
	"id":              "userid personid referenceid uid",
	"email":           "mail emailaddress mailaddress useremail primaryemail workemail emailadresse",
	"name":            "displayname fullname anzeigename",
	"given_name":      "firstname forename vorname",
	"family_name":     "lastname surname nachname",
	"active":          "isactive enabled isenabled status aktiv accountenabled statusreadonly",
	"disabled":        "isdisabled inactive deactivated suspended blocked locked disabledat deactivatedat suspendedat blockcredential",
	"deleted":         "isdeleted deletedat softdeletiontimestamp",
	"role":            "roles rolle",
	"title":           "jobtitle",
	"department":      "abteilung",
	"division":        "",
	"cost_center":     "costcentre kostenstelle",
	"employee_number": "personalnummer",
	"locale":          "",
	"time_zone":       "zoneinfo",
	"same_as":         "",

	"email_verified":    "isemailverified emailverifiedat emailconfirmed emailconfirmedat confirmedat",
	"verified_emails":   "verifiedemailaddresses",
	"unverified_emails": "unverifiedemailaddresses",

	"team":      "teamname group groupname gruppe",
	"teams":     "groups gruppen",
	"team_id":   "groupid",
	"team_role": "grouprole",

	"organization":        "organisation org organizationname organisationname orgname tenant tenantname",
	"organization_id":     "organisationid orgid tenantid",
	"organization_slug":   "organisationslug orgslug",
	"organization_domain": "organizationdomains organisationdomain orgdomain",

	"issuer":        "",
	"client_id":     "",
	"client_secret": "",
	"subject":       "sub",
	"subject_claim": "",

	"idp_entity_id":      "",
	"idp_metadata":       "",
	"idp_metadata_url":   "",
	"idp_sso_url":        "idpurl",
	"idp_certificate":    "idpcertificates",
	"id_attribute":       "",
	"sign_requests":      "",
	"encrypt_assertions": "",
	"shared_redirect":    "",
	"connection_domains": "connectiondomain",

	"legacy_entity_id":      "customentityid",
	"legacy_acs_url":        "customacsurl",
	"legacy_name_id_format": "",
	"legacy_redirect_uri":   "customredirecturi",

	"scim_id":           "",
	"user_name":         "login",
	"external_id":       "",
	"team_scim_id":      "groupscimid",
	"scim_path":         "",
	"scim_token_sha256": "scimtokenhash",
}

// FieldNames returns the sorted names of all table fields.
func FieldNames() []string {
	var names []string
	for name := range fieldAliases {
		names = append(names, name)
	}
	for _, column := range connectionColumns {
		names = appendUnique(names, column.field)
	}
	slices.Sort(names)
	return names
}

func normalizeHeader(header string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, header)
}

// table describes the header and columns of a CSV file.
type table struct {
	file    string
	header  []string
	columns map[string][]int // column indexes by field
	escaped []bool           // true for each column whose values all start with an apostrophe
	ignored []string         // headers of the columns that are not mapped
}

// hasColumn reports whether the table has a column for the field.
func (t *table) hasColumn(field string) bool { return t.columns[field] != nil }

// isMapped reports whether the column is mapped to a field.
func (t *table) isMapped(column int) bool {
	for _, columns := range t.columns {
		if slices.Contains(columns, column) {
			return true
		}
	}
	return false
}

// shouldSkip reports whether a row is empty or repeats the header.
func (t *table) shouldSkip(cells []string) bool {
	return !slices.ContainsFunc(cells, hasText) || slices.Equal(cells, t.header)
}

func hasText(cell string) bool { return strings.TrimFunc(cell, text.IsInvisible) != "" }

// row is a line of a table.
type row struct {
	*table
	where string
	cells []string
}

// get returns the row's first value in the columns that are mapped to the field.
func (r *row) get(field string) string {
	for cell := range r.values(field) {
		if cell != "" {
			return cell
		}
	}
	return ""
}

// values returns an iterator over the row's values in all columns that are mapped to the field.
func (r *row) values(field string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, i := range r.columns[field] {
			cell := cellAt(r.cells, i)
			if r.escaped[i] && strings.HasPrefix(cell, "'") {
				cell = strings.TrimFunc(cell[1:], text.IsInvisible)
			} else {
				cell = unescape(cell)
			}
			if !yield(cell) {
				return
			}
		}
	}
}

func cellAt(cells []string, i int) string {
	if i >= len(cells) {
		return ""
	}
	return strings.TrimFunc(cells[i], text.IsInvisible)
}

// unescape removes spreadsheet escaping from a cell. It returns "" for a database NULL marker.
func unescape(cell string) string {
	if inner, formula := strings.CutPrefix(cell, `="`); formula && strings.HasSuffix(inner, `"`) {
		return strings.TrimSuffix(inner, `"`)
	}
	if len(cell) > 1 && cell[0] == '\'' && strings.ContainsAny(cell[1:2], "=+-@'.0123456789") {
		return cell[1:]
	}
	if cell == "NULL" || cell == `\N` {
		return ""
	}
	return cell
}

var separatorLine = regexp.MustCompile(`^"?(?i:sep)=([,;|\t])"?[,;\t]*\r?\n`)

// maxTitleRows is the number of leading rows that are searched for the header.
const maxTitleRows = 20

func newCSVReader(content []byte, separator rune) *csv.Reader {
	r := csv.NewReader(bytes.NewReader(content))
	r.Comma = separator
	r.FieldsPerRecord = -1
	r.TrimLeadingSpace = separator != '\t'
	return r
}

// readTable reads the rows of a CSV file. To find the separator and the header row, it tries each combination and picks
// the one with the most recognized columns.
func (p *Plan) readTable(name string, content []byte) error {
	separators := ",;\t|"
	if match := separatorLine.FindSubmatch(content); match != nil {
		separators = string(match[1])
	}
	var separator rune
	maxColumns, headerRow := 0, 0
	for _, candidate := range separators {
		r := newCSVReader(content, candidate)
		for i := range maxTitleRows {
			header, _ := r.Read()
			if columns, _ := p.mapColumns(header); len(columns) > maxColumns {
				separator, maxColumns, headerRow = candidate, len(columns), i
			}
		}
	}
	if maxColumns == 0 {
		return errors.New("no header row found; add a column named email, team or organization, or map an existing column with a flag such as --column email=Contact")
	}
	t := &table{file: name}
	newRowReader := func() *csv.Reader {
		r := newCSVReader(content, separator)
		for range headerRow + 1 {
			t.header, _ = r.Read()
		}
		return r
	}
	r := newRowReader()
	var err error
	if t.columns, err = p.mapColumns(t.header); err != nil {
		return err
	}
	if err := p.checkHeader(t); err != nil {
		return err
	}
	if err := p.scanColumns(t, r); err != nil {
		return err
	}
	return p.readRows(t, newRowReader())
}

func (p *Plan) readRows(t *table, r *csv.Reader) error {
	for {
		cells, err := r.Read()
		parseErr, _ := errors.AsType[*csv.ParseError](err)
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.Is(err, csv.ErrBareQuote):
			p.rejectRow(&row{table: t, where: fmt.Sprint(t.file, ":", parseErr.StartLine)},
				errors.New("a cell that contains a quotation mark must be enclosed in quotation marks"))
			continue
		case parseErr != nil: // the malformed cell may have consumed the following rows
			return fmt.Errorf("line %d has an unclosed quotation mark, or text after a closing quotation mark",
				parseErr.StartLine)
		case err != nil:
			return err
		}
		line, _ := r.FieldPos(0)
		next := &row{t, fmt.Sprint(t.file, ":", line), cells}
		switch {
		case t.shouldSkip(cells):
		case len(cells) > len(t.header) && slices.ContainsFunc(cells[len(t.header):], hasText):
			p.rejectRow(next,
				errors.New("the row has more cells than the header; enclose cells that contain a separator in quotation marks"))
		default:
			if err := p.addRow(next); err != nil {
				p.rejectRow(next, err)
			}
		}
	}
}
