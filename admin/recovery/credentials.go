package recovery

import (
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

const (
	reasonRevoked       = "this credential was revoked or replaced"
	reasonClientSecrets = "this client or its secret was revoked. It returns with its secrets from the backup, even those revoked or replaced since"
	reasonKeyMayBeStale = "this API key was revoked or replaced. If it was adopted since the backup, it returns with its former holder and secret"
	reasonKeyAdopted    = "this API key was adopted since the backup, which has its former holder and secret; restore it from a later time"
)

// restoreCredentials plans the steps that restore revoked API keys, SCIM tokens and OAuth clients. Each credential is
// restored only if it is explicitly selected.
func (p *planner) restoreCredentials() {
	id, at := p.now.Record().ID, p.now.region.Timestamp()
	// Keys come first, so that what a returning key created does not count as the work of a revoked one.
	for old := range p.then.region.KeysOf(id) {
		if _, exists := p.now.region.Key(id, old.ID); !exists && old.Kind == directory.KeyAPI && !old.Expired(at) {
			p.restoreKey(old)
		}
	}
	for old := range p.then.SCIMClients() {
		if _, exists := p.now.SCIMClient(old.ID); !exists {
			create := &command.CreateSCIMClient{
				ID: old.ID, Name: old.Name, RedirectURIs: old.RedirectURIs,
				SecretHash: old.SecretHash, SecretExpires: old.SecretExpires, Previous: old.Previous, Author: p.currentAuthor(old.Author),
			}
			s := newClientStep(changeRestore, old, create).requireOptIn(reasonClientSecrets)
			s.remark = reasonClientSecrets
			p.applyStep(s)
		}
	}
	for old := range p.then.MachineClients() {
		if _, exists := p.now.MachineClient(old.ID); !exists {
			create := &command.CreateMachineClient{ID: old.ID, MachineClientFields: old.MachineClientFields, Author: p.currentAuthor(old.Author)}
			p.applyStep(newStep(changeRestore, old.ID, old.Name, create).requireOptIn(reasonRevoked))
		}
	}
	for old := range p.then.TokensOf(directory.TokenBearer, "") {
		if _, exists := p.now.Token(old.ID); !exists && !old.Expired(at) {
			create := &command.CreateToken{Tokens: []command.NewToken{{
				ID: old.ID, Hash: old.Hash, Name: old.Name, Hint: old.Hint, Expires: old.Expires, Kind: old.Kind, Author: p.currentAuthor(old.Author),
			}}}
			p.applyStep(p.newTokenStep(changeRestore, old, create).requireOptIn(reasonRevoked))
		}
	}
}

// currentAuthor gives an author from the backup what has happened since: a new address of the root user, whose account may have passed
// to another person, or the revocation of a key.
func (p *planner) currentAuthor(author directory.Author) directory.Author {
	id, now := p.now.Record().ID, p.now.region
	if user, ok := p.then.UserByActor(author.Creator); ok && user.Source == directory.SourceRoot &&
		p.then.Record().RootEmail != p.now.Record().RootEmail && now.Level() >= levels.V0_44 {
		author.Creator = directory.ActorFormerRoot
	}
	for actor := range strings.FieldsSeq(author.Keys) {
		key, existed := p.then.region.KeyByActor(id, actor)
		if _, exists := now.KeyByActor(id, actor); existed && !exists && key.Kind != directory.KeySetupLink && !key.Expired(now.Timestamp()) {
			author.Creator = actor
		}
	}
	return author
}

// restoreKey never undoes an adoption that the audit log shows. The key's program has the new secret, and only the former holder would
// gain from the old one.
func (p *planner) restoreKey(old *directory.Key) {
	fields := p.then.region.KeyFieldsForRestore(old)
	fields.Creators[0] = p.currentAuthor(directory.Author{Creator: fields.Creators[0]}).Creator
	s := newStep(changeRestore, old.ID, old.Name, &command.CreateKey{ID: old.ID, Hash: old.Hash, KeyFields: fields})
	switch {
	case p.wasAdoptedSinceBackup(old):
		s.payload, s.Reason = nil, reasonKeyAdopted
	case p.isAuditCompleteSinceBackup():
		s = s.requireOptIn(reasonRevoked)
	default:
		s = s.requireOptIn(reasonKeyMayBeStale)
		s.remark = reasonKeyMayBeStale
	}
	p.applyStep(s)
}

func (p *planner) removeCredentials() {
	id := p.now.Record().ID
	for current := range p.now.region.KeysOf(id) {
		if _, existed := p.then.region.Key(id, current.ID); !existed && current.Kind == directory.KeyAPI {
			p.applyStep(newStep(changeRemove, current.ID, current.Name, &command.DeleteKey{ID: current.ID}))
		}
	}
	for current := range p.now.TokensOf(directory.TokenBearer, "") {
		if _, existed := p.then.Token(current.ID); !existed {
			p.applyStep(p.newTokenStep(changeRemove, current, &command.RevokeToken{ID: current.ID}))
		}
	}
	for current := range p.now.MachineClients() {
		if _, existed := p.then.MachineClient(current.ID); !existed {
			p.applyStep(newStep(changeRemove, current.ID, current.Name, &command.DeleteMachineClient{ID: current.ID}))
		}
	}
	for current := range p.now.SCIMClients() {
		if _, existed := p.then.SCIMClient(current.ID); !existed {
			p.applyStep(newClientStep(changeRemove, current, &command.DeleteSCIMClient{ID: current.ID}))
		}
	}
}

func newClientStep(change string, client *directory.SCIMClient, payload command.Payload) step {
	return newStep(change, client.ID, client.Name, payload).withFields(func(org orgView) []fieldValue {
		found := orZero(org.SCIMClient(client.ID))
		return []fieldValue{visibleField("name", found.Name), visibleField("redirect_uris", found.RedirectURIs...)}
	})
}

// newTokenStep returns a restore step for a SCIM token. The step lists all of the organization's tokens, because if
// only one token is allowed, the restored token replaces the existing one.
func (p *planner) newTokenStep(change string, token *directory.Token, payload command.Payload) step {
	s := newStep(change, token.ID, token.Name, payload)
	if p.now.Record().SingleToken {
		s.item = "token"
	}
	return s.withFields(func(org orgView) []fieldValue {
		var tokens []string
		for t := range org.TokensOf(directory.TokenBearer, "") {
			tokens = append(tokens, t.Name+" ("+string(t.ID)+")")
		}
		return []fieldValue{visibleField("tokens", tokens...)}
	})
}

// findRevokedCreators returns a test for the region's API keys and links that were revoked after an organization was deleted. The
// revocation could not reach what they had created in it. If the region's audit log does not go back to the deletion, every
// creator that no longer exists counts as revoked.
func findRevokedCreators(fork *state.State, id directory.OrganizationID, now *state.View) func(actor string) bool {
	deleted := now.Tombstone(id).Deleted
	revoked, complete := make(map[string]bool), false
	for row := range now.RegionAuditRows() {
		if row.Event == "key.deleted" && row.At >= deleted {
			revoked[row.Subject] = true
		}
		complete = complete || row.Chain() == directory.ChainOther && row.At <= deleted
	}
	return func(creator string) bool {
		name, isKey := strings.CutPrefix(creator, directory.ActorKeyPrefix)
		_, inRegion := now.Key("", directory.KeyID(name))
		_, inDraft := fork.Key(id, directory.KeyID(name))
		mayBeRevoked := !complete && !inRegion && !inDraft
		return isKey && (revoked[name] || mayBeRevoked)
	}
}
