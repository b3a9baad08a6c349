package state

import (
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/record"
)

var (
	// Imports are the users and groups that came from another service. A user's record stays for as long as the user may be restored.
	Imports = declareTable(table[*directory.Imported]{
		frame: frameImported, fields: record.Imported,
		order:        lessImported,
		indexes:      []*index[*directory.Imported]{importsByID, importsBySCIMID},
		organization: func(i *directory.Imported) directory.OrganizationID { return i.Organization },
		onErase: func(t *table[*directory.Imported], e *erasure) {
			t.Delete(e.organization, &directory.Imported{ID: e.user.ID})
		},
	})
	importsByID     = &index[*directory.Imported]{regionWide: true, less: lessImported}
	importsBySCIMID = &index[*directory.Imported]{
		filter: func(i *directory.Imported) bool { return i.SCIMID != "" },
		less: func(a, b *directory.Imported) bool {
			return a.SCIMID < b.SCIMID || a.SCIMID == b.SCIMID && !a.Group && b.Group
		},
	}

	// SCIMPaths has one record for an organization, or none.
	SCIMPaths = declareTable(table[*directory.SCIMPath]{
		frame: frameSCIMPath, fields: record.SCIMPath,
		order: func(_, _ *directory.SCIMPath) bool { return false },

		nothingToErase: "It has a setting of the organization.",
	})
)

func lessImported(a, b *directory.Imported) bool { return a.ID < b.ID }

// ImportedAnywhere reports whether a user or group of any organization came with this id.
func (t *tables) ImportedAnywhere(id directory.ResourceID) bool {
	_, ok := Imports.byIndex(t, importsByID).Get(&directory.Imported{ID: id})
	return ok
}

// ImportedInto returns the organization into which a user or group was imported with this id.
func (v *View) ImportedInto(id directory.ResourceID) (*Organization, bool) {
	imported, ok := Imports.byIndex(v, importsByID).Get(&directory.Imported{ID: id})
	if !ok {
		return nil, false
	}
	return v.Organization(imported.Organization)
}

// AllImported iterates over the records of the organization's imported users and groups.
func (o *Organization) AllImported() iter.Seq[*directory.Imported] { return Imports.all(o) }

// Imported finds what is kept of a user or group that came from another service.
func (o *Organization) Imported(id directory.ResourceID) (*directory.Imported, bool) {
	if Imports.Count(o) == 0 {
		return nil, false
	}
	return Imports.get(o, &directory.Imported{ID: id})
}

// SCIMID returns the id by which the identity provider knows a user or group.
func (o *Organization) SCIMID(id directory.ResourceID) string {
	if Imports.byIndex(o, importsBySCIMID).Len() > 0 {
		if imported, ok := o.Imported(id); ok && imported.SCIMID != "" {
			return imported.SCIMID
		}
	}
	return string(id)
}

// BySCIMID finds the user, or the group, that had an id at the service before. The user may be a deleted one.
func (o *Organization) BySCIMID(group bool, scimID string) (directory.ResourceID, bool) {
	if ids := Imports.byIndex(o, importsBySCIMID); ids.Len() > 0 {
		if imported, ok := ids.Get(&directory.Imported{Group: group, SCIMID: scimID}); ok {
			return imported.ID, true
		}
	}
	return "", false
}

// SCIMPath returns the base path of the service before; empty: there is none.
func (o *Organization) SCIMPath() string {
	if stored, ok := SCIMPaths.first(o); ok {
		return stored.Path
	}
	return ""
}

// UserAwaitingSCIM finds the imported person whom the identity provider means by a folded user name or primary address. The provider is trusted only for the
// organization's own domains: it does not get the account of a guest.
func (o *Organization) UserAwaitingSCIM(name string, addresses []string) (*directory.User, bool) {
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
		if imported, ok := o.Imported(user.ID); ok && imported.AwaitsProvisioning && isOwnDomain {
			return user, true
		}
	}
	return nil, false
}

// deleteImport drops what is kept of a group that is gone for good.
func (o *Organization) deleteImport(id directory.ResourceID) {
	if imported, ok := o.Imported(id); ok {
		Imports.Delete(o, imported)
	}
}

func (c *checker) checkImports(o *Organization) {
	for imported := range Imports.all(o) {
		c.assert(o.IDInUse(imported.ID), "%s was imported and is not there", imported.ID)
	}
}
