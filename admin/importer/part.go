package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// Resources parses SCIM resources according to an organization's schemas. Its methods also report which attributes were
// ignored because no schema defines them.
type Resources interface {
	ParseImportedUser(o *state.Organization, resource []byte) (fields command.UserFields, ignored []string, err error)
	ParseImportedGroup(o *state.Organization, resource []byte) (fields command.GroupFields, ignored []string, err error)
}

// Part imports the teams and users of one request into a draft.
type Part struct {
	Draft        *Draft
	Organization directory.OrganizationID
	Resources    Resources
	NewID        func() string

	dryRun       bool
	regrant      bool
	provisioning bool      // the identity provider has started provisioning, so the import files may be out of date
	teams        []teamIDs // indexed by position in the request

	foreignIDs func() map[directory.ResourceID]bool // calls findForeignIDs when it is first needed

	lastClient     api.ImportAccount // without a subject; see findConnection
	lastConnection *directory.Connection
}

// Import imports the rows of a request and writes their outcomes to *out.
func (p *Part) Import(ctx context.Context, in *api.ImportPart, out *api.ImportOutcomes) (err error) {
	p.dryRun, p.regrant, p.teams = in.DryRun, in.Regrant, make([]teamIDs, len(in.Teams))
	p.foreignIDs = sync.OnceValue(func() map[directory.ResourceID]bool { return p.findForeignIDs(in.People) })
	p.provisioning = hasStartedProvisioning(p.currentOrg())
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
		p.addToParentGroups(p.teams[i], in.Teams[i].In, &out.Teams[i])
	}
	for i := range in.People {
		out.People[i], err = p.Draft.ApplyRow(func(row *api.ImportOutcome) error { return p.importPerson(&in.People[i], row) })
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

// TokenName is the name of an imported SCIM token.
const TokenName = "Imported"

// hasStartedProvisioning reports whether an identity provider manages the organization's directory. Only an explicit revocation ends
// that, because credentials also disappear when they expire or the organization moves. A revocation that leaves another credential,
// or is followed by one, is a rotation. An unused imported token does not count, so that its import can be continued.
func hasStartedProvisioning(o *state.Organization) bool {
	wasProvisioned := o.LastSyncRequestTime() != 0
	for token := range o.Tokens() {
		isImported := token.Name == TokenName && token.Hint == "" // An import knows only the hash.
		if token.LastUsed != 0 || wasProvisioned && !isImported {
			return true
		}
	}
	if wasProvisioned && state.SCIMClients.Count(o) > 0 { // A client's tokens can expire between two cycles of the identity provider.
		return true
	}
	if google, ok := o.GoogleSync(); ok && google.Started {
		return true
	}
	latest := make(map[directory.CredentialEnd]directory.Time)
	for retired := range o.RetiredCredentials() {
		latest[retired.End] = max(latest[retired.End], retired.Retired)
	}
	return wasProvisioned && latest[directory.CredentialRevoked] < max(latest[directory.CredentialExpired], o.LastSyncRequestTime())
}

// warnIfProvisionedBefore adds a note to a row that adds SCIM data only because the identity provider's credentials were revoked.
func (p *Part) warnIfProvisionedBefore(row *api.ImportOutcome) {
	const warning = "this row adds a user, group or membership that the identity provider may have removed before its SCIM " +
		"credentials were revoked; check that the file is up to date"
	if p.currentOrg().LastSyncRequestTime() != 0 && !slices.Contains(row.Notes, warning) {
		addNote(row, warning)
	}
}

// currentOrg returns the organization in the draft's current state. Do not use the result after applying a step.
func (p *Part) currentOrg() *state.Organization {
	o, _ := p.Draft.fork.Organization(p.Organization)
	return o
}

func (p *Part) apply(step command.Payload) error {
	_, err := p.Draft.apply(p.Organization, step)
	return err
}

// applyOptionalStep applies a step that is not essential to the row. If the step is rejected, the row is still imported,
// with a note about the skipped step.
func (p *Part) applyOptionalStep(step command.Payload, row *api.ImportOutcome, description string) {
	if refusal, refused := errors.AsType[*directory.Error](p.apply(step)); refused {
		addNote(row, "skipped %s: %s", description, refusal.Detail)
	}
}

// setReferenceID sets the reference ID of a user or team. It returns an error if a different one is already set.
func (p *Part) setReferenceID(kind directory.ReferenceKind, id, value string) error {
	switch current := p.currentOrg().ReferenceID(kind, id); {
	case value == "" || current == value:
		return nil
	case current != "":
		return conflictErrorf("a %s with this name already exists with a different reference ID (%q)", kind, current)
	}
	return p.apply(&command.PutReferences{
		References: []directory.Reference{{Kind: kind, ID: id, Value: value}}, OnlyFirst: true,
	})
}

// setSCIMID records the identity provider's ID for a user or group. It returns an error if a different ID is already
// set.
func (p *Part) setSCIMID(id directory.ResourceID, scimID string, row *api.ImportOutcome) error {
	current := p.currentOrg().SCIMID(id)
	switch {
	case current == scimID && row.Outcome != api.ImportCreated: // A new user's own ID can be the SCIM ID.
		return nil
	case current != string(id):
		return conflictErrorf("the user or group already exists with a different SCIM ID (%q)", current)
	case p.provisioning:
		return provisioningStartedError(p.currentOrg())
	}
	p.warnIfProvisionedBefore(row)
	if current == scimID {
		return nil
	}
	return p.apply(&command.PutSCIMID{ID: id, SCIMID: scimID})
}

func provisioningStartedError(o *state.Organization) error {
	if _, ok := o.GoogleSync(); ok {
		return conflictErrorf("this organization syncs with Google Workspace, which would never remove a user or group that is imported with a SCIM ID")
	}
	return conflictErrorf("this user or group may have been deleted by the identity provider, which has already started provisioning. To import the record anyway, revoke every SCIM token and delete every OAuth client (if there is none, create and revoke a token), run the import, and then create a new one")
}

func conflictErrorf(format string, args ...any) error {
	return directory.Errorf(directory.KindConflict, "", format, args...)
}

func addNote(row *api.ImportOutcome, format string, args ...any) {
	row.Notes = append(row.Notes, fmt.Sprintf(format, args...))
}

func noteIgnoredAttributes(row *api.ImportOutcome, attributes []string) {
	if len(attributes) > 0 {
		addNote(row, "skipped attributes that are not in the organization's schemas: %s", strings.Join(attributes, ", "))
	}
}

// parseUser parses a SCIM resource, and trims its names as SCIM does.
func (p *Part) parseUser(resource []byte) (fields command.UserFields, ignored []string, err error) {
	fields, ignored, err = p.Resources.ParseImportedUser(p.currentOrg(), resource)
	if p.Draft.fork.Level() >= levels.V0_44 {
		fields = fields.Trimmed()
	}
	return fields, ignored, err
}
