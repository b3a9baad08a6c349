package googlesync

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/google"
	"domicile/service/ledger"
)

// Operations returns the API operations that the service implements.
func (s *Service) Operations() []api.Handler {
	return []api.Handler{
		api.Bind(api.Do.GetGoogleSync, s.get),
		api.Bind(api.Do.UpdateGoogleSync, s.update),
		api.Bind(api.Do.DeleteGoogleSync, s.disconnect),
		api.Bind(api.Do.ListGoogleGroups, s.listGroups),
		api.Bind(api.Do.ListGoogleFindings, s.listFindings),
		api.Bind(api.Do.RunGoogleSync, s.requestRun),
		api.Bind(api.Do.ApproveGooglePlan, s.approve),
		api.Bind(api.Do.ReadmitGoogleUser, s.readmit),
	}
}

// snapshot is a connected organization in one view.
type snapshot struct {
	view *state.View
	o    *state.Organization
	sync *directory.GoogleSync
}

func (s *Service) load(ctx context.Context, call api.Call) (snapshot, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return snapshot{}, err
	}
	sync, ok := o.GoogleSync()
	if !ok {
		return snapshot{}, directory.GoogleNotConnected()
	}
	return snapshot{view, o, sync}, nil
}

// loadAvailable is like load, but fails unless the organization may use directory sync.
func (s *Service) loadAvailable(ctx context.Context, call api.Call) (snapshot, error) {
	now, err := s.load(ctx, call)
	if err == nil {
		err = checkAvailable(now.view, now.o)
	}
	return now, err
}

func (s *Service) get(ctx context.Context, call api.Call, _ api.None) (api.GoogleSync, error) {
	now, err := s.load(ctx, call)
	if err != nil {
		return api.GoogleSync{}, err
	}
	sync, report := now.sync, &now.sync.Report
	out := api.GoogleSync{
		Customer: sync.Customer, Connection: string(sync.Connection), GoogleSelection: api.GoogleSelection(sync.GoogleSelection),
		Started: sync.Started, Running: sync.IsRequested(),
		Problems: collections.Map(now.view.GoogleProblems(now.o, s.now()).List(), directory.GoogleProblem.String),
		LastRun:  sync.LastRun.UTCOrNil(), Failure: report.Failure.String(),
		Applied: toAPIChanges(&report.Applied), Findings: now.describeFindings(call, nil), Created: sync.Created.UTC(),
		Error: toAPIError(report.Error), ConsentExpires: sync.Expires.UTCOrNil(),
	}
	if api.Do.ListUsers.Allows(call.Caller) {
		out.Administrator = now.describeAdministrator()
	}
	if mayRun(now.view, sync.Organization) {
		out.NextRun = max(nextRun(sync), s.now()).UTCOrNil()
	}
	if report.Plan != sync.Approved {
		out.Plan, out.Waiting = report.Plan, toAPIChanges(&report.Waiting)
	}
	return out, nil
}

func toAPIChanges(counts *directory.GoogleChanges) (changes []api.GoogleChange) {
	for kind := range directory.NumGoogleChanges {
		if counts[kind] > 0 {
			changes = append(changes, api.GoogleChange{Kind: kind.String(), Count: int(counts[kind])})
		}
	}
	return changes
}

func (s *Service) update(ctx context.Context, call api.Call, patch api.Patch[api.GoogleSelection]) (api.GoogleSync, error) {
	err := ledger.RetryIfStale(func() error {
		now, err := s.load(ctx, call)
		if err != nil {
			return err
		}
		if now.sync.Started && !api.Do.ApproveGooglePlan.Allows(call.Caller) { // A new selection can take access away.
			return directory.Errorf(directory.KindForbidden, "", "only an owner can change the selection once the sync has started")
		}
		in, err := ledger.ApplyPatch(patch, api.GoogleSelection(now.sync.GoogleSelection))
		if err != nil {
			return err
		}
		in.Groups = slices.Compact(slices.Sorted(slices.Values(in.Groups)))
		in.Patterns = slices.Compact(slices.Sorted(slices.Values(in.Patterns)))
		if err := s.checkSelection(ctx, now, &in); err != nil {
			return err
		}
		_, err = s.Propose(ctx, call, &command.SelectGoogle{ExpectVersion: now.sync.Version, GoogleSelection: directory.GoogleSelection(in)})
		return err
	})
	if err != nil {
		return api.GoogleSync{}, err
	}
	return s.get(ctx, call, api.None{})
}

// checkSelection asks Google about new groups, because a mistyped ID would deactivate the members of the group that was meant.
func (s *Service) checkSelection(ctx context.Context, now snapshot, in *api.GoogleSelection) error {
	if !in.Everybody && len(in.Groups)+len(in.Patterns) == 0 {
		return directory.Errorf(directory.KindInvalid, "groups", "select at least one group, or provision everybody")
	}
	if slices.Contains(in.Patterns, "") {
		return directory.Errorf(directory.KindInvalid, "patterns", "a pattern cannot be empty")
	}
	added := slices.DeleteFunc(slices.Clone(in.Groups), func(id string) bool { return isSelected(now.sync, id) })
	if len(added) == 0 {
		return nil
	}
	groups, err := s.fetchGroups(ctx, now)
	if err != nil {
		return err
	}
	for _, id := range added {
		if !slices.ContainsFunc(groups, func(g google.Group) bool { return g.ID == id }) {
			return directory.Errorf(directory.KindInvalid, "groups", "Google has no group with the ID %q", id)
		}
	}
	return nil
}

