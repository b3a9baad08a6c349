package fsm

import (
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func createKey(tx *applying, p *command.CreateKey) (command.Result, *directory.Error) {
	key := &directory.Key{
		ID: p.ID, Organization: tx.organizationID, Hash: p.Hash, Kind: p.For, KeyFields: p.KeyFields, Actor: tx.actor, Created: tx.now,
	}
	if refusal := asRefusal(key.Validate(tx.now)); refusal != nil {
		return command.Result{}, refusal
	}
	if _, ok := tx.state.Organization(key.Organization); !ok && key.Organization != "" {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no organization %q", key.Organization)
	}
	// A request that was under way when its key was revoked must not leave a successor behind.
	if strings.HasPrefix(tx.actor, directory.ActorKeyPrefix) && tx.state.Level() >= command.TenthLevel {
		if _, exists := tx.state.KeyOfActor(key.Organization, tx.actor); !exists {
			return command.Result{}, directory.Errorf(directory.KindUnauthenticated, "", "the key of this request was revoked")
		}
	}
	_, idTaken := tx.state.Key(key.Organization, key.ID)
	if _, hashTaken := tx.state.KeyByHash(key.Hash); idTaken || hashTaken {
		return command.Result{}, directory.Errorf(directory.KindConflict, "", "the key exists")
	}
	of := 0
	var over []*directory.Key
	for other := range tx.state.KeysOf(key.Organization) {
		switch {
		case other.Expired(tx.now):
			over = append(over, other)
		case other.Kind == key.Kind:
			of++
		}
	}
	if of >= directory.MaxKeys {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "", "there are %d already; revoke one first", directory.MaxKeys)
	}
	for _, other := range over {
		state.Keys.Delete(tx.state, other)
	}
	state.Keys.Put(tx.state, key)
	tx.tell("key.created", string(p.ID), key.Name, between(tx, nil, key, keyValues)...)
	return tx.changed(tx.now), nil
}

func openKey(tx *applying, p *command.OpenKey) (command.Result, *directory.Error) {
	key, ok := tx.state.Key(tx.organizationID, p.ID)
	switch {
	case !ok || key.Expired(tx.now) || key.Kind == directory.KeyOfProgram:
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no key %q", p.ID)
	case key.Opened == 0:
	case key.Kind == directory.KeyOfBrowser:
		return command.Result{}, directory.Errorf(directory.KindReplayed, "", "the link was used before")
	default:
		return command.Result{Created: key.Created}, nil
	}
	next := *key
	next.Opened = tx.now
	if next.Kind == directory.KeyOfBrowser {
		next.Expires = p.Expires
	}
	state.Keys.Put(tx.state, &next)
	tx.tell("key.opened", string(p.ID), "")
	return tx.changed(key.Created), nil
}

func deleteKey(tx *applying, p *command.DeleteKey) (command.Result, *directory.Error) {
	key, ok := tx.state.Key(tx.organizationID, p.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no key %q", p.ID)
	}
	state.Keys.Delete(tx.state, key)
	tx.tell("key.deleted", string(p.ID), key.Name, between(tx, key, nil, keyValues)...)
	return tx.changed(key.Created), nil
}

// touchKey notes one use of a key, as touchToken does of a token.
func touchKey(tx *applying, use *command.TokenUse) bool {
	key, ok := tx.state.Key(use.Organization, directory.KeyID(use.ID))
	at := min(use.At, tx.now)
	if !ok || at <= key.LastUsed {
		return false
	}
	next := *key
	next.LastUsed, next.LastIP = at, strings.Clone(use.IP)
	state.Keys.Put(tx.state, &next)
	return true
}

// recordKeyCreators stores the creators of existing keys while the keys in between still exist.
func (tx *applying) recordKeyCreators() {
	for _, key := range slices.Collect(tx.state.AllKeys()) {
		next := *key
		next.Creators = tx.state.CreatorsOf(key)
		state.Keys.Put(tx.state, &next)
	}
}

// tellKeyOrigin adds to the audit row the person behind the key that sent the command, if a key did.
func (tx *applying) tellKeyOrigin() {
	if key, ok := tx.state.KeyOfActor(tx.organizationID, tx.actor); ok && tx.state.Level() >= command.TenthLevel {
		tx.told.Changes = append(tx.told.Changes, directory.AuditChange{Field: "key_created_by", New: tx.state.CreatorsOf(key)[0]})
	}
}
