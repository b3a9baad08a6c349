package fsm

import (
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func createKey(tx *txn, k *command.CreateKey) (command.Result, *directory.Error) {
	key := &directory.Key{
		ID:           k.ID,
		Organization: tx.organizationID,
		Hash:         k.Hash,
		Kind:         k.KeyKind,
		KeyFields:    k.KeyFields,
		Actor:        tx.actor,
		Created:      tx.now,
		SharesName:   tx.organizationID == "" && tx.state.Level() >= levels.V0_43,
	}
	if refusal := asRefusal(key.Validate(tx.now)); refusal != nil {
		return command.Result{}, refusal
	}
	if _, ok := tx.state.Organization(key.Organization); !ok && key.Organization != "" {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "organization %q not found", key.Organization)
	}
	// If an API key is revoked while one of its requests is in flight, that request must not be able to create another
	// key.
	if strings.HasPrefix(tx.actor, directory.ActorKeyPrefix) && tx.state.Level() >= levels.V0_19 {
		if _, exists := tx.state.KeyByActor(key.Organization, tx.actor); !exists {
			return command.Result{}, directory.Errorf(directory.KindUnauthenticated, "",
				"the API key used for this request has been revoked")
		}
	}
	_, idTaken := tx.state.Key(key.Organization, key.ID)
	if _, hashTaken := tx.state.KeyByHash(key.Hash); idTaken || hashTaken {
		return command.Result{}, directory.Errorf(directory.KindConflict, "", "the key already exists")
	}
	count := 0
	var expired []*directory.Key
	for other := range tx.state.KeysOf(key.Organization) {
		switch {
		case other.Expired(tx.now):
			if tx.state.DeletionsDelayedUntil(tx.now) == 0 {
				expired = append(expired, other)
			}
		case other.Kind == key.Kind && other.IsNamedLink() == key.IsNamedLink():
			count++
		}
	}
	if count >= directory.MaxKeys {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "",
			"at most %d keys or links of this kind are allowed; revoke one first", directory.MaxKeys)
	}
	for _, other := range expired {
		state.Keys.Delete(tx.state, other)
	}
	state.Keys.Put(tx.state, key)
	tx.audit("key.created", string(k.ID), key.Name, auditDiff(tx, nil, key, apiKeyAuditValues)...)
	return tx.resultForChange(tx.now), nil
}

func recordLinkOpened(tx *txn, k *command.OpenKey) (command.Result, *directory.Error) {
	key, ok := tx.state.Key(tx.organizationID, k.ID)
	switch {
	case !ok || key.Expired(tx.now) || key.Kind == directory.KeyAPI:
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "key %q not found", k.ID)
	case key.Opened == 0:
	case key.Kind == directory.KeyConsoleLink:
		return command.Result{}, directory.Errorf(directory.KindReplayed, "", "the link has already been used")
	default:
		return command.Result{Created: key.Created}, nil
	}
	next := *key
	next.Opened = tx.now
	if next.Kind == directory.KeyConsoleLink {
		next.Expires = k.Expires
	}
	if next.IsNamedLink() {
		next.Expires = min(next.Expires, next.SessionEnds)
	}
	state.Keys.Put(tx.state, &next)
	tx.audit("key.opened", string(k.ID), "")
	return tx.resultForChange(key.Created), nil
}

func deleteKey(tx *txn, k *command.DeleteKey) (command.Result, *directory.Error) {
	key, ok := tx.state.Key(tx.organizationID, k.ID)
	endsWork := !k.KeepWork && tx.state.Level() >= levels.V0_44
	if !ok && endsWork && tx.revokeAuthors(k.ID) {
		tx.audit("key.deleted", string(k.ID), "")
		return tx.resultForChange(tx.now), nil
	}
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "key %q not found", k.ID)
	}
	for _, link := range slices.Collect(tx.state.KeysOf(key.Organization)) {
		if link.IsNamedLink() && link.Actor == directory.ActorKeyPrefix+string(key.ID) {
			tx.removeKey(link)
			tx.flushAuditRow()
		}
	}
	tx.removeKey(key)
	if endsWork {
		tx.revokeAuthors(k.ID)
	}
	return tx.resultForChange(key.Created), nil
}

func (tx *txn) removeKey(key *directory.Key) {
	state.Keys.Delete(tx.state, key)
	tx.disownInvitations(key)
	tx.audit("key.deleted", string(key.ID), key.Name, auditDiff(tx, key, nil, apiKeyAuditValues)...)
}

// findOperatorKey returns the command's actor if that is a key or link whose name audit rows get, and otherwise nil.
func (tx *txn) findOperatorKey() *directory.Key {
	if key, ok := tx.state.KeyByActor(tx.organizationID, tx.actor); ok && key.SharesName {
		return key
	}
	return nil
}

// touchKey is like touchToken, but records the use of an API key.
func touchKey(tx *txn, use *command.TokenUse) bool {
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

// recordKeyCreators stores each existing API key's chain of creators in the key's own record, so that the chain
// survives the deletion of an intermediate key.
func (tx *txn) recordKeyCreators() {
	for _, key := range slices.Collect(tx.state.AllKeys()) {
		next := *key
		next.Creators = tx.state.CreatorsOf(key)
		state.Keys.Put(tx.state, &next)
	}
}

// auditKeyCreator adds the API key's original creator to the audit row. It does nothing if the command was not sent
// with an API key.
func (tx *txn) auditKeyCreator() {
	if key, ok := tx.state.KeyByActor(tx.organizationID, tx.actor); ok && tx.state.Level() >= levels.V0_19 {
		tx.auditRow.Changes = append(tx.auditRow.Changes, directory.AuditChange{
			Field: "key_created_by", New: tx.state.HolderOf(key),
		})
	}
}