func isSelected(sync *directory.GoogleSync, group string) bool {
	_, found := slices.BinarySearch(sync.Groups, group)
	return found
}

func (s *Service) fetchGroups(ctx context.Context, now snapshot) (groups []google.Group, err error) {
	if err := checkAvailable(now.view, now.o); err != nil {
		return nil, err
	}
	client, err := s.openClient(now.o, now.sync)
	if err == nil {
		groups, err = client.Groups(ctx, now.sync.Customer)
	}
	if err != nil {
		return nil, explainGoogleError(err)
	}
	return groups, nil
}

func (s *Service) listGroups(ctx context.Context, call api.Call, _ api.None) (api.GoogleGroups, error) {
	now, err := s.load(ctx, call)
	if err != nil {
		return api.GoogleGroups{}, err
	}
	groups, err := s.fetchGroups(ctx, now)
	out := collections.Map(groups, func(g google.Group) api.GoogleGroup {
		return api.GoogleGroup{
			ID: g.ID, Name: groupName(g), Email: g.Email, Members: directMembers(g),
			Selected: isSelected(now.sync, g.ID), Matched: directory.MatchesGoogleGroup(now.sync.Patterns, groupName(g), g.Email),
		}
	})
	slices.SortFunc(out, func(a, b api.GoogleGroup) int {
		return cmp.Or(cmp.Compare(directory.Fold(a.Name), directory.Fold(b.Name)), cmp.Compare(a.ID, b.ID))
	})
	return api.GoogleGroups{Groups: out}, err
}

// disconnect also revokes the consent, so that the token in a backup no longer works.
func (s *Service) disconnect(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	now, err := s.load(ctx, call)
	if err != nil {
		return api.None{}, err
	}
	if _, err := s.Propose(ctx, call, &command.DisconnectGoogle{}); err != nil {
		return api.None{}, err
	}
	if token, err := s.openToken(now.sync); err == nil {
		client := google.Client{HTTP: s.HTTP, Credentials: google.Credentials{RefreshToken: token}}
		if err := client.Revoke(context.WithoutCancel(ctx)); err != nil {
			s.Logger.WarnContext(ctx, "cannot revoke a consent at Google", slog.String("organization", call.Organization), slog.Any("error", err))
		}
	}
	return api.None{}, nil
}

func (s *Service) request(ctx context.Context, call api.Call, r *command.RequestGoogleRun) (api.GoogleSync, error) {
	now, err := s.loadAvailable(ctx, call)
	if err == nil && now.o.Record().SCIMPaused {
		err = directory.Errorf(directory.KindConflict, "", "directory sync is paused; resume it first")
	}
	if err == nil {
		_, err = s.Propose(ctx, call, r)
	}
	if err != nil {
		return api.GoogleSync{}, err
	}
	return s.get(ctx, call, api.None{})
}

func (s *Service) requestRun(ctx context.Context, call api.Call, _ api.None) (api.GoogleSync, error) {
	return s.request(ctx, call, &command.RequestGoogleRun{})
}

func (s *Service) approve(ctx context.Context, call api.Call, in api.GoogleApproval) (api.GoogleSync, error) {
	if in.Plan == "" {
		return api.GoogleSync{}, directory.Errorf(directory.KindInvalid, "plan", "%s is required", "plan")
	}
	return s.request(ctx, call, &command.RequestGoogleRun{Approve: in.Plan})
}

func (s *Service) readmit(ctx context.Context, call api.Call, in api.GoogleReadmission) (api.GoogleSync, error) {
	if in.Email == "" {
		return api.GoogleSync{}, directory.Errorf(directory.KindInvalid, "email", "%s is required", "email")
	}
	now, err := s.loadAvailable(ctx, call)
	if err != nil {
		return api.GoogleSync{}, err
	}
	if !call.CanChangeOwners() {
		return api.GoogleSync{}, directory.Errorf(directory.KindForbidden, "", "only a caller who may change owners can readmit a user")
	}
	var account *google.User
	client, err := s.openClient(now.o, now.sync)
	if err == nil {
		account, err = client.User(ctx, in.Email)
	}
	switch {
	case errors.Is(err, google.ErrNotFound), err == nil && account.CustomerID != now.sync.Customer:
		return api.GoogleSync{}, directory.Errorf(directory.KindInvalid, "email", "Google has no user with this address")
	case err != nil:
		return api.GoogleSync{}, explainGoogleError(err)
	}
	org := now.sync.Organization
	keys := []directory.Hash{directory.GoogleKey(org, account.ID), directory.GoogleKey(org, directory.Fold(account.PrimaryEmail))}
	return s.request(ctx, call, &command.RequestGoogleRun{Readmit: keys})
}
