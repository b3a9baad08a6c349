package console

import (
	"regexp"
	"slices"
	"strings"

	"domicile/internal/api"
)

// idInText matches a generated ID that is a word of its own, with the space before it.
var idInText = regexp.MustCompile(` [0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b`)

// nameFrom returns a Page.Name that reads the resource with an operation.
func nameFrom[In, Out any](get api.Operation[In, Out], name func(*Request, Out) string) func(*Request) (string, error) {
	return func(req *Request) (string, error) {
		resource, err := runOp(req, get, *new(In), req.ID)
		if err != nil {
			return "", err
		}
		return name(req, resource), nil
	}
}

// ReplaceIDsWithNames names the resources in an error's text, if the caller may open their pages. The ledger's conflicts identify the
// other resource only by ID.
func (req *Request) ReplaceIDsWithNames(all []Page, text string) string {
	return idInText.ReplaceAllStringFunc(text, func(word string) string {
		var search exactSearch
		if search.addByID(req, all, word[1:]) != nil || len(search.found.Results) == 0 {
			return word
		}
		return " " + search.found.Results[0].Name
	})
}

// nameDeletedSubjects replaces the ID of a deleted resource with the name that another audit entry has recorded for it.
func (req *Request) nameDeletedSubjects(rows []auditRow) {
	if req.Organization.ID == "" {
		return
	}
	names := make(map[string]string)
	for _, row := range rows {
		kind, _, _ := strings.Cut(row.Event, ".")
		i := slices.Index(row.Sentence, sentencePart{Name: row.Subject})
		if i < 0 || !slices.Contains(kindsWithID, kind) {
			continue
		}
		if names[row.Subject] == "" {
			names[row.Subject] = req.findNameInAuditLog(row.Subject)
		}
		row.Sentence[i].Name = names[row.Subject]
	}
}

// findNameInAuditLog returns the ID if no recent entry has a name.
func (req *Request) findNameInAuditLog(id string) string {
	log, _ := runOp(req, api.Do.ListAudit, api.AuditQuery{User: id}) // This filter matches any actor or subject, and has an index.
	for _, row := range log.Rows {
		if name := findRecordedName(&row); row.Subject == id && name != "" {
			return name
		}
	}
	return id
}
