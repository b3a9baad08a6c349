package admin

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// putReferenceIDs sets the reference IDs of users and teams. A reference ID identifies the user or team in the
// operator's own systems. The error is KindForbidden if the request includes teams and the caller lacks the teams:write
// permission. It is KindConflict if an ID is already in use.
func (s *Service) putReferenceIDs(ctx context.Context, call api.Call, in api.References) (api.None, error) {
	if len(in.Teams) > 0 && !call.HasScope("teams:write") {
		return api.None{}, directory.Errorf(directory.KindForbidden, "teams",
			"setting a team's reference ID requires the teams:write permission")
	}
	p := new(command.PutReferences)
	for _, r := range in.Users {
		p.References = append(p.References, directory.Reference{Kind: directory.ReferenceUser, ID: r.ID, Value: r.ReferenceID})
	}
	for _, r := range in.Teams {
		p.References = append(p.References, directory.Reference{Kind: directory.ReferenceTeam, ID: r.ID, Value: r.ReferenceID})
	}
	_, err := s.Propose(ctx, call, p)
	return api.None{}, err
}
