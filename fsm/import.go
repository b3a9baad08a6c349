package fsm

import (
	"strconv"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// importSteps are the kinds that an import is made of.
var importSteps = map[command.Kind]applyFunc{
	command.KindCreateOrganization: on(createOrganization),
	command.KindUpdateOrganization: in(updateOrganization),
	command.KindPutConnection:      in(putConnection),
	command.KindCreateToken:        in(createToken),
	command.KindCreateUser:         in(createUser),
	command.KindReplaceUser:        in(replaceUser),
	command.KindCreateGroup:        in(createGroup),
	command.KindUpdateGroup:        in(updateGroup),
	command.KindPutTeam:            in(putTeam),
	command.KindChangeGrants:       in(changeGrants),
	command.KindPutReferences:      in(putReferences),
	command.KindPutSCIMID:          in(putSCIMID),
	command.KindPutSCIMPath:        in(putSCIMPath),
	command.KindPutLink:            in(putLink),
}

func runImport(tx *applying, p *command.Import) (command.Result, *directory.Error) {
	if len(p.Steps) > command.MaxImportSteps {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "", "at most %d steps at a time", command.MaxImportSteps)
	}
	tx.importing = true
	var total command.Result
	for _, step := range p.Steps {
		result, refusal := tx.importStep(step)
		if refusal != nil && total.Version == 0 {
			return command.Result{}, refusal
		}
		if refusal != nil {
			break
		}
		total.Version, total.Changed = total.Version+1, total.Changed || result.Changed
	}
	if total.Version > 1 || tx.told == nil {
		tx.tell("organization.imported", "", strconv.FormatUint(total.Version, 10)+" changes")
	}
	total.Created, total.Modified = tx.now, tx.now
	return total, nil
}

func (tx *applying) importStep(step command.Payload) (command.Result, *directory.Error) {
	if step == nil || importSteps[step.Kind()] == nil {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "", "this is no step of an import")
	}
	return importSteps[step.Kind()](tx, step)
}

// importable refuses a new user who would be somebody's second self: one who comes with an id that another organization has imported, and one
// of the identity provider's for whom an imported person waits. The service hands that person over instead.
func (tx *applying) importable(o *state.Organization, p *command.CreateUser) *directory.Error {
	if tx.importing && tx.state.ImportedAnywhere(p.ID) {
		return directory.Errorf(directory.KindConflict, "id", "id %s is taken", p.ID)
	}
	if p.Source != directory.SourceSCIM {
		return nil
	}
	if user, waits := o.Awaited(p.UserNameKey, p.Emails); waits {
		return directory.Errorf(directory.KindConflict, "userName", "user %s was imported with this name or address", user.ID)
	}
	return nil
}

// noteImported keeps that a new user came by an import.
func (tx *applying) noteImported(o *state.Organization, user *directory.User) {
	imported := &directory.Imported{
		Organization: tx.organizationID, ID: directory.ResourceID(strings.Clone(string(user.ID))), Waits: user.Source != directory.SourceSCIM,
	}
	if user.EmailUnverified {
		imported.UnverifiedEmail = strings.Clone(user.Email())
	}
	state.Imports.Put(o, imported)
}

// endWaiting keeps the identity provider from claiming an imported person again after they are converted to manual management.
func endWaiting(o *state.Organization, id directory.ResourceID) {
	if imported, ok := o.Imported(id); ok && imported.Waits {
		next := *imported
		next.Waits = false
		state.Imports.Put(o, &next)
	}
}

func putSCIMID(tx *applying, o *state.Organization, p *command.PutSCIMID) (command.Result, *directory.Error) {
	if refusal := asRefusal(directory.ValidateSCIMID(p.SCIMID)); refusal != nil {
		return command.Result{}, refusal
	}
	if _, there := o.Number(p.ID); !there {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no user or group %q", p.ID)
	}
	_, group := o.Group(p.ID)
	if holder, taken := o.BySCIMID(group, p.SCIMID); taken && holder != p.ID || o.Taken(directory.ResourceID(p.SCIMID)) && p.SCIMID != string(p.ID) {
		return command.Result{}, directory.Errorf(directory.KindConflict, "scim_id", "SCIM id %q is taken", p.SCIMID)
	}
	if _, own := o.Imported(p.ID); !own && tx.state.ImportedAnywhere(p.ID) {
		return command.Result{}, directory.Errorf(directory.KindConflict, "id", "id %s is taken", p.ID)
	}
	state.Imports.Put(o, &directory.Imported{Organization: tx.organizationID, ID: p.ID, Group: group, SCIMID: p.SCIMID})
	return tx.changed(tx.now), nil
}

func putSCIMPath(tx *applying, o *state.Organization, p *command.PutSCIMPath) (command.Result, *directory.Error) {
	if refusal := asRefusal(directory.ValidateSCIMPath(p.Path)); refusal != nil {
		return command.Result{}, refusal
	}
	state.SCIMPaths.Put(o, &directory.SCIMPath{Path: p.Path})
	tx.tell("organization.imported", "", "SCIM path "+p.Path)
	return tx.changed(tx.now), nil
}

func putLink(tx *applying, o *state.Organization, p *command.PutLink) (command.Result, *directory.Error) {
	connection, ok := o.Connection(p.Connection)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no connection %q", p.Connection)
	}
	if user, ok := o.User(p.User); !ok || user.Source == directory.SourceRoot {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no user %q", p.User)
	}
	linked, refusal := tie(tx, o, &directory.Link{Connection: p.Connection, Issuer: connection.Issuer, Subject: p.Subject, User: p.User, Unverified: p.Unverified})
	if !linked {
		return command.Result{}, refusal
	}
	return tx.changed(tx.now), nil
}
