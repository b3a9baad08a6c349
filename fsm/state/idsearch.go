package state

import (
	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// FindIDsInOtherOrganizations returns a set that contains each of the given IDs for which IsIDInUse is true in an
// organization other than the given one.
//
// It visits each organization once, however many IDs there are. An index of all IDs in the region would be faster, but
// would cost memory for every user, and time for every write and restart.
func (v *View) FindIDsInOtherOrganizations(own directory.OrganizationID, ids []directory.ResourceID) map[directory.ResourceID]bool {
	inUse := make(map[directory.ResourceID]bool)
	found := func(id directory.ResourceID) { inUse[id] = true }
	set, wanted := tree.NewIDSet(ids), make(map[directory.ResourceID]bool, len(ids))
	for _, id := range ids {
		wanted[id] = true
	}
	for row := range v.organizations.All() {
		if row.id == own {
			continue
		}
		o := row.organization
		tree.FindIDs(&o.users, set, found)
		tree.FindIDs(&o.groups, set, found)
		switch count := DeletedUsers.Count(o); {
		case count > len(ids):
			for _, id := range ids {
				if _, ok := o.DeletedUser(id); ok {
					found(id)
				}
			}
		case count > 0:
			for deleted := range o.DeletedUsers() {
				if wanted[deleted.User.ID] {
					found(deleted.User.ID)
				}
			}
		}
	}
	return inUse
}
