package admin

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// putReferenceIDs gives users and teams the SaaS's own ids. Errors: KindInvalid, KindNotFound, KindTooLarge; KindForbidden for teams without
// the right; KindConflict where another one has the id.
func (s *Service) putReferenceIDs(ctx context.Context, call api.Call, in api.References) (api.None, error) {
	if len(in.Teams) > 0 && !call.HasScope("teams:write") {
		return api.None{}, directory.Errorf(directory.KindForbidden, "teams", "reference ids of teams need the right teams:write")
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
