package ledger

import (
	"context"
	"errors"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/telemetry"
	"domicile/service/conflict"
)

// Ledger is the client that services use to read and change the ledger.
type Ledger struct {
	Proposer command.Proposer
	Viewer   state.Viewer
	Try      DryRunFunc // required for previews
	// RefusesGrowth reports whether the region has no memory to spare. It may be nil.
	RefusesGrowth func() bool
}

// DryRunFunc applies a command to a temporary copy of a view. See fsm.DryRun.
type DryRunFunc = func(*state.View, command.Command) (command.Result, *state.View)

// maxAttempts limits how many times a change is attempted if it conflicts with concurrent changes.
const maxAttempts = 5

// Organization returns the operation's organization. The data includes every write that was acknowledged before the
// call.
func (l Ledger) Organization(ctx context.Context, call api.Call) (*state.Organization, error) {
	_, o, err := l.ReadOrganization(ctx, call)
	return o, err
}

// ReadOrganization is like Organization, but also returns the view that contains the organization.
func (l Ledger) ReadOrganization(ctx context.Context, call api.Call) (*state.View, *state.Organization, error) {
	view, err := l.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, nil, err
	}
	o, err := FindOrganization(view, call)
	return view, o, err
}

// WithOrganization returns an API method that looks up the operation's organization and passes it to the given
// function.
func WithOrganization[I, O any](
	l Ledger, run func(context.Context, api.Call, *state.Organization, I) (O, error),
) api.Method[I, O] {
	return func(ctx context.Context, call api.Call, in I) (out O, err error) {
		o, err := l.Organization(ctx, call)
		if err != nil {
			return out, err
		}
		return run(ctx, call, o, in)
	}
}

// FindOrganization returns the operation's organization, or an error if it does not exist or has moved.
func FindOrganization(view *state.View, call api.Call) (*state.Organization, error) {
	id := directory.OrganizationID(call.Organization)
	if o, ok := view.Organization(id); ok {
		return o, nil
	}
	if moved := view.LatestMove(id).CheckWritable(); moved != nil {
		return nil, moved
	}
	return nil, OrganizationNotFoundError(id)
}

// FindCompletedMove returns the move record of an organization that has moved to another cluster. It reads from this
// node's local view. See state.View.LatestOutboundMove.
func (l Ledger) FindCompletedMove(ctx context.Context, name string) (*directory.Move, bool) {
	if name == "" {
		return nil, false
	}
	view, err := l.Viewer.View(ctx, state.Local())
	if err != nil {
		return nil, false // the next step of the request will fail with the same error
	}
	return view.LatestOutboundMove(name)
}

// newCommand builds a command on behalf of the caller. It sets ProtectOwners centrally, so that operations do not have
// to check whether they affect an owner.
func newCommand(call api.Call, p command.Payload) command.Command {
	return command.Command{
		Organization:  directory.OrganizationID(call.Organization),
		Actor:         call.Actor,
		Address:       call.Address,
		ProtectOwners: !call.CanChangeOwners(),
		Payload:       p,
	}
}

// Propose proposes a change on behalf of the caller. It returns an error if the ledger rejects the change.
func (l Ledger) Propose(ctx context.Context, call api.Call, p command.Payload) (command.Result, error) {
	return l.ProposeCommand(ctx, newCommand(call, p))
}

// ProposeWithSyncNote is like Propose, but also records the change in the organization's sync log.
func (l Ledger) ProposeWithSyncNote(
	ctx context.Context, call api.Call, method directory.SyncMethod, p command.Payload,
) (command.Result, error) {
	return l.ProposeTransition(ctx, call, method, "", p)
}

// ProposeTransition is like ProposeWithSyncNote, but also records a user's new status or source.
func (l Ledger) ProposeTransition(
	ctx context.Context, call api.Call, method directory.SyncMethod, t directory.SyncTransition, p command.Payload,
) (command.Result, error) {
	c := newCommand(call, p)
	c.Note = &directory.SyncNote{Method: method, Request: telemetry.RequestID(ctx)}
	if t != "" {
		c.Note.Changes = directory.WithTransition(nil, t)
	}
	return l.ProposeCommand(ctx, c)
}

// Preview returns the view or the error that Propose would produce, without changing the ledger.
func (l Ledger) Preview(view *state.View, call api.Call, p command.Payload) (*state.View, error) {
	result, after := l.Try(view, newCommand(call, p))
	return after, result.Err()
}

// ProposeCommand is like Propose, but takes a complete command.
func (l Ledger) ProposeCommand(ctx context.Context, c command.Command) (command.Result, error) {
	result, err := l.Proposer.Propose(ctx, c)
	if err != nil {
		return command.Result{}, l.explainConflict(ctx, c, err)
	}
	return result, l.explainConflict(ctx, c, result.Err())
}

// explainConflict adds the cause to a conflict. Other errors are returned unchanged.
func (l Ledger) explainConflict(ctx context.Context, c command.Command, err error) error {
	refusal, ok := errors.AsType[*directory.Error](err)
	if !ok || refusal.Kind != directory.KindConflict {
		return err
	}
	// A follower's local view may not have the existing resource yet.
	view, err := l.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return err
	}
	return refusal.Because(conflict.Explain(view, c, refusal))
}

// RetryIfStale calls the given function up to maxAttempts times, retrying on KindStale errors. The function must read a
// fresh view on every call.
func RetryIfStale(change func() error) error {
	var err error
	for range maxAttempts {
		if err = change(); directory.KindOf(err) != directory.KindStale {
			return err
		}
	}
	return directory.Unavailable(time.Second, err, "other requests are modifying the resource; try again")
}

// ReadModifyWrite calls ReadOrganization and passes the result to the given function. It retries both steps in the same
// way as RetryIfStale.
func (l Ledger) ReadModifyWrite(ctx context.Context, call api.Call, change func(*state.View, *state.Organization) error) error {
	return RetryIfStale(func() error {
		view, o, err := l.ReadOrganization(ctx, call)
		if err != nil {
			return err
		}
		return change(view, o)
	})
}

// ApplyPatch applies a patch to the current value and returns the result.
func ApplyPatch[T any](patch api.Patch[T], current T) (T, error) {
	next, err := patch.Apply(current)
	if err != nil {
		return next, &directory.Error{
			Kind: directory.KindInvalid, Detail: "the request body contains an invalid value", Err: err,
		}
	}
	return next, nil
}

// OrganizationNotFoundError returns the error for an organization that does not exist or is not visible to the caller.
func OrganizationNotFoundError(id directory.OrganizationID) error {
	return NotFoundError("organization", string(id))
}

// NotFoundError returns the error for a missing resource of the given kind.
func NotFoundError(kind, id string) error {
	const maxIDLen = 128 // maximum length of the ID in the error, in bytes
	return directory.Errorf(directory.KindNotFound, "", "%s %q not found", kind, directory.Truncate(id, maxIDLen))
}

// RetryUnlessVersionSpecified is like RetryIfStale, but does not retry if the caller expects a specific (nonzero) version.
func RetryUnlessVersionSpecified(version uint64, change func() error) error {
	if version != 0 {
		return change()
	}
	return RetryIfStale(change)
}
