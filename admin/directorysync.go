package admin

import (
	"context"
	"iter"
	"slices"
	"strings"

	"domicile/admin/input"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/paging"
)

// syncStep is a state transition in an organization's request to enable directory sync (SCIM).
// api.DirectorySyncOperations defines who may perform each transition.
type syncStep struct {
	verb string
	from []directory.ProvisioningState
	to   directory.ProvisioningState
}

var (
	syncRequest  = syncStep{"requested", []directory.ProvisioningState{directory.SCIMOff}, directory.SCIMRequested}
	syncWithdraw = syncStep{
		"withdrawn", []directory.ProvisioningState{directory.SCIMRequested, directory.SCIMApproved}, directory.SCIMOff,
	}
	syncReturn   = syncStep{"returned", []directory.ProvisioningState{directory.SCIMRequested}, directory.SCIMOff}
	syncApprove  = syncStep{"approved", []directory.ProvisioningState{directory.SCIMRequested}, directory.SCIMApproved}
	syncActivate = syncStep{"activated", []directory.ProvisioningState{directory.SCIMApproved}, directory.SCIMActive}
)

// newSyncStepHandler returns the API method that performs a step of a directory sync request. The method fails with
// KindForbidden if the organization's plan does not include SCIM. It fails with KindConflict if the step is not allowed
// in the current state, or if single sign-on is not set up yet.
func (s *Service) newSyncStepHandler(step syncStep) api.Method[api.None, api.Organization] {
	return func(ctx context.Context, call api.Call, _ api.None) (api.Organization, error) {
		return s.applySyncStep(ctx, call, step, "")
	}
}

// newSyncReviewHandler is like newSyncStepHandler, but for the operator, who can attach a note to the step.
func (s *Service) newSyncReviewHandler(step syncStep) api.Method[api.ProvisioningReview, api.Organization] {
	return func(ctx context.Context, call api.Call, in api.ProvisioningReview) (api.Organization, error) {
		note := input.NormalizeNote(in.Note)
		if err := input.ValidateNote(note, step.to == directory.SCIMOff); err != nil {
			return api.Organization{}, err
		}
		return s.applySyncStep(ctx, call, step, note)
	}
}

func (s *Service) applySyncStep(ctx context.Context, call api.Call, step syncStep, note string) (api.Organization, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.Organization{}, err
	}
	next := *o.Record()
	if !slices.Contains(step.from, next.SCIM) {
		return api.Organization{}, directory.Errorf(directory.KindConflict, "scim", "SCIM is %s and cannot be %s",
			next.SCIM, step.verb)
	}
	from := next.SCIM
	next.SCIM = step.to
	if err := validateProvisioningChange(view.Settings(), o, &next); err != nil {
		return api.Organization{}, err
	}
	if _, err := s.Propose(ctx, call, &command.StepProvisioning{From: from, To: step.to, Note: note}); err != nil {
		return api.Organization{}, err
	}
	return s.getOrganization(ctx, call, api.None{})
}

// Values of api.Review.Kind.
const (
	reviewConnection    = "connection"
	reviewDirectorySync = "directory_sync"
)

// listPendingReviews returns a page of the requests that await the operator's review, sorted by organization. An
// organization's directory sync request is listed before its connection requests.
func (s *Service) listPendingReviews(ctx context.Context, _ api.Call, in api.Paging) (api.Reviews, error) {
	size, after, err := paging.Parse(in)
	if err != nil {
		return api.Reviews{}, err
	}
	org, id, ok := strings.Cut(after, "/")
	if after != "" && !ok {
		return api.Reviews{}, paging.InvalidTokenError()
	}
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.Reviews{}, err
	}
	rest := collections.Filter(findPendingReviews(view, directory.OrganizationID(org)), func(r *api.Review) bool {
		return r.Organization.ID > org || r.Organization.ID == org && r.ID > id
	})
	page, next := paging.TakePage(rest, size, func(r *api.Review) string { return r.Organization.ID + "/" + r.ID })
	return api.Reviews{NextPage: next, Reviews: collections.Map(page, func(r *api.Review) api.Review { return *r })}, nil
}

// findPendingReviews iterates over the requests that await review, starting with those of the given organization.
func findPendingReviews(view *state.View, from directory.OrganizationID) iter.Seq[*api.Review] {
	awaitsReview := func(s state.Summary) bool {
		return s.SyncRequested || s.HasConnectionRequestIn(directory.ConnectionRequestSubmitted)
	}
	return func(yield func(*api.Review) bool) {
		for o := range view.SelectOrganizations(from, awaitsReview) {
			org := o.Record()
			requester := api.ConnectionRequestOwner{ID: string(org.ID), Slug: org.Slug, Name: org.Name}
			if org.SCIM == directory.SCIMRequested && !yield(&api.Review{
				Organization: requester, Kind: reviewDirectorySync, DirectorySync: true, Since: org.SCIMSince.UTCOrNil(),
			}) {
				return
			}
			for r := range o.ConnectionRequests() {
				if r.State == directory.ConnectionRequestSubmitted && !yield(&api.Review{
					Organization:  requester,
					Kind:          reviewConnection,
					DirectorySync: r.DirectorySync,
					ID:            string(r.ID),
					Issuer:        r.Issuer,
					Version:       r.Version,
					Since:         r.Modified.UTCOrNil(),
				}) {
					return
				}
			}
		}
	}
}
