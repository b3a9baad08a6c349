package state

import (
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

// Keys holds the API keys, setup links and one-time console links of the region and of all organizations. Region-level
// keys sort first.
var Keys = declareTable(table[*directory.Key]{
	frame: frameKey, fields: record.Key,
	order: func(a, b *directory.Key) bool {
		return a.Organization < b.Organization || a.Organization == b.Organization && a.ID < b.ID
	},
	hashes:       func(k *directory.Key) []directory.Hash { return []directory.Hash{k.Hash} },
	organization: func(k *directory.Key) directory.OrganizationID { return k.Organization },

	nothingToErase: "The table refers to users only by ID.",
	lifeCycle:      lifeCycle{movedWithinRegion, notCopied, restored, deleted},
})

// KeyByHash returns the key with the given hash, regardless of its organization and kind. The caller must check the
// key's permissions and expiry.
func (t *tables) KeyByHash(hash directory.Hash) (*directory.Key, bool) {
	return Keys.getByHash(t, hash)
}

// Key returns the organization's key with the given ID. An empty organization ID selects a region-level key.
func (t *tables) Key(organization directory.OrganizationID, id directory.KeyID) (*directory.Key, bool) {
	return Keys.get(t, &directory.Key{Organization: organization, ID: id})
}

// KeysOf iterates over an organization's keys in ID order. An empty organization ID selects the region-level keys.
func (t *tables) KeysOf(organization directory.OrganizationID) iter.Seq[*directory.Key] {
	return tree.TakeWhile(Keys.from(t, &directory.Key{Organization: organization}),
		func(k *directory.Key) bool { return k.Organization == organization })
}

// AllKeys iterates over the keys of the region and of all organizations.
func (t *tables) AllKeys() iter.Seq[*directory.Key] { return Keys.all(t) }

// KeyByActor returns the key identified by an actor string. It looks for the key in the organization first, and then in
// the region.
func (t *tables) KeyByActor(organization directory.OrganizationID, actor string) (*directory.Key, bool) {
	id, ok := strings.CutPrefix(actor, directory.ActorKeyPrefix)
	if !ok {
		return nil, false
	}
	if key, ok := t.Key(organization, directory.KeyID(id)); ok {
		return key, true
	}
	return t.Key("", directory.KeyID(id))
}

// CreatorsOf returns the chain of actors that created a key, in the format of directory.KeyFields.Creators. The list is
// never empty. Keys created before v0.19 record only their direct creator, so CreatorsOf rebuilds their chain one
// creator at a time. It stops early if a key in the chain has been deleted.
func (t *tables) CreatorsOf(key *directory.Key) []string {
	var chain []string
	for len(key.Creators) == 0 {
		creator, exists := t.KeyByActor(key.Organization, key.Actor)
		cycle := slices.Contains(chain, key.Actor)
		if chain = slices.Insert(chain, 0, key.Actor); !exists || cycle {
			return chain
		}
		key = creator
	}
	return slices.Concat(key.Creators, chain)
}

// KeyFieldsForRestore returns the fields needed to recreate a key of this view. They preserve the key's original creators, so that
// restoring a key does not make the caller its creator.
func (t *tables) KeyFieldsForRestore(key *directory.Key) directory.KeyFields {
	fields := key.KeyFields
	fields.Creators = t.CreatorsOf(key)
	return fields
}
