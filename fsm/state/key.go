package state

import (
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/tree"
	"domicile/fsm/wire"
)

// Keys of the region itself come first.
var Keys = declareTable(table[*directory.Key]{
	frame: frameKey, fields: record.Key,
	order: func(a, b *directory.Key) bool {
		return a.Organization < b.Organization || a.Organization == b.Organization && a.ID < b.ID
	},
	hashes:       func(k *directory.Key) []directory.Hash { return []directory.Hash{k.Hash} },
	organization: func(k *directory.Key) directory.OrganizationID { return k.Organization },

	nothingToErase: "It names people by id.",
})

// KeyByHash finds a key of any organization and kind. The caller checks what it is good for and whether it has expired.
func (t *tables) KeyByHash(hash directory.Hash) (*directory.Key, bool) {
	return Keys.getByHash(t, hash)
}

// Key finds a key of an organization by its id, or one of the region itself.
func (t *tables) Key(organization directory.OrganizationID, id directory.KeyID) (*directory.Key, bool) {
	return Keys.get(t, &directory.Key{Organization: organization, ID: id})
}

// KeysOf iterates over the keys of an organization by id, or over those of the region itself.
func (t *tables) KeysOf(organization directory.OrganizationID) iter.Seq[*directory.Key] {
	return tree.While(Keys.from(t, &directory.Key{Organization: organization}),
		func(k *directory.Key) bool { return k.Organization == organization })
}

// AllKeys iterates over the keys of the region and of all organizations.
func (t *tables) AllKeys() iter.Seq[*directory.Key] { return Keys.all(t) }

// KeyOfActor finds the key that an actor is: one of the organization, or of the region.
func (t *tables) KeyOfActor(organization directory.OrganizationID, actor string) (*directory.Key, bool) {
	id, ok := strings.CutPrefix(actor, directory.ActorKeyPrefix)
	if !ok {
		return nil, false
	}
	if key, ok := t.Key(organization, directory.KeyID(id)); ok {
		return key, true
	}
	return t.Key("", directory.KeyID(id))
}

// CreatorsOf returns the actors that a key descends from, as in directory.KeyFields.Creators; the list is never empty. A key from below
// level 10 knows only its own creator, so its list starts at the first key that no longer exists.
func (t *tables) CreatorsOf(key *directory.Key) []string {
	var chain []string
	for len(key.Creators) == 0 {
		creator, exists := t.KeyOfActor(key.Organization, key.Actor)
		cycle := slices.Contains(chain, key.Actor)
		if chain = slices.Insert(chain, 0, key.Actor); !exists || cycle {
			return chain
		}
		key = creator
	}
	return slices.Concat(key.Creators, chain)
}

// KeyToRestore returns the fields with which a key of this view is created again in a ledger of the given level. They name its creators,
// so that whoever restores it does not take their place.
func (t *tables) KeyToRestore(key *directory.Key, level uint64) directory.KeyFields {
	fields := key.KeyFields
	if level >= wire.TenthLevel {
		fields.Creators = t.CreatorsOf(key)
	}
	return fields
}
