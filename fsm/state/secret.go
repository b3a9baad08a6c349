package state

import (
	"bytes"
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

var (
	regionTablesWithSecrets       = tablesWithSecrets(regionParts)
	organizationTablesWithSecrets = tablesWithSecrets(organizationParts)
)

func tablesWithSecrets(parts []snapshotPart) []anyTable {
	return slices.DeleteFunc(slices.Collect(tablesIn(parts)), func(t anyTable) bool { return !t.hasSecrets() })
}

func (t *tablePart[P]) hasSecrets() bool { return t.secrets != nil }

// Secrets returns the sealed secrets of the given organization. An empty ID selects the region's own secrets. The
// caller must not modify the result.
func (t *tables) Secrets(owner directory.OrganizationID) (all []directory.Secret) {
	for _, table := range regionTablesWithSecrets {
		all = append(all, table.listSecrets(t, owner)...)
	}
	if o, ok := t.Organization(owner); ok {
		for _, table := range organizationTablesWithSecrets {
			all = append(all, table.listSecrets(o, owner)...)
		}
	}
	return slices.DeleteFunc(all, func(s directory.Secret) bool { return len(*s.Sealed) == 0 })
}

// SecretOwners returns the organization IDs under which secrets can be stored. The result includes every organization
// in this cluster, every moved organization that still has a webhook here, and "" for the region itself.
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

// SecretKeyIDs returns the encryption key ID of every secret. The list is sorted and may contain duplicates.
func (t *tables) SecretKeyIDs() (ids []string) {
	for _, table := range regionTablesWithSecrets {
		ids = table.appendSecretKeyIDs(ids, t)
	}
	for o := range t.Organizations() {
		for _, table := range organizationTablesWithSecrets {
			ids = table.appendSecretKeyIDs(ids, o)
		}
	}
	slices.Sort(ids)
	return ids
}

func (t *tablePart[P]) appendSecretKeyIDs(ids []string, st store) []string {
	if t.Count(st) == 0 {
		return ids
	}
	for record := range t.all(st) {
		for _, secret := range t.secrets(record) {
			if len(*secret.Sealed) > 0 {
				ids = append(ids, secret.Sealed.KeyID())
			}
		}
	}
	return ids
}

// Reseal replaces sealed secrets with re-encrypted ones, either for an organization or for the region. The plaintexts
// are the same, so record versions do not change.
func (s *State) Reseal(owner directory.OrganizationID, replacements []directory.ResealedSecret) {
	for _, table := range regionTablesWithSecrets {
		table.reseal(s, owner, replacements)
	}
	if o, ok := s.WritableOrganization(owner); ok {
		for _, table := range organizationTablesWithSecrets {
			table.reseal(o, owner, replacements)
		}
	}
}

// recordsWithSecrets iterates over the records of an organization or of the region.
func (t *table[P]) recordsWithSecrets[_ tree.OnDemand](st store, owner directory.OrganizationID) iter.Seq[P] {
	if t.organization == nil && owner == "" {
		return t.all(st)
	}
	return t.organizationRecords(st, owner)
}

func (t *tablePart[P]) listSecrets(st store, owner directory.OrganizationID) (all []directory.Secret) {
	for record := range t.recordsWithSecrets(st, owner) {
		all = append(all, t.secrets(record)...)
	}
	return all
}

func (t *tablePart[P]) reseal(st writableStore, owner directory.OrganizationID, replacements []directory.ResealedSecret) {
	for _, record := range slices.Collect(t.recordsWithSecrets(st, owner)) {
		next := t.clone(record)
		for _, secret := range t.secrets(next) {
			if i := slices.IndexFunc(replacements, func(r directory.ResealedSecret) bool {
				return bytes.Equal(r.Old, *secret.Sealed)
			}); i >= 0 {
				*secret.Sealed = replacements[i].New
			}
		}
		t.Put(st, next)
	}
}
