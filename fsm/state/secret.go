package state

import (
	"bytes"
	"iter"
	"slices"

	"domicile/fsm/directory"
)

// Secrets lists the sealed secrets of an organization, or without one those of the region itself. They must not be changed.
func (t *tables) Secrets(owner directory.OrganizationID) (all []directory.Secret) {
	for table := range tablesIn(regionParts) {
		all = append(all, table.listSecrets(t, owner)...)
	}
	if o, ok := t.Organization(owner); ok {
		for table := range tablesIn(organizationParts) {
			all = append(all, table.listSecrets(o, owner)...)
		}
	}
	return slices.DeleteFunc(all, func(s directory.Secret) bool { return len(*s.Sealed) == 0 })
}

// SecretOwners lists the owners of secrets: the region, and each organization, also one that has left a webhook behind.
func (t *tables) SecretOwners() []directory.OrganizationID {
	all := []directory.OrganizationID{""}
	for o := range t.Organizations() {
		all = append(all, o.record.ID)
	}
	for webhook := range t.Webhooks() {
		all = append(all, webhook.Organization)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// SecretKeyIDs has for each secret the id of its key, sorted.
func (t *tables) SecretKeyIDs() (ids []string) {
	for _, owner := range t.SecretOwners() {
		for _, secret := range t.Secrets(owner) {
			ids = append(ids, secret.Sealed.KeyID())
		}
	}
	slices.Sort(ids)
	return ids
}

// Reseal exchanges sealed secrets of an owner for others that say the same, so versions stay.
func (s *State) Reseal(owner directory.OrganizationID, replacements []directory.Resealed) {
	for table := range tablesIn(regionParts) {
		table.reseal(s, owner, replacements)
	}
	if o, ok := s.Write(owner); ok {
		for table := range tablesIn(organizationParts) {
			table.reseal(o, owner, replacements)
		}
	}
}

// recordsWithSecrets iterates over an owner's records, if the table has secrets.
func (t *table[P]) recordsWithSecrets(st store, owner directory.OrganizationID) iter.Seq[P] {
	switch {
	case t.secrets == nil:
		return t.emptySet.rows.All()
	case t.organization == nil && owner == "":
		return t.all(st)
	}
	return t.ofOrganization(st, owner)
}

func (t *table[P]) listSecrets(st store, owner directory.OrganizationID) (all []directory.Secret) {
	for record := range t.recordsWithSecrets(st, owner) {
		all = append(all, t.secrets(record)...)
	}
	return all
}

func (t *table[P]) reseal(st writableStore, owner directory.OrganizationID, replacements []directory.Resealed) {
	for _, record := range slices.Collect(t.recordsWithSecrets(st, owner)) {
		next := t.clone(record)
		for _, secret := range t.secrets(next) {
			if i := slices.IndexFunc(replacements, func(r directory.Resealed) bool { return bytes.Equal(r.Old, *secret.Sealed) }); i >= 0 {
				*secret.Sealed = replacements[i].New
			}
		}
		t.Put(st, next)
	}
}
