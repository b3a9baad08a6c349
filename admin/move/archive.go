package move

import (
	"cmp"
	"context"
	"io"
	"slices"

	"domicile/events"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

// outgoingArchive holds an organization that is ready to be written to an archive.
type outgoingArchive struct {
	view    *state.View
	o       *state.Organization
	purpose state.ArchivePurpose
	index   archiveIndex
}

// createArchive returns the organization's archive as a download. It records the export in the audit logs before any
// data is sent. If the organization is frozen, the archive is marked as final.
func (s *Service) createArchive(ctx context.Context, call api.Call, in api.ArchiveOrder) (api.Download, error) {
	_, _, move, err := s.findMove(ctx, call)
	if err != nil {
		return api.Download{}, err
	}
	note := &command.NoteArchive{Destination: move.Other, Copy: in.CopyFor != nil}
	if note.Copy {
		if note.Destination, err = s.parseDestination(*in.CopyFor); err != nil {
			return api.Download{}, err
		}
	}
	if _, err := s.Propose(ctx, call, note); err != nil {
		return api.Download{}, err
	}
	a, err := s.prepareArchive(ctx, call, note)
	if err != nil {
		return api.Download{}, err
	}
	send, err := s.newEnvelopeSealer(call.Organization, a.index.From.Key, &note.Destination)
	return api.Download{Name: a.o.Record().Slug + ".archive", Flush: true, Write: func(ctx context.Context, to io.WriteCloser) error {
		return a.write(ctx, to, send, in.Have)
	}}, err
}

// prepareArchive prepares an organization for transfer to another cluster. It works on a copy of the ledger.
func (s *Service) prepareArchive(ctx context.Context, call api.Call, note *command.NoteArchive) (*outgoingArchive, error) {
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, err
	}
	live, err := ledger.FindOrganization(view, call)
	if err != nil {
		return nil, err
	}
	fork, o := view.ForkOrganization(live)
	a := &outgoingArchive{
		o: o, index: archiveIndex{
			From: toAPIDestination(s.localCluster()), Created: s.Now().UTC(), Level: view.Level(), Copy: note.Copy,
		},
	}
	a.index.OfCopy = live.IsTestCopy()
	if note.Copy {
		a.purpose = state.ForTestCopy
		anonymize(fork, o)
	} else {
		move, to := view.LatestMove(o.Record().ID), &note.Destination.Region
		if move.CheckConsent() != nil || move.Other != note.Destination {
			return nil, conflictErrorf("the move was canceled")
		}
		if view.QuietSince() != 0 {
			return nil, errQuiet
		}
		if move.State == directory.MoveFrozen { // use the time of the freeze, because the data cannot have changed since
			a.index.Created = move.Modified.UTC()
		}
		a.purpose, a.index.Frozen, a.index.Tasks = movePurpose(&s.Region, to), move.Frozen, listManualTasks(view, live,
			&s.Region, to)
		a.index.NeedsProductLogin = view.Settings().HasProductLogin() && live.UserCount(directory.SourceInvited) > 0
		if a.index.ForbidsAgents, err = checkBansCanMove(view, live.Record()); err != nil {
			return nil, err
		}
		for c := range live.Connections() {
			if a.purpose == state.ForAnotherRegion && c.Legacy.HasKey() { // Other organizations may share the key.
				return nil, conflictErrorf("connection %s has a legacy key, which cannot leave the region; retire the key first", c.ID)
			}
		}
		prepareWebhooks(fork, o, to.ID != s.Region.ID)
		if a.index.Secrets, err = s.decryptSecrets(view, live); err != nil {
			return nil, err
		}
	}
	a.view = fork.Publish()
	if a.index.Frozen == 0 {
		// Check the size now, while it is still possible to respond with an error. Skip the check for a frozen
		// organization to keep the downtime short.
		err = CheckArchiveSize(a.view, o, a.purpose)
	}
	return a, err
}

// movePurpose returns the kind of move, which determines the data that can be carried over.
func movePurpose(from, to *directory.Region) state.ArchivePurpose {
	switch {
	case from.ID != to.ID:
		return state.ForAnotherRegion
	case hostOf(from.LoginURL) != hostOf(to.LoginURL):
		return state.ForAnotherHost
	}
	return state.ForSameHost
}

// prepareWebhooks prepares an organization's webhooks for the new cluster's feed. A webhook that is up to date starts
// at the beginning of that feed. Any other webhook, or one that subscribes to logs, gets a stale cursor. If the
// organization is moving to another region, the webhooks are also paused, because their receivers may be in the old
// region.
func prepareWebhooks(fork *state.State, o *state.Organization, pause bool) {
	for _, webhook := range slices.Collect(fork.WebhooksOf(o.Record().ID)) {
		next := *webhook
		next.Paused = next.Paused || pause
		if next.Cursor = (directory.EventPosition{}); webhook.SubscribesToLogs() || events.NeedsSnapshot(webhook.Cursor) ||
			webhook.Cursor.Before(o.Feed().PositionBeforeLast(0)) {
			next.WebhookProgress = events.MakeStale(webhook.WebhookProgress)
		}
		next.Deliveries = slices.Clone(next.Deliveries)
		for i := range next.Deliveries { // In the new feed, these positions would select other events.
			next.Deliveries[i].Start, next.Deliveries[i].HasStart = directory.EventPosition{}, false
		}
		state.Webhooks.Put(fork, &next)
	}
}

func (s *Service) decryptSecrets(view *state.View, o *state.Organization) (all []secret, err error) {
	for _, stored := range view.Secrets(o.Record().ID) {
		text, err := s.Keyring.Open(stored.Row.SealContext(s.Identity.Region, s.Identity.Cluster, o.Record().ID),
			*stored.Sealed)
		if err != nil {
			return nil, conflictErrorf("cannot decrypt the secret for %s with the current keyring; replace the secret first", stored.Row.ID)
		}
		all = append(all, secret{Row: stored.Row.ID, Field: stored.Row.Field, Sealed: *stored.Sealed, Text: text.Reveal()})
	}
	return all, nil
}

// keepAliveParts is the number of omitted parts after which a download sends a space. Hashing gigabytes that the destination
// already has would otherwise leave the connection silent until a client or proxy gives up.
const keepAliveParts = 1024

// write writes the parts that the destination does not have yet, followed by the index.
func (a *outgoingArchive) write(ctx context.Context, to io.Writer, send envelopeSealer, have []string) error {
	slices.Sort(have)
	var line []byte
	writeLine := func(e *api.Envelope) error {
		line = append(e.AppendJSON(line[:0]), '\n')
		_, err := to.Write(line)
		return err
	}
	omitted := 0
	_, err := SplitArchive(a.view, a.o, a.purpose, func(id directory.PartID, content []byte) (err error) {
		a.index.Parts = append(a.index.Parts, id[:]...)
		name := encoding.EncodeToString(id[:])
		if _, has := slices.BinarySearch(have, name); !has {
			err = writeLine(send.seal(api.EnvelopePart, name, content))
		} else if omitted++; omitted%keepAliveParts == 0 {
			_, err = io.WriteString(to, " ")
		}
		return cmp.Or(err, ctx.Err())
	})
	if err != nil {
		return err
	}
	last, err := send.sealJSON(api.EnvelopeIndex, a.index)
	if err != nil {
		return err
	}
	return writeLine(last)
}
