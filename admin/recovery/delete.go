package recovery

import (
	"context"
	"io"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/telemetry"
	"domicile/service/ledger"
)

// The sum of these timeouts must stay well below directory.FreezeTTL. Both the freeze and the copy get additional time for the
// organization's history.
const (
	copyTimeout   = 15 * time.Second
	deleteTimeout = 10 * time.Second
)

// Delete deletes an organization. If backups are enabled, it first freezes the organization and saves a copy. If that fails, the
// organization is deleted only if the caller has allowed it.
func (s *Service) Delete(ctx context.Context, call api.Call, in api.OrganizationDeletion) error {
	return ledger.RetryIfStale(func() error {
		view, err := s.latestView(ctx)
		if err != nil {
			return err
		}
		if s.Backups == nil || view.QuietSince() != 0 {
			_, err := s.Propose(ctx, call, &command.DeleteOrganization{})
			return err
		}
		freeze, err := s.Propose(ctx, call, &command.FreezeOrganization{})
		if err != nil {
			return err
		}
		// The organization is frozen now, so finish the deletion even if the caller disconnects.
		detached := context.WithoutCancel(ctx)
		name, copyErr := s.saveCopy(detached, call, freeze.Seq)
		detached, cancel := context.WithTimeout(detached, deleteTimeout)
		defer cancel()
		deletion := &command.DeleteOrganization{Copy: name, Frozen: freeze.Version}
		if copyErr != nil {
			telemetry.EventFrom(ctx).SetError("copy_failed")
			s.Logger.Warn("failed to save a copy of the organization before deleting it",
				"organization", call.Organization, "allow_no_copy", in.AllowNoCopy, "error", copyErr)
			if !in.AllowNoCopy {
				return s.cancelDeletion(detached, call, copyErr)
			}
			deletion = new(command.DeleteOrganization)
		}
		_, err = s.Propose(detached, call, deletion)
		return err
	})
}

// cancelDeletion ends the freeze, so that the organization accepts deactivations and sign-ins again. It returns the error for the
// caller.
func (s *Service) cancelDeletion(ctx context.Context, call api.Call, cause error) error {
	if _, err := s.Propose(ctx, call, &command.FreezeOrganization{End: true}); err != nil {
		s.Logger.Warn("the organization rejects writes until its freeze expires", "organization", call.Organization, "error", err)
	}
	return directory.Unavailable(api.BackupLocationRetry, nil,
		"the organization was not deleted, because its copy could not be saved: %s; repair the backup location, or delete it anyway with --allow-no-copy (allow_no_copy in the API)", cause)
}

// saveCopy saves a copy of an organization and returns the file name. The copy includes all writes up to seq.
func (s *Service) saveCopy(ctx context.Context, call api.Call, seq uint64) (string, error) {
	readCtx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	view, err := s.Viewer.View(readCtx, state.AtLeast(seq))
	if err != nil {
		return "", err
	}
	o, err := ledger.FindOrganization(view, call)
	if err != nil {
		return "", err
	}
	deadline, _ := readCtx.Deadline()
	ctx, cancel = context.WithDeadline(ctx, deadline.Add(directory.TimeForHistory(o.HistoryBytes())))
	defer cancel()
	saved, err := s.Backups.AddCopy(ctx, s.Now(), seq, func(w io.Writer) error {
		return s.Write(w, view.ExtractOrganization(o))
	})
	return saved.Name, err
}
