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
	ReadUser(o *state.Organization, resource []byte) (fields command.UserFields, leftOut []string, err error)
	ReadGroup(o *state.Organization, resource []byte) (fields command.GroupFields, leftOut []string, err error)
}

// Part imports the teams and people of one request into a draft.
type Part struct {
	Draft        *Draft
	Organization directory.OrganizationID
	Resources    Resources
	NewID        func() string

	dryRun  bool
	begun   bool            // the identity provider already provisions here, so files may be out of date
	teams   []team          // by their position in the request
	deleted map[string]bool // the names and addresses of deleted users

	deprovisioned map[string]bool // the same, of users whom the identity provider managed
}

// Take imports the rows of a request, and fills in their outcomes.
func (p *Part) Take(ctx context.Context, in *api.ImportPart, out *api.ImportOutcomes) (err error) {
	p.dryRun, p.teams, p.deleted = in.DryRun, make([]team, len(in.Teams)), make(map[string]bool)
	for token := range p.now().Tokens() {
		p.begun = p.begun || token.LastUsed != 0
	}
	p.deprovisioned = make(map[string]bool)
	for deleted := range p.now().DeletedUsers() {
		p.deleted[deleted.User.UserNameKey], p.deleted[deleted.User.Email()] = true, true
		if deleted.User.Source == directory.SourceSCIM {
			p.deprovisioned[deleted.User.UserNameKey], p.deprovisioned[deleted.User.Email()] = true, true
		}
	}
	out.Teams, out.People = make([]api.ImportOutcome, len(in.Teams)), make([]api.ImportOutcome, len(in.People))
	for i := range in.Teams {
		out.Teams[i], err = p.Draft.Row(func(row *api.ImportOutcome) (err error) {
			p.teams[i], err = p.team(&in.Teams[i], row)
			return err
		})
		if err != nil {
			return err
		}
	}
	for i := range in.Teams {
		p.nest(p.teams[i], in.Teams[i].In, &out.Teams[i])
	}
	for i := range in.People {
		out.People[i], err = p.Draft.Row(func(row *api.ImportOutcome) error { return p.person(&in.People[i], row) })
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

// now is the organization after the steps so far.
func (p *Part) now() *state.Organization {
	o, _ := p.Draft.view.Organization(p.Organization)
	return o
}

func (p *Part) must(step command.Payload) error {
	_, err := p.Draft.take(p.Organization, step)
	return err
}

// may takes an optional step: if it is refused, the row is imported without it.
func (p *Part) may(step command.Payload, row *api.ImportOutcome, what string) {
	if refusal, refused := errors.AsType[*directory.Error](p.must(step)); refused {
		note(row, "without %s: %s", what, refusal.Detail)
	}
}

// refer gives a user or team its reference id, unless it has it.
func (p *Part) refer(kind directory.ReferenceKind, id, value string) error {
	switch present := p.now().ReferenceID(kind, id); {
	case value == "" || present == value:
		return nil
	case present != "":
		return refuse("a %s of this name is here with another reference id, %q", kind, present)
	}
	return p.must(&command.PutReferences{References: []directory.Reference{{Kind: kind, ID: id, Value: value}}, OnlyFirst: true})
}

// identify gives a user or group the id that the identity provider knows it by, unless it has it.
func (p *Part) identify(id directory.ResourceID, scimID string) error {
	switch present := p.now().SCIMID(id); {
	case present == scimID:
		return nil
	case present != string(id):
		return refuse("it is here with another SCIM id, %q", present)
	case p.begun:
		return tooLate()
	}
	return p.must(&command.PutSCIMID{ID: id, SCIMID: scimID})
}

func tooLate() error {
	return refuse("the identity provider calls here already, and may have deleted it; to import it all the same, revoke the SCIM token, and create a new one afterwards")
}

func refuse(format string, args ...any) error {
	return directory.Errorf(directory.KindConflict, "", format, args...)
}

func note(row *api.ImportOutcome, format string, args ...any) {
	row.Notes = append(row.Notes, fmt.Sprintf(format, args...))
}

func noteLeftOut(row *api.ImportOutcome, attributes []string) {
	if len(attributes) > 0 {
		note(row, "without attributes that no schema of the organization has: %s", strings.Join(attributes, ", "))
	}
}
