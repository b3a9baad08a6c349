package state

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/record"
)

var tombstones = declare(table[*directory.Tombstone]{
	frame: frameTombstone, fields: record.Tombstone,
	order: func(a, b *directory.Tombstone) bool { return a.Organization < b.Organization },
	end:   func(t *directory.Tombstone) directory.Time { return t.Deleted + directory.ErasedLife },
})

// Tombstone finds what is known of a deleted organization.
func (t *tables) Tombstone(id directory.OrganizationID) (*directory.Tombstone, bool) {
	return tombstones.get(t, &directory.Tombstone{Organization: id})
}

// PutTombstone notes who and what has access to an organization that is about to be deleted.
func (s *State) PutTombstone(o *Organization) {
	t := &directory.Tombstone{Organization: o.record.ID, Deleted: s.at}
	if move := s.Move(o.record.ID); move.State == directory.MoveArrived {
		t.Arrived = move.Modified
	}
	for user := range o.AllUsers() {
		if user.Active {
			t.Active = append(t.Active, user.Number)
		} else {
			t.Inactive = append(t.Inactive, user.Number)
		}
	}
	slices.Sort(t.Active)
	slices.Sort(t.Inactive)
	for token := range o.Tokens() {
		t.Credentials = append(t.Credentials, token.Hash)
	}
	for client := range o.SCIMClients() {
		t.Credentials = append(t.Credentials, client.SecretHash)
	}
	for key := range s.KeysOf(o.record.ID) {
		t.Credentials = append(t.Credentials, key.Hash)
	}
	for held := range o.AllCredentials() {
		t.Credentials = append(t.Credentials, signInHashes(held)...)
	}
	tombstones.Put(s, t)
}

// KeepCredentials takes from an earlier state of a deleted organization the credentials that it did not have in the end.
func (s *State) KeepCredentials(o *Organization, t *directory.Tombstone) {
	valid := make(map[directory.Hash]bool, len(t.Credentials))
	for _, hash := range t.Credentials {
		valid[hash] = true
	}
	for _, token := range slices.Collect(o.Tokens()) {
		if !valid[token.Hash] {
			Tokens.Delete(o, token)
		}
	}
	for _, client := range slices.Collect(o.SCIMClients()) {
		if !valid[client.SecretHash] {
			s.DeleteSCIMClient(o, client)
		}
	}
	for _, key := range slices.Collect(s.KeysOf(o.record.ID)) {
		if !valid[key.Hash] {
			Keys.Delete(s, key)
		}
	}
	for _, held := range slices.Collect(o.AllCredentials()) {
		next := *held
		next.Passkeys = slices.DeleteFunc(slices.Clone(held.Passkeys), func(p directory.Passkey) bool { return !valid[passkeyHash(p.ID)] })
		next.Recovery = slices.DeleteFunc(slices.Clone(held.Recovery), func(code directory.Hash) bool { return !valid[code] })
		next.Links = nil
		s.PutCredentials(o, &next)
	}
}
