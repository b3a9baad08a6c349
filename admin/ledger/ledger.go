package ledger

import (
	"context"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/telemetry"
)

// Ledger is the ledger as services reach it.
type Ledger struct {
	Proposer command.Proposer
	Viewer   state.Viewer
	Try      Try // needed for previews, and for callers who may not change owners
}

// Try applies a command to a throw-away copy of a view (fsm.DryRun).
type Try = func(*state.View, command.Command) (command.Result, *state.View)

// maxAttempts limits the retries of a change that conflicts with a concurrent one.
const maxAttempts = 5

// Organization returns an organization's data as of every write acknowledged before the call.
func (l Ledger) Organization(ctx context.Context, call api.Call) (*state.Organization, error) {
	_, o, err := l.Read(ctx, call)
	return o, err
}

// Read is Organization with the view that the organization is part of.
func (l Ledger) Read(ctx context.Context, call api.Call) (*state.View, *state.Organization, error) {
	view, err := l.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, nil, err
	}
	o, err := FindOrganization(view, call)
	return view, o, err
}

// WithOrganization makes the method of an operation from a function that gets the operation's organization.
func WithOrganization[I, O any](l Ledger, run func(context.Context, api.Call, *state.Organization, I) (O, error)) api.Method[I, O] {
	return func(ctx context.Context, call api.Call, in I) (out O, err error) {
		o, err := l.Organization(ctx, call)
		if err != nil {
			return out, err
		}
		return run(ctx, call, o, in)
	}
}

// FindOrganization finds the organization that an operation is about.
func FindOrganization(view *state.View, call api.Call) (*state.Organization, error) {
	id := directory.OrganizationID(call.Organization)
	if o, ok := view.Organization(id); ok {
		return o, nil
	}
	if moved := view.Move(id).CheckWritable(); moved != nil {
		return nil, moved
	}
	return nil, OrganizationNotFound(id)
}

// FindMoved finds an organization that has left, as far as this node knows: see state.View.Left.
func (l Ledger) FindMoved(ctx context.Context, name string) (*directory.Move, bool) {
	if name == "" {
		return nil, false
	}
	view, err := l.Viewer.View(ctx, state.Local())
	if err != nil {
		return nil, false // the request's next step fails in the same way
	}
	return view.MovedOrganization(name)
}

// newCommand returns a caller's command. Every operation passes through here, so none has to check whether it touches an owner.
func newCommand(call api.Call, p command.Payload) command.Command {
	return command.Command{Organization: directory.OrganizationID(call.Organization), Actor: call.Actor, ProtectOwners: !call.CanChangeOwners(), Payload: p}
}

// Propose puts a change through the log; a refusal of the ledger is an error.
func (l Ledger) Propose(ctx context.Context, call api.Call, p command.Payload) (command.Result, error) {
	return l.ProposeCommand(ctx, newCommand(call, p))
}

// ProposeWithSyncNote is Propose for a change that also appears in the organization's sync log.
func (l Ledger) ProposeWithSyncNote(ctx context.Context, call api.Call, method directory.SyncMethod, p command.Payload) (command.Result, error) {
	c := newCommand(call, p)
	c.Note = &directory.SyncNote{Method: method, Request: telemetry.RequestID(ctx)}
	return l.ProposeCommand(ctx, c)
}

// Preview returns the view that Propose would lead to, or the refusal that it would get. It changes nothing.
func (l Ledger) Preview(view *state.View, call api.Call, p command.Payload) (*state.View, error) {
	result, after := l.Try(view, newCommand(call, p))
	return after, result.Err()
}

// ProposeCommand is Propose for a whole command.
func (l Ledger) ProposeCommand(ctx context.Context, c command.Command) (command.Result, error) {
	if c.ProtectOwners {
		if err := l.protectOwnersBelowLevelTen(ctx, &c); err != nil {
			return command.Result{}, err
		}
	}
	result, err := l.Proposer.Propose(ctx, c)
	if err != nil {
		return command.Result{}, err
	}
	return result, result.Err()
}

// protectOwnersBelowLevelTen runs the ledger's check on a copy while the log cannot carry the request for it, and then drops the request.
func (l Ledger) protectOwnersBelowLevelTen(ctx context.Context, c *command.Command) error {
	view, err := l.Viewer.View(ctx, state.Local())
	if err == nil && view.Level() >= command.TenthLevel {
		return nil
	}
	if view, err = l.Viewer.View(ctx, state.Confirmed()); err != nil || view.Level() >= command.TenthLevel {
		return err
	}
	result, _ := l.Try(view, *c)
	c.ProtectOwners = false
	return result.Err()
}

// RetryIfStale retries change on a fresh view while it fails because its view was stale.
func RetryIfStale(change func() error) error {
	var err error
	for range maxAttempts {
		if err = change(); directory.KindOf(err) != directory.KindStale {
			return err
		}
	}
	return directory.Unavailable(time.Second, err, "others are changing the same thing; try again")
}

// Change is RetryIfStale for a change that begins with Read.
func (l Ledger) Change(ctx context.Context, call api.Call, change func(*state.View, *state.Organization) error) error {
	return RetryIfStale(func() error {
		view, o, err := l.Read(ctx, call)
		if err != nil {
			return err
		}
		return change(view, o)
	})
}

// ApplyPatch returns present with the members that a patch names.
func ApplyPatch[T any](patch api.Patch[T], current T) (T, error) {
	next, err := patch.Apply(current)
	if err != nil {
		return next, &directory.Error{Kind: directory.KindInvalid, Detail: "the body holds a value that is not allowed", Err: err}
	}
	return next, nil
}

// OrganizationNotFound says that there is no such organization, or none that the caller may know of.
func OrganizationNotFound(id directory.OrganizationID) error {
	return NotFound("organization", string(id))
}

// NotFound returns the error for a missing resource of a kind.
func NotFound(kind, id string) error {
	const maxIDLen = 128 // bytes that are repeated
	return directory.Errorf(directory.KindNotFound, "", "there is no %s %q", kind, directory.Truncate(id, maxIDLen))
}

// RetryIfUnversioned is RetryIfStale where nobody said which version it is about; else the change has one try.
func RetryIfUnversioned(version uint64, change func() error) error {
	if version != 0 {
		return change()
	}
	return RetryIfStale(change)
}
