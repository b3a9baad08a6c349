package importfile

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"domicile/internal/text"
	"domicile/internal/textfile"
)

// fields are the fields of a table, each with its alternative headers. Headers are compared without case, spaces and punctuation.
var fields = map[string]string{
	"id":              "userid personid referenceid uid",
	"email":           "mail emailaddress mailaddress useremail primaryemail workemail emailadresse",
	"name":            "displayname fullname anzeigename",
	"given_name":      "firstname forename vorname",
	"family_name":     "lastname surname nachname",
	"active":          "isactive enabled isenabled status aktiv",
	"disabled":        "isdisabled inactive deactivated suspended blocked locked disabledat deactivatedat suspendedat",
	"deleted":         "isdeleted deletedat",
	"role":            "roles rolle",
	"title":           "jobtitle",
	"department":      "abteilung",
	"division":        "",
	"cost_center":     "costcentre kostenstelle",
	"employee_number": "personalnummer",
	"locale":          "",
	"time_zone":       "zoneinfo",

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

	"scim_id":           "",
	"user_name":         "login",
	"external_id":       "",
	"team_scim_id":      "groupscimid",
	"scim_path":         "",
	"scim_token_sha256": "scimtokenhash",
}

// Fields lists the names of the fields of a table.
func Fields() []string {
	var names []string
	for name := range fields {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

func plain(header string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, header)
}

// decode returns a file as UTF-8. Lines that are not valid UTF-8 are read as Windows-1252, which Western spreadsheets use.
func (p *Plan) decode(file File) ([]byte, error) {
	if bytes.HasPrefix(file.Content, []byte("PK\x03\x04")) || bytes.HasPrefix(file.Content, []byte("\xD0\xCF\x11\xE0")) {
		return nil, errors.New("is a workbook or an archive: save the sheet as CSV")
	}
	content, err := textfile.Decode(file.Content)
	if err != nil || utf8.Valid(content) {
		return content, err
	}
	var decoded []byte
	for line := range bytes.Lines(content) {
		if !utf8.Valid(line) {
			line, _ = charmap.Windows1252.NewDecoder().Bytes(line) // every byte has a character
		}
		decoded = append(decoded, line...)
	}
	p.leaveOut(Source{Where: file.Name}, "the file is not UTF-8 and was read as Windows-1252: if names look wrong, save it as UTF-8")
	return decoded, nil
}

// row is a line of a table.
type row struct {
	where   string
	cells   []string
	columns map[string]int // by field
}

// has reports whether the table has a field.
func (r *row) has(field string) bool {
	_, ok := r.columns[field]
	return ok
}

// get returns a field without its spreadsheet escaping. A database's spelling of NULL becomes empty.
func (r *row) get(field string) string {
	i, ok := r.columns[field]
	if !ok || i >= len(r.cells) {
		return ""
	}
	cell := strings.TrimFunc(r.cells[i], text.IsBlank)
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

// maxTitleRows is how many rows may stand above the header.
const maxTitleRows = 20

func newReader(content []byte, separator rune) *csv.Reader {
	r := csv.NewReader(bytes.NewReader(content))
	r.Comma, r.FieldsPerRecord, r.TrimLeadingSpace = separator, -1, separator != '\t'
	return r
}

// readTable picks the separator and header line with the most known columns, and reads the rows below.
func (p *Plan) readTable(name string, content []byte) error {
	separators := ",;\t|"
	if named := separatorLine.FindSubmatch(content); named != nil {
		separators = string(named[1])
	}
	var separator rune
	most, above := 0, 0
	for _, candidate := range separators {
		r := newReader(content, candidate)
		for i := range maxTitleRows {
			header, _ := r.Read()
			if columns, _ := p.columnsOf(header); len(columns) > most {
				separator, most, above = candidate, len(columns), i
			}
		}
	}
	if most == 0 {
		return errors.New("there is no header with a column such as email, team or organization; name yours like --column email=Contact")
	}
	r := newReader(content, separator)
	var header []string
	for range above + 1 {
		header, _ = r.Read()
	}
	columns, err := p.columnsOf(header)
	if err == nil {
		err = p.checkHeader(name, header, columns)
	}
	if err != nil {
		return err
	}
	return p.readRows(name, r, header, columns)
}

func (p *Plan) readRows(name string, r *csv.Reader, header []string, columns map[string]int) error {
	filled := func(cell string) bool { return strings.TrimFunc(cell, text.IsBlank) != "" }
	for {
		cells, err := r.Read()
		broken, _ := errors.AsType[*csv.ParseError](err)
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.Is(err, csv.ErrBareQuote):
			p.refuse(Source{Where: fmt.Sprint(name, ":", broken.StartLine)}, errors.New("a cell with a quotation mark must stand in quotation marks"))
			continue
		case broken != nil: // it may have swallowed the rows behind it
			return fmt.Errorf("line %d has a quotation mark that is not closed, or text behind it", broken.StartLine)
		case err != nil:
			return err
		}
		line, _ := r.FieldPos(0)
		next := &row{fmt.Sprint(name, ":", line), cells, columns}
		switch {
		case !slices.ContainsFunc(cells, filled), slices.Equal(cells, header):
		case len(cells) > len(header) && slices.ContainsFunc(cells[len(header):], filled):
			p.refuse(next.source(), errors.New("the row has more cells than the header: put a cell with a separator in quotation marks"))
		default:
			if err := p.addRow(next); err != nil {
				p.refuse(next.source(), err)
			}
		}
	}
}

// columnsOf finds the fields in a header. A column that the options name is read as nothing else.
func (p *Plan) columnsOf(header []string) (columns map[string]int, err error) {
	columns = make(map[string]int)
	for i, cell := range header {
		var found []string
		word := plain(cell)
		for field, chosen := range p.options.Columns {
			if word != "" && word == plain(chosen) {
				found = append(found, field)
			}
		}
		for field, usual := range fields {
			_, chosen := p.options.Columns[field]
			if !chosen && len(found) == 0 && (word == plain(field) || slices.Contains(strings.Fields(usual), word)) {
				found = append(found, field)
			}
		}
		for _, field := range found {
			if other, twice := columns[field]; twice {
				err = fmt.Errorf("the columns %q and %q may both be %s: choose one with --column %s=HEADER", header[other], cell, field, field)
			}
			columns[field] = i
		}
	}
	return columns, err
}

// checkChosen requires each column that the options name to be in at least one table.
func (p *Plan) checkChosen() error {
	for _, field := range Fields() {
		if chosen := p.options.Columns[field]; chosen != "" && !p.read[field] {
			return fmt.Errorf("--column %s=%s: no table has such a column", field, chosen)
		}
	}
	return nil
}

// checkHeader requires columns that identify rows, and reports the columns that are not read.
func (p *Plan) checkHeader(name string, header []string, columns map[string]int) error {
	r := row{columns: columns}
	for _, field := range Fields() {
		p.read[field] = p.read[field] || r.has(field)
		if chosen := p.options.Columns[field]; chosen != "" && !r.has(field) {
			p.leaveOut(Source{Where: name}, fmt.Sprintf("there is no column %q for %s", chosen, field))
		}
	}
	if !slices.ContainsFunc([]string{"email", "user_name", "team", "teams", "team_id", "team_scim_id", "organization", "organization_id", "issuer"}, r.has) {
		return errors.New("there is no column email, team or organization; name yours like --column email=Contact")
	}
	if !r.has("organization") && !r.has("organization_id") && !r.has("organization_slug") && p.options.Organization == "" {
		return errors.New("there is no column organization: give --organization")
	}
	unread := slices.Clone(header)
	for _, i := range columns {
		unread[i] = ""
	}
	if unread = slices.DeleteFunc(unread, func(cell string) bool { return plain(cell) == "" }); len(unread) > 0 {
		p.leaveOut(Source{Where: name}, "columns that are not read: "+strings.Join(unread, ", "))
	}
	return nil
}
