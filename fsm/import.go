package fsm

import (
	"strconv"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// importSteps holds the handlers for the command kinds that an import may contain.
var importSteps = map[command.Kind]applyFunc{
	command.KindCreateOrganization: typedHandler(createOrganization),
	command.KindUpdateOrganization: orgHandler(updateOrganization),
	command.KindPutConnection:      orgHandler(putConnection),
	command.KindCreateToken:        orgHandler(createToken),
	command.KindCreateUser:         orgHandler(createUser),
	command.KindReplaceUser:        orgHandler(replaceUser),
	command.KindCreateGroup:        orgHandler(createGroup),
	command.KindUpdateGroup:        orgHandler(updateGroup),
	command.KindPutTeam:            orgHandler(putTeam),
	command.KindChangeGrants:       orgHandler(changeGrants),
	command.KindPutReferences:      orgHandler(putReferenceIDs),
	command.KindPutSCIMID:          orgHandler(putSCIMID),
	command.KindPutSCIMPath:        orgHandler(putSCIMPath),
	command.KindPutLegacy:          orgHandler(putLegacy),
	command.KindPutLink:            orgHandler(putAccountLink),
	command.KindAddSignInGroups:    orgHandler(addSignInGroups),
}

func runImport(tx *txn, cmd *command.Import) (command.Result, *directory.Error) {
	if len(cmd.Steps) > command.MaxImportSteps {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "",
			"an import command can have at most %d steps", command.MaxImportSteps)
	}
	tx.importing = true
	var total command.Result
	for _, step := range cmd.Steps {
		result, refusal := tx.applyImportStep(step)
		if refusal != nil && total.Version == 0 {
			return command.Result{}, refusal
		}
		if refusal != nil {
			break
		}
		total.Version = total.Version + 1
		total.Changed = total.Changed || result.Changed
	}
	if total.Version > 1 || tx.auditRow == nil {
		tx.audit("organization.imported", "", strconv.FormatUint(total.Version, 10)+" changes")
	}
	total.Created, total.Modified = tx.now, tx.now
	return total, nil
}

func (tx *txn) applyImportStep(step command.Payload) (command.Result, *directory.Error) {
	if step == nil || importSteps[step.Kind()] == nil {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "", "this command is not allowed in an import")
	}
	return importSteps[step.Kind()](tx, step)
}

// checkImportConflicts rejects a new user who would duplicate an imported user. This can happen in two ways. An import
// may use an ID that another organization has already imported. Or the identity provider may create a user who matches
// an imported user that it does not manage yet. In that case, the SCIM service lets the identity provider take over the
// imported user instead.
func (tx *txn) checkImportConflicts(o *state.Organization, c *command.CreateUser) *directory.Error {
	if tx.importing && tx.state.IsImportedInAnyOrganization(c.ID) {
		return directory.Errorf(directory.KindConflict, "id", "ID %s is already used by another user or group", c.ID)
	}
	if c.Source != directory.SourceSCIM {
		return nil
	}
	if user, awaited := o.FindUserAwaitingSCIM(c.UserNameKey, c.Emails); awaited {
		return directory.Errorf(directory.KindConflict, "userName",
			"an imported user (%s) already has this user name or email address", user.ID)
	}
	return nil
}

// recordImportedUser records that a new user was created by an import.
func (tx *txn) recordImportedUser(o *state.Organization, user *directory.User) {
	imported := &directory.ImportRecord{
		Organization:       tx.organizationID,
		ID:                 directory.ResourceID(strings.Clone(string(user.ID))),
		AwaitsProvisioning: user.Source != directory.SourceSCIM,
	}
	if user.EmailUnverified {
		imported.UnverifiedEmail = strings.Clone(user.Email())
	}
	state.Imports.Put(o, imported)
}

// preventProviderTakeover is called when an imported user is converted to manual management. It prevents the identity
// provider from claiming that user later.
func preventProviderTakeover(o *state.Organization, id directory.ResourceID) {
	if imported, ok := o.ImportRecord(id); ok && imported.AwaitsProvisioning {
		next := *imported
		next.AwaitsProvisioning = false
		state.Imports.Put(o, &next)
	}
}

func putSCIMID(tx *txn, o *state.Organization, p *command.PutSCIMID) (command.Result, *directory.Error) {
	if refusal := asRefusal(directory.ValidateSCIMID(p.SCIMID)); refusal != nil {
		return command.Result{}, refusal
	}
	if _, ok := o.NumberOf(p.ID); !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "user or group %q not found", p.ID)
	}
	_, isGroup := o.Group(p.ID)
	if holder, taken := o.ResolveSCIMID(isGroup, p.SCIMID); taken && holder != p.ID ||
		o.IsIDInUse(directory.ResourceID(p.SCIMID)) && p.SCIMID != string(p.ID) {
		return command.Result{}, directory.Errorf(directory.KindConflict, "scim_id",
			"SCIM ID %q is already used by another user or group", p.SCIMID)
	}
	if !o.IsImported(p.ID) && tx.state.IsImportedInAnyOrganization(p.ID) {
		return command.Result{}, directory.Errorf(directory.KindConflict, "id",
			"ID %s is already used by another user or group", p.ID)
	}
	state.Imports.Put(o, &directory.ImportRecord{Organization: tx.organizationID, ID: p.ID, Group: isGroup, SCIMID: p.SCIMID})
	return tx.resultForChange(tx.now), nil
}

func putSCIMPath(tx *txn, o *state.Organization, p *command.PutSCIMPath) (command.Result, *directory.Error) {
	if refusal := asRefusal(directory.ValidateSCIMPath(p.Path)); refusal != nil {
		return command.Result{}, refusal
	}
	state.SCIMPaths.Put(o, &directory.SCIMPath{Path: p.Path})
	tx.audit("organization.imported", "", "SCIM path "+p.Path)
	return tx.resultForChange(tx.now), nil
}

func putAccountLink(tx *txn, o *state.Organization, p *command.PutLink) (command.Result, *directory.Error) {
	connection, ok := o.Connection(p.Connection)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "connection %q not found", p.Connection)
	}
	if user, ok := o.User(p.User); !ok || user.Source == directory.SourceRoot {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "user %q not found", p.User)
	}
	link := directory.Link{Connection: p.Connection, Issuer: connection.Issuer, Subject: p.Subject, User: p.User, Unverified: p.Unverified}
	if tx.state.Level() >= levels.V0_41 {
		link.Evidence = directory.EvidenceImport
	}
	if refusal := checkLinkable(o, &link); refusal != nil || !tx.createLink(o, link) {
		return command.Result{}, refusal
	}
	return tx.resultForChange(tx.now), nil
}
