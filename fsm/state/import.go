package state

import (
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/record"
)

var (
	// Imports holds the users and groups that were imported from another service, the users whose SCIM ID has changed, and those
	// whom an owner has taken back from the identity provider. A deleted user's record is kept for as long as the user can be restored.
	Imports = declareTable(table[*directory.ImportRecord]{
		frame: frameImported, fields: record.Imported,
		order:        lessImportRecord,
		indexes:      []*index[*directory.ImportRecord]{importsByID, importsBySCIMID},
		organization: func(i *directory.ImportRecord) directory.OrganizationID { return i.Organization },
		onErase: func(t *table[*directory.ImportRecord], e *erasure) {
			t.Delete(e.organization, &directory.ImportRecord{ID: e.user.ID})
		},
		lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
	})
	importsByID = &index[*directory.ImportRecord]{
		regionWide: true, filter: func(i *directory.ImportRecord) bool { return !i.NeverImported }, less: lessImportRecord,
	}
	importsBySCIMID = &index[*directory.ImportRecord]{
		filter: func(i *directory.ImportRecord) bool { return i.SCIMID != "" },
		less: func(a, b *directory.ImportRecord) bool {
			return a.SCIMID < b.SCIMID || a.SCIMID == b.SCIMID && !a.Group && b.Group
		},
	}

	// SCIMPaths holds at most one record per organization.
	SCIMPaths = declareTable(table[*directory.SCIMPath]{
		frame: frameSCIMPath, fields: record.SCIMPath,
		order: func(_, _ *directory.SCIMPath) bool { return false },

		nothingToErase: "The table contains only an organization setting.",
		lifeCycle:      lifeCycle{moved, notCopied, restored, deleted},
	})
)

func lessImportRecord(a, b *directory.ImportRecord) bool { return a.ID < b.ID }

// IsImportedInAnyOrganization reports whether a user or group with this ID was imported into any organization.
func (t *tables) IsImportedInAnyOrganization(id directory.ResourceID) bool {
	_, ok := Imports.indexTree(t, importsByID).Get(&directory.ImportRecord{ID: id})
	return ok
}

// OrganizationByImportedID returns the organization that imported the user or group with this ID.
func (v *View) OrganizationByImportedID(id directory.ResourceID) (*Organization, bool) {
	imported, ok := Imports.indexTree(v, importsByID).Get(&directory.ImportRecord{ID: id})
	if !ok {
		return nil, false
	}
	return v.Organization(imported.Organization)
}

// ImportRecords iterates over the records of the organization's imported users and groups.
func (o *Organization) ImportRecords() iter.Seq[*directory.ImportRecord] { return Imports.all(o) }

// ImportRecord returns the import record of a user or group.
func (o *Organization) ImportRecord(id directory.ResourceID) (*directory.ImportRecord, bool) {
	if Imports.Count(o) == 0 {
		return nil, false
	}
	return Imports.get(o, &directory.ImportRecord{ID: id})
}

// IsImported reports whether an import created a user or group.
func (o *Organization) IsImported(id directory.ResourceID) bool {
	imported, ok := o.ImportRecord(id)
	return ok && !imported.NeverImported
}

// ReissueSCIMID gives a user who returns the only ID by which the identity provider knows them from now on.
func (o *Organization) ReissueSCIMID(user directory.ResourceID, scimID string) {
	next := o.copyOrNewImportRecord(user)
	next.SCIMID, next.Returned = strings.Clone(scimID), true
	Imports.Put(o, next)
}

// NoteTakenBack records that an owner has taken a user back from the identity provider; see hasAcceptedInvitation.
func (o *Organization) NoteTakenBack(user directory.ResourceID) {
	Imports.Put(o, o.copyOrNewImportRecord(user))
}

func (o *Organization) copyOrNewImportRecord(user directory.ResourceID) *directory.ImportRecord {
	if imported, ok := o.ImportRecord(user); ok {
		return new(*imported)
	}
	return &directory.ImportRecord{Organization: o.record.ID, ID: directory.ResourceID(strings.Clone(string(user))), NeverImported: true}
}

// HasReturned reports whether ReissueSCIMID was called for a user.
func (o *Organization) HasReturned(id directory.ResourceID) bool {
	imported, ok := o.ImportRecord(id)
	return ok && imported.Returned
}

// SCIMID returns the ID by which the identity provider knows a user or group.
func (o *Organization) SCIMID(id directory.ResourceID) string {
	if Imports.indexTree(o, importsBySCIMID).Len() > 0 {
		if imported, ok := o.ImportRecord(id); ok && imported.SCIMID != "" {
			return imported.SCIMID
		}
	}
	return string(id)
}

// ResolveSCIMID returns the ID of the user or group that had the given SCIM ID before it was imported. The user may have
// been deleted.
func (o *Organization) ResolveSCIMID(group bool, scimID string) (directory.ResourceID, bool) {
	if ids := Imports.indexTree(o, importsBySCIMID); ids.Len() > 0 {
		if imported, ok := ids.Get(&directory.ImportRecord{Group: group, SCIMID: scimID}); ok {
			return imported.ID, true
		}
	}
	return "", false
}

// SCIMPath returns the SCIM base path of the service that the organization migrated from, or "" if there is none.
func (o *Organization) SCIMPath() string {
	if stored, ok := SCIMPaths.first(o); ok {
		return stored.Path
	}
	return ""
}

// FindUserAwaitingSCIM returns an imported user whom the identity provider has not yet taken over through SCIM. It matches
// by case-folded user name or primary email address. It skips users whose email address is outside the organization's
// domains, because the identity provider is trusted only for those domains.
func (o *Organization) FindUserAwaitingSCIM(name string, addresses []string) (*directory.User, bool) {
	if Imports.Count(o) == 0 {
		return nil, false
	}
	var users []*directory.User
	if user, ok := o.UserByName(name); ok {
		users = append(users, user)
	}
	users = slices.AppendSeq(users, o.UsersByEmail(name))
	if len(addresses) > 0 {
		users = slices.AppendSeq(users, o.UsersByEmail(addresses[0]))
	}
	for _, user := range users {
		isOwnDomain := user.Email() == "" || slices.Contains(o.record.Domains, directory.EmailDomain(user.Email()))
		if imported, ok := o.ImportRecord(user.ID); ok && imported.AwaitsProvisioning && isOwnDomain {
			return user, true
		}
	}
	return nil, false
}

// deleteImportRecord removes the import record of a deleted group.
func (o *Organization) deleteImportRecord(id directory.ResourceID) {
	if imported, ok := o.ImportRecord(id); ok {
		Imports.Delete(o, imported)
	}
}

func (c *checker) checkImports(o *Organization) {
	for imported := range Imports.all(o) {
		c.assert(o.IsIDInUse(imported.ID), "imported user or group %s does not exist", imported.ID)
	}
}
