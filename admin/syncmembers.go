package admin

import (
	"cmp"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// toAPISyncMembers looks up the current names of members. It returns nil if there are no members.
func toAPISyncMembers(o *state.Organization, members directory.SyncMembers) *api.SyncMembers {
	if members.Count == 0 {
		return nil
	}
	out := &api.SyncMembers{Count: int(members.Count)}
	for _, number := range members.First {
		if member, ok := lookupMember(o, number); ok {
			out.Members = append(out.Members, member)
		}
	}
	return out
}

// findRequestMentions returns the users and groups whose IDs appear in the stored request of a row, other than the row's subject.
func findRequestMentions(o *state.Organization, row *directory.SyncRow) (mentions []api.Mention) {
	for _, key := range row.SearchKeys() {
		id, isImported := o.ResolveSCIMID(false, key)
		if !isImported {
			id = directory.ResourceID(key)
		}
		number, exists := o.NumberOf(id)
		if !exists || id == row.ID {
			continue
		}
		if member, ok := lookupMember(o, number); ok {
			mentions = append(mentions, member)
		}
	}
	return mentions
}

func lookupMember(o *state.Organization, number directory.Number) (api.Mention, bool) {
	if user, ok := o.UserByNumber(number); ok {
		return api.Mention{ID: string(user.ID), Kind: "user", Name: cmp.Or(user.DisplayName, user.UserName)}, true
	}
	if group, ok := o.GroupByNumber(number); ok {
		return api.Mention{ID: string(group.ID), Kind: "group", Name: group.DisplayName}, true
	}
	if deleted, ok := o.DeletedUserByNumber(number); ok {
		user := deleted.User
		return api.Mention{ID: string(user.ID), Kind: "deleted_user", Name: cmp.Or(user.DisplayName, user.UserName)}, true
	}
	return api.Mention{}, false
}
