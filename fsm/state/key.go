package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

// Keys of the region itself come first.
var Keys = declare(table[*directory.Key]{
	frame: frameKey, fields: record.Key,
	order: func(a, b *directory.Key) bool {
		return a.Organization < b.Organization || a.Organization == b.Organization && a.ID < b.ID
	},
	hashes:       func(k *directory.Key) []directory.Hash { return []directory.Hash{k.Hash} },
	organization: func(k *directory.Key) directory.OrganizationID { return k.Organization },

	impersonal: "It names people by id.",
})

// KeyByHash finds a key of any organization and kind. The caller checks what it is good for and whether it has expired.
func (t *tables) KeyByHash(hash directory.Hash) (*directory.Key, bool) { return Keys.find(t, hash) }

// Key finds a key of an organization by its id, or one of the region itself.
func (t *tables) Key(organization directory.OrganizationID, id directory.KeyID) (*directory.Key, bool) {
	return Keys.get(t, &directory.Key{Organization: organization, ID: id})
}

// KeysOf iterates over the keys of an organization by id, or over those of the region itself.
func (t *tables) KeysOf(organization directory.OrganizationID) iter.Seq[*directory.Key] {
	return tree.While(Keys.from(t, &directory.Key{Organization: organization}),
		func(k *directory.Key) bool { return k.Organization == organization })
}
