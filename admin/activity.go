package admin

import (
	"context"

	"domicile/admin/access"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// getCounts returns the size of an organization. Its cost does not depend on the number of users.
func (s *Service) getCounts(_ context.Context, call api.Call, o *state.Organization, _ api.None) (api.Counts, error) {
	var out api.Counts
	out.ActiveUsers, out.DeactivatedUsers = o.UserCountsByStatus()
	if api.Do.ListGroups.Allows(call.Caller) {
		out.Groups = new(o.GroupCount(directory.SourceSCIM) + o.GroupCount(directory.SourceJIT))
	}
	if api.Do.ListTeams.Allows(call.Caller) {
		out.Teams = new(collections.Count(access.IterateTeams(o, "")))
	}
	return out, nil
}

// getActivity returns an organization's daily counts.
func (s *Service) getActivity(ctx context.Context, call api.Call, _ api.None) (api.Activity, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.Activity{}, err
	}
	start, _ := o.ActivityStart()
	// The ledger's clock stands still between writes, and can be ahead of this node's.
	today := max(directory.Time(s.deps.Now().UnixMicro()), view.Timestamp()).DaysSinceEpoch()
	out := api.Activity{Since: start.UTCOrNil()}
	for day := today - directory.ActivityDays + 1; day <= today; day++ {
		row := api.ActivityDay{Start: directory.StartOfDay(day).UTC()}
		if day >= start.DaysSinceEpoch() {
			counts := o.ActivityOn(day)
			row.Counts = &api.ActivityCounts{
				SignedIn:    int(counts[directory.ActivitySignIn]),
				Refused:     int(counts[directory.ActivityRefusal]),
				Created:     int(counts[directory.ActivityCreated]),
				Updated:     int(counts[directory.ActivityUpdated]),
				Deactivated: int(counts[directory.ActivityDeactivated]),
				Failed:      int(counts[directory.ActivityFailed]),
			}
		}
		out.Days = append(out.Days, row)
	}
	return out, nil
}
