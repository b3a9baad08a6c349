package fsm

import (
	"errors"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/feed"
	"domicile/fsm/state"
)

// Replay applies entries to a copy of a view, as the region did. It is not safe for concurrent use.
type Replay struct{ fsm *FSM }

// NewReplay returns a Replay that continues from the view.
func NewReplay(from *state.View) Replay {
	return Replay{&FSM{identity: from.Identity(), state: from.Resume()}}
}

// Apply applies the next entry. After an error, the Replay must not be used.
func (r Replay) Apply(entry state.AppliedEntry) error {
	applied, err := r.fsm.applyEntry(entry.Data)
	if err == nil && applied.After != entry.After {
		return errors.New("an entry has a different result than it had in the region")
	}
	return err
}

// View returns the state after the last entry.
func (r Replay) View() *state.View { return r.fsm.state.Publish() }

// WithoutAgentGrants returns a copy of a view in which all agent grants have ended, with the usual events, and so have all named
// console links and the keys that they created. It returns the view itself if there are none. A restored region would otherwise accept
// revoked grants for months, and let staff who have left back in.
func WithoutAgentGrants(view *state.View) *state.View {
	return withoutSessions(view, slices.Collect(view.AgentGrants()))
}

// WithoutSessions is like WithoutAgentGrants, but ends every kind of session.
func WithoutSessions(view *state.View) *state.View {
	var all []*directory.Session
	for o := range view.Organizations() {
		all = slices.AppendSeq(all, o.Sessions())
	}
	return withoutSessions(view, all)
}

func withoutSessions(view *state.View, sessions []*directory.Session) *state.View {
	keys := findKeysOfStaff(view)
	if len(sessions)+len(keys) == 0 {
		return view
	}
	fork := view.Fork()
	for _, key := range keys {
		state.Keys.Delete(fork, key)
	}
	for _, session := range sessions {
		fork.DeleteSession(session)
	}
	feed.EmitExpired(fork)
	return fork.Publish()
}

// findKeysOfStaff returns the named console links and their descendants, which a revocation by name finds only through the link.
func findKeysOfStaff(view *state.View) []*directory.Key {
	isNamedLink := func(actor string) bool {
		key, ok := view.KeyByActor("", actor)
		return ok && key.IsNamedLink()
	}
	return slices.DeleteFunc(slices.Collect(view.AllKeys()), func(key *directory.Key) bool {
		return !key.IsNamedLink() && !slices.ContainsFunc(view.CreatorsOf(key), isNamedLink)
	})
}

// WithoutErased returns a copy of a view in which the operator has erased the selected users, and their number. It erases them even
// in an organization that is frozen. Every erasure gets a random ID from newID, which salts its row in the audit log.
func WithoutErased(
	view *state.View, isErased func(directory.OrganizationID, directory.ResourceID) bool, newID func() command.RequestID,
) (*state.View, int, error) {
	var erasures []command.Command
	for o := range view.Organizations() {
		add := func(user directory.ResourceID, p command.Payload) {
			if isErased(o.Record().ID, user) {
				erasures = append(erasures,
					command.Command{RequestID: newID(), Organization: o.Record().ID, Actor: directory.ActorOperator, Payload: p})
			}
		}
		for deleted := range o.DeletedUsers() {
			add(deleted.User.ID, &command.EraseUser{ID: deleted.User.ID})
		}
		for user := range o.AllUsers() {
			add(user.ID, &command.DeleteUser{ID: user.ID, Erase: true})
		}
	}
	fork := view.Fork()
	for _, c := range erasures {
		tx := newTxn(fork, &c)
		// Erasing one user can erase another, such as the person's earlier record.
		if _, refusal := handlers[c.Payload.Kind()](tx, c.Payload); refusal != nil && refusal.Kind != directory.KindNotFound {
			return nil, 0, refusal
		}
		tx.writeAuditRow()
		feed.Emit(fork, tx.feedCause())
	}
	return fork.Publish(), len(erasures), nil
}
