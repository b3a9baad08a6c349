package access

import (
	"domicile/admin/ledger"
	"domicile/internal/api"
)

// Operations returns the API operations that the service implements.
func (s *Service) Operations() []api.Handler {
	do := api.Do
	return []api.Handler{
		api.Bind(do.GetAccess, ledger.WithOrganization(s.Ledger, s.GetSettings)),
		api.Bind(do.PreviewAccess, s.PreviewSettings),
		api.Bind(do.PutAccess, s.PutSettings),
		api.Bind(do.TakeOverGroups, s.ReplaceDeletedGroups),
		api.Bind(do.ListAccessVersions, ledger.WithOrganization(s.Ledger, s.ListVersions)),
		api.Bind(do.ListGroups, s.ListGroups),
		api.Bind(do.GetUserAccess, s.GetUserAccess),
		api.Bind(do.GiveRole, s.AssignRole),
		api.Bind(do.TakeRole, s.RemoveRole),
		api.Bind(do.ExplainUserAccess, s.Explain),
		api.Bind(do.ListLosses, s.ListLosses),
		api.Bind(do.GetLoss, s.GetLoss),
		api.Bind(do.RestoreLoss, s.RestoreLoss),
		api.Bind(do.EndLossRestoration, s.EndRestoration),
		api.Bind(do.ListTeams, s.ListTeams),
		api.Bind(do.CreateTeam, s.CreateTeam),
		api.Bind(do.GetTeam, s.GetTeam),
		api.Bind(do.UpdateTeam, s.UpdateTeam),
		api.Bind(do.DeleteTeam, s.DeleteTeam),
		api.Bind(do.ListTeamMembers, s.ListMembers),
		api.Bind(do.PutTeamMember, s.PutMember),
		api.Bind(do.RemoveTeamMember, s.RemoveMember),
	}
}
