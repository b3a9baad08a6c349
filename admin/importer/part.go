package importer

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// Resources reads SCIM resources by an organization's schemas. leftOut names the attributes that none of these has.
type Resources interface {
	ReadUser(o *state.Organization, resource []byte) (fields command.UserFields, ignored []string, err error)
	ReadGroup(o *state.Organization, resource []byte) (fields command.GroupFields, ignored []string, err error)
}

// Part imports the teams and people of one request into a draft.
type Part struct {
	Draft        *Draft
	Organization directory.OrganizationID
	Resources    Resources
	NewID        func() string

	dryRun       bool
	provisioning bool            // the identity provider already provisions here, so files may be out of date
	teams        []team          // by their position in the request
	deleted      map[string]bool // the names and addresses of deleted users

	deprovisioned map[string]bool // the same, of users whom the identity provider managed
}

// Import imports the rows of a request, and fills in their outcomes.
func (p *Part) Import(ctx context.Context, in *api.ImportPart, out *api.ImportOutcomes) (err error) {
	p.dryRun, p.teams, p.deleted = in.DryRun, make([]team, len(in.Teams)), make(map[string]bool)
	for token := range p.currentOrg().Tokens() {
		p.provisioning = p.provisioning || token.LastUsed != 0
	}
	p.deprovisioned = make(map[string]bool)
	for deleted := range p.currentOrg().DeletedUsers() {
		p.deleted[deleted.User.UserNameKey], p.deleted[deleted.User.Email()] = true, true
		if deleted.User.Source == directory.SourceSCIM {
			p.deprovisioned[deleted.User.UserNameKey], p.deprovisioned[deleted.User.Email()] = true, true
		}
	}
	out.Teams, out.People = make([]api.ImportOutcome, len(in.Teams)), make([]api.ImportOutcome, len(in.People))
	for i := range in.Teams {
		out.Teams[i], err = p.Draft.ApplyRow(func(row *api.ImportOutcome) (err error) {
			p.teams[i], err = p.importTeam(&in.Teams[i], row)
			return err
		})
		if err != nil {
			return err
		}
	}
	for i := range in.Teams {
		p.nestGroup(p.teams[i], in.Teams[i].In, &out.Teams[i])
	}
	for i := range in.People {
		out.People[i], err = p.Draft.ApplyRow(func(row *api.ImportOutcome) error { return p.importPerson(&in.People[i], row) })
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

// currentOrg is the organization after the steps so far.
func (p *Part) currentOrg() *state.Organization {
	o, _ := p.Draft.view.Organization(p.Organization)
	return o
}

func (p *Part) apply(step command.Payload) error {
	_, err := p.Draft.apply(p.Organization, step)
	return err
}

// applyOptional takes an optional step: if it is refused, the row is imported without it.
func (p *Part) applyOptional(step command.Payload, row *api.ImportOutcome, description string) {
	if refusal, refused := errors.AsType[*directory.Error](p.apply(step)); refused {
		addNote(row, "without %s: %s", description, refusal.Detail)
	}
}

// setReferenceID gives a user or team its reference id, unless it has it.
func (p *Part) setReferenceID(kind directory.ReferenceKind, id, value string) error {
	switch current := p.currentOrg().ReferenceID(kind, id); {
	case value == "" || current == value:
		return nil
	case current != "":
		return rejectf("a %s of this name is here with another reference id, %q", kind, current)
	}
	return p.apply(&command.PutReferences{References: []directory.Reference{{Kind: kind, ID: id, Value: value}}, OnlyFirst: true})
}

// setSCIMID gives a user or group the id that the identity provider knows it by, unless it has it.
func (p *Part) setSCIMID(id directory.ResourceID, scimID string) error {
	switch current := p.currentOrg().SCIMID(id); {
	case current == scimID:
		return nil
	case current != string(id):
		return rejectf("it is here with another SCIM id, %q", current)
	case p.provisioning:
		return provisioningStartedError()
	}
	return p.apply(&command.PutSCIMID{ID: id, SCIMID: scimID})
}

func provisioningStartedError() error {
	return rejectf("the identity provider calls here already, and may have deleted it; to import it all the same, revoke the SCIM token, and create a new one afterwards")
}

func rejectf(format string, args ...any) error {
	return directory.Errorf(directory.KindConflict, "", format, args...)
}

func addNote(row *api.ImportOutcome, format string, args ...any) {
	row.Notes = append(row.Notes, fmt.Sprintf(format, args...))
}

func noteIgnoredAttributes(row *api.ImportOutcome, attributes []string) {
	if len(attributes) > 0 {
		addNote(row, "without attributes that no schema of the organization has: %s", strings.Join(attributes, ", "))
	}
}
