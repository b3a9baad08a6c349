package state

import (
	"crypto/sha256"
	"slices"
	"strconv"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

var tombstones = declare(table[*directory.Tombstone]{
	frame: frameTombstone, fields: record.Tombstone,
	order: func(a, b *directory.Tombstone) bool { return a.Organization < b.Organization },
	end: func(t *directory.Tombstone) directory.Time {
		return max(t.Arrived, t.Discarded, t.Deleted) + directory.ErasedLife
	},

	impersonal: "It has numbers and hashes.",
})

// Tombstone returns a copy of an organization's tombstone; its times are 0 for what did not happen.
func (t *tables) Tombstone(id directory.OrganizationID) *directory.Tombstone {
	blank := &directory.Tombstone{Organization: id}
	if kept, ok := tombstones.get(t, blank); ok {
		return new(*kept)
	}
	return blank
}

// NoteArrival marks backups of an organization from before now as outdated.
func (s *State) NoteArrival(id directory.OrganizationID) {
	tombstones.Put(s, &directory.Tombstone{Organization: id, Arrived: s.at})
}

// NoteDiscard marks final archives of an organization from before now as outdated.
func (s *State) NoteDiscard(id directory.OrganizationID) {
	t := s.Tombstone(id)
	t.Discarded = s.at
	tombstones.Put(s, t)
}

// hashOf stands for an address or a link in a tombstone.
func (o *Organization) hashOf(texts ...string) directory.Hash {
	return sha256.Sum256([]byte(strings.Join(append(texts, string(o.record.ID)), "\x00")))
}

func (o *Organization) linkHash(l *directory.Link) directory.Hash {
	return o.hashOf(string(l.Connection), l.Issuer, l.Subject, string(l.User))
}

// ConnectionFingerprint is a hash of what was chosen about a connection, including its secrets.
func (o *Organization) ConnectionFingerprint(c *directory.Connection) directory.Hash {
	var w wire.Writer
	record.Connection(wire.Into(&w), &directory.Connection{
		ID: c.ID, Issuer: c.Issuer, ClientID: c.ClientID, ClientSecret: c.ClientSecret, PreviousSecret: c.PreviousSecret,
		ConnectionSettings: c.ConnectionSettings, Domains: c.Domains, Enabled: c.Enabled,
	})
	return o.hashOf("connection", string(w.Bytes()))
}

// WebhookFingerprint identifies the version of a webhook.
func (o *Organization) WebhookFingerprint(w *directory.Webhook) directory.Hash {
	return o.hashOf("webhook", string(w.ID), strconv.FormatUint(w.Version, 10))
}

// DomainFingerprint is a hash of one of the organization's domains.
func (o *Organization) DomainFingerprint(name string) directory.Hash { return o.hashOf("domain", name) }

// UserFingerprint is a hash of a user's addresses, and of who manages the user.
func (o *Organization) UserFingerprint(u *directory.User) directory.Hash {
	return o.hashOf(append([]string{"user", string(u.ID), strconv.Itoa(int(u.Source)), u.UserNameKey}, u.Emails...)...)
}

// addDetails notes what a restore without a copy needs to tell which parts of a backup are outdated.
func (s *State) addDetails(t *directory.Tombstone, o *Organization) {
	org := o.record
	t.Original = !o.IsTestCopy()
	t.Detailed, t.Safeguards = true, directory.Safeguards{
		SignIn: org.SignIn, Phone: org.Phone, SCIM: org.SCIM, SCIMPaused: org.SCIMPaused, SingleToken: org.SingleToken,
	}
	for _, name := range org.Withheld { // The names share the memory of a command that has addresses.
		t.Withheld = append(t.Withheld, strings.Clone(name))
	}
	for _, domain := range org.Domains {
		t.Credentials = append(t.Credentials, o.DomainFingerprint(domain))
	}
	for connection := range o.Connections() {
		t.Credentials = append(t.Credentials, o.ConnectionFingerprint(connection))
	}
	for webhook := range s.WebhooksOf(org.ID) {
		t.Credentials = append(t.Credentials, o.WebhookFingerprint(webhook))
	}
	for user := range o.AllUsers() {
		if user.Source == directory.SourceInvited || user.Source == directory.SourceJIT {
			t.Credentials = append(t.Credentials, o.UserFingerprint(user))
		}
	}
}

// PutTombstone notes who and what has access to an organization that is about to be deleted, and the name of its copy, if it has one.
func (s *State) PutTombstone(o *Organization, copyName string, frozen uint64) {
	t := &directory.Tombstone{
		Organization: o.record.ID, Arrived: s.Tombstone(o.record.ID).Arrived, Deleted: s.at, Suspended: o.record.Suspended, Next: o.next,
		Credentials: []directory.Hash{o.hashOf("root", o.record.RootEmail)}, Copy: copyName, Frozen: frozen,
	}
	for _, address := range o.record.BreakGlass {
		t.Credentials = append(t.Credentials, o.hashOf(address))
	}
	for link := range o.Links() {
		t.Credentials = append(t.Credentials, o.linkHash(link))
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
	if s.level >= wire.TenthLevel {
		s.addDetails(t, o)
	}
	tombstones.Put(s, t)
}

// KeepCredentials takes from an earlier state of a deleted organization the ways in that it did not have in the end.
func (s *State) KeepCredentials(o *Organization, t *directory.Tombstone) {
	valid := make(map[directory.Hash]bool, len(t.Credentials))
	for _, hash := range t.Credentials {
		valid[hash] = true
	}
	org := *o.record
	org.Suspended, org.RootMoves, o.next = t.Suspended, nil, max(o.next, t.Next)
	org.BreakGlass = slices.DeleteFunc(slices.Clone(org.BreakGlass), func(address string) bool { return !valid[o.hashOf(address)] })
	if !valid[o.hashOf("root", org.RootEmail)] {
		org.RootEmail = ""
	}
	s.PutOrganization(&org)
	Links.deleteFunc(o, func(link *directory.Link) bool { return !valid[o.linkHash(link)] })
	Tokens.deleteFunc(o, func(token *directory.Token) bool { return !valid[token.Hash] })
	for _, client := range slices.Collect(o.SCIMClients()) {
		if !valid[client.SecretHash] {
			s.DeleteSCIMClient(o, client)
		}
	}
	Keys.deleteFunc(s, func(key *directory.Key) bool { return key.Organization == o.record.ID && !valid[key.Hash] })
	for _, held := range slices.Collect(o.AllCredentials()) {
		next := *held
		next.Passkeys = slices.DeleteFunc(slices.Clone(held.Passkeys), func(p directory.Passkey) bool { return !valid[passkeyHash(p.ID)] })
		next.Recovery = slices.DeleteFunc(slices.Clone(held.Recovery), func(code directory.Hash) bool { return !valid[code] })
		next.Links = nil
		s.PutCredentials(o, &next)
	}
}
