package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

var (
	// RetiredCredentials holds the SCIM credentials that recently stopped working. No request is authenticated with this table.
	RetiredCredentials = declareTable(table[*directory.RetiredCredential]{
		frame: frameRetiredCredential, fields: record.RetiredCredential,
		order:        lessRetiredCredential,
		indexes:      []*index[*directory.RetiredCredential]{retiredCredentialsByHash},
		expiry:       (*directory.RetiredCredential).Expires,
		organization: func(c *directory.RetiredCredential) directory.OrganizationID { return c.Organization },
		maxRecords:   directory.MaxRetiredCredentials,

		nothingToErase: "The table contains only former credentials of identity providers.",
		lifeCycle:      lifeCycle{movedWithinRegion, notCopied, restored, deleted},
	})
	// The token endpoint's URL names no organization, so it needs a region-wide index.
	retiredCredentialsByHash = &index[*directory.RetiredCredential]{less: lessRetiredCredential, regionWide: true}
)

// lessRetiredCredential includes the organization, because an imported token can be retired in one organization after another.
func lessRetiredCredential(a, b *directory.RetiredCredential) bool {
	return lessHash(a.Hash, b.Hash) || a.Hash == b.Hash && a.Organization < b.Organization
}

// RetiredCredentialsByHash iterates over the retired credentials with the given hash, in all organizations.
func (t *tables) RetiredCredentialsByHash(hash directory.Hash) iter.Seq[*directory.RetiredCredential] {
	rest := tree.From(RetiredCredentials.indexTree(t, retiredCredentialsByHash), &directory.RetiredCredential{Hash: hash})
	return tree.TakeWhile(rest, func(c *directory.RetiredCredential) bool { return c.Hash == hash })
}

// RetiredCredential returns the organization's retired credential with the given hash.
func (o *Organization) RetiredCredential(hash directory.Hash) (*directory.RetiredCredential, bool) {
	return RetiredCredentials.get(o, &directory.RetiredCredential{Organization: o.record.ID, Hash: hash})
}

// RetiredCredentials iterates over the organization's retired credentials.
func (o *Organization) RetiredCredentials() iter.Seq[*directory.RetiredCredential] {
	return RetiredCredentials.all(o)
}

// IsReported reports whether owners are notified of the requests that still use a retired credential.
func (o *Organization) IsReported(c *directory.RetiredCredential) bool {
	return c.IsReported(o.SyncContact(), o.lastUseOfClient(c.Client))
}

func (o *Organization) lastUseOfClient(id directory.SCIMClientID) directory.Time {
	if client, ok := o.SCIMClient(id); ok {
		return client.LastUsed
	}
	return 0
}

// RetireToken deletes a token, and remembers it unless it is an access token.
func (s *State) RetireToken(o *Organization, t *directory.Token, end directory.CredentialEnd) {
	Tokens.Delete(o, t)
	retired := directory.RetiredCredential{
		Hash: t.Hash, ID: string(t.ID), Name: t.Name, Hint: t.Hint, End: end, Created: t.Created, LastUsed: t.LastUsed,
	}
	switch t.Kind {
	case directory.TokenAccess:
		return
	case directory.TokenRefresh:
		retired.Kind, retired.Hint = directory.CredentialRefreshToken, "" // Its owners know only the client's name.
		retired.Client, retired.LastUsed = t.Client, o.lastUseOfClient(t.Client)
	}
	s.retireCredential(o, retired)
}

func (s *State) expireToken(o *Organization, t *directory.Token) {
	s.RetireToken(o, t, directory.CredentialExpired)
	s.EnforceAgentRulesIfSyncEnded(o)
}

// RetireSCIMClient deletes a client and its tokens, and remembers its secrets. A request for a new access token includes a secret,
// so the refresh tokens need no records.
func (s *State) RetireSCIMClient(o *Organization, client *directory.SCIMClient) {
	s.DeleteSCIMClient(o, client)
	for _, secret := range client.Secrets() {
		s.RetireSCIMSecret(o, client, secret.Hash, directory.CredentialRevoked)
	}
}

// RetireSCIMSecret remembers a client's secret. An expired secret may have a record already, which shows that it was reported.
func (s *State) RetireSCIMSecret(o *Organization, client *directory.SCIMClient, hash directory.Hash, end directory.CredentialEnd) {
	if _, exists := o.RetiredCredential(hash); !exists {
		s.retireCredential(o, directory.RetiredCredential{
			Hash: hash, Kind: directory.CredentialClientSecret, ID: string(client.ID), Name: client.Name, End: end,
			Created: client.Created, LastUsed: client.LastUsed, Client: client.ID,
		})
	}
}

// ClientWithExpiredSecret returns the client that has a secret with the given hash, if that secret expired recently.
func (o *Organization) ClientWithExpiredSecret(hash directory.Hash, now directory.Time) (*directory.SCIMClient, bool) {
	for client := range o.SCIMClients() {
		for _, secret := range client.Secrets() {
			if secret.Hash == hash && !secret.IsValid(now) && now < secret.Expires+directory.RetiredCredentialTTL {
				return client, true
			}
		}
	}
	return nil, false
}

// retireCredential adds a record from v0.41 on. At the limit, it evicts the oldest record of the same kind.
func (s *State) retireCredential(o *Organization, c directory.RetiredCredential) {
	if s.level < levels.V0_41 {
		return
	}
	if s.level < levels.V0_42 {
		c.Created, c.LastUsed, c.Client = 0, 0, ""
	}
	o.ForgetRetiredCredential(c.Hash)
	var oldest *directory.RetiredCredential
	count := 0
	for other := range o.RetiredCredentials() {
		if other.Kind != c.Kind {
			continue
		}
		if count++; oldest == nil || other.Retired < oldest.Retired {
			oldest = other
		}
	}
	if count >= directory.MaxRetiredCredentialsPerKind {
		RetiredCredentials.Delete(o, oldest)
	}
	c.Organization, c.Retired = o.record.ID, s.at
	RetiredCredentials.Put(o, &c)
}

// ForgetRetiredCredential removes the record of a credential that works again, as after a restore.
func (o *Organization) ForgetRetiredCredential(hash directory.Hash) {
	RetiredCredentials.Delete(o, &directory.RetiredCredential{Organization: o.record.ID, Hash: hash})
}
