package pages

import (
	"errors"
	"maps"
	"net/url"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

var peoplePages = []Page{
	{Path: "/people", Title: "People", File: "people", Group: "Access", For: api.Do.ListUsers, Show: people, Acts: map[string]Act{
		"invite": ownersOnlyIfSure(invite), "hand-over": ticked("ids", sure(handOver, convertPeople("scim"))), "take": convertPeople("invited"),
	}},
	{Path: "/user-names", Title: "User names", File: "usernames", Group: noMenu, For: api.Do.RenameUsers, Show: userNames, Acts: map[string]Act{
		"rename": renameEverybody,
	}},
	{Path: "/people/:id", Title: "Person", File: "person", Group: noMenu, For: api.Do.GetUser, Show: person, Acts: map[string]Act{
		"save":     submit(api.Do.UpdateUser, Done{Text: "The person was updated."}),
		"activate": submit(api.Do.UpdateUser, Done{Text: "The person was activated."}),
		"reinvite": submit(api.Do.SendInvitation, Done{Text: "The invitation was sent again."}),
		"give":     ownersOnlyIfSure(giveRole),
		"take":     press(api.Do.TakeRole, Done{Text: "The role was removed."}, "role"),
		"delete":   deletePerson,
		"sign-out": press(api.Do.EndUserSessions, Done{Text: "All of their sessions have ended."}),
	}},
}

// peopleList is what people shows.
type peopleList struct {
	api.Users
	Query url.Values // what is searched for
	Roles []string
	Teams choices
	Lost  bool // there is no such team
	Count int  // of all pages; less than 0: more than anybody counts
	Next  string
}

// Asked returns what is searched for in one field.
func (l peopleList) Asked(field string) string { return l.Query.Get(field) }

// roles lists those that people can be given, the highest first, then the region's own. Everybody is a member anyway.
func (v *Visit) roles() ([]string, error) {
	own, err := ask(v, api.Do.ListRolesToGive, api.None{})
	all := []string{"owner", "administrator"}
	for _, role := range own.Roles {
		all = append(all, role.ID)
	}
	return all, err
}

func people(v *Visit) (any, error) {
	shown := peopleList{Query: v.Query}
	roles, err := v.roles()
	if err != nil {
		return nil, err
	}
	shown.Roles = append(roles, "member")
	teams, err := ask(v, api.Do.ListTeams, api.TeamQuery{Names: true, Paging: api.Paging{PageSize: 200}})
	if err != nil {
		return nil, err
	}
	shown.Teams.All = teams.Total
	for _, team := range teams.Teams {
		one := choice{team.Name, team.Name}
		if team.Twin {
			one.Value = team.ID
		}
		shown.Teams.First = append(shown.Teams.First, one)
	}
	shown.Teams.fit()
	query := maps.Clone(v.Query)
	query.Set("order", "name")
	shown.Users, err = askWith(v, api.Do.ListUsers, query)
	if refused, ok := errors.AsType[*directory.Error](err); ok && refused.Field == "team" {
		shown.Lost, err = true, nil
	}
	if shown.Count = -1; shown.Total != nil {
		shown.Count = *shown.Total
	} else if shown.Lost {
		shown.Count = 0
	}
	shown.Next = v.next("/people", shown.Users.NextPage)
	return shown, err
}

func invite(v *Visit) (Done, error) {
	user, err := askWith(v, api.Do.InviteUser, v.Form)
	if directory.KindOf(err) == directory.KindConflict {
		same, _ := ask(v, api.Do.ListUsers, api.UserQuery{Named: strings.TrimSpace(v.Form.Get("email"))})
		for _, there := range same.Users {
			return Done{There: "/people/" + there.ID}, directory.Errorf(directory.KindConflict, "email", "%s is here already", there.UserName)
		}
	}
	return Done{Text: "%s was invited.", About: []any{user.UserName}, To: "/people/" + user.ID}, err
}

var newOwner = question{
	Title: "Make %s an owner?", Text: "Owners have full access to the organization: they can change sign-in settings, and add and remove other owners.", Button: "Make owner",
}

// ownersOnlyIfSure asks before somebody becomes an owner.
func ownersOnlyIfSure(act Act) Act {
	return func(v *Visit) (Done, error) {
		if v.Form.Get("role") != "owner" {
			return act(v)
		}
		asked := newOwner
		if asked.About = v.Form.Get("email"); v.ID != "" {
			asked.About = v.actor("user:"+v.ID, make(map[string]doer)).Name
		}
		return sure(asked, act)(v)
	}
}

var handOver = question{
	Title: "Hand over to the identity provider?", Button: "Hand over",
	Text: "They will sign in through your identity provider, and no longer with a passkey or a code by mail. People without an account there will lose access. You can then change names, addresses and groups only there. You can undo this.",
}

// convertPeople hands those who are ticked over to the identity provider, or takes them from it.
func convertPeople(to string) Act {
	return func(v *Visit) (Done, error) {
		converted, err := ask(v, api.Do.ConvertUsers, api.UserConversion{IDs: v.Form["ids"], To: to})
		text := "%d people are now managed manually. Their access has not changed."
		if to == "scim" {
			text = "%d people are now managed by your identity provider."
		}
		return Done{Text: text, About: []any{converted.Converted}}, err
	}
}

// planOfNames is what userNames shows: the first names that would change.
type planOfNames struct {
	api.UserRenamingResult
	Collisions []collision
}

// collision is two people who would have the same name.
type collision struct {
	api.RenamingCollision
	Name, WithName string
}

// maxPlanned bounds the rows of each list.
const maxPlanned = 50

func userNames(v *Visit) (any, error) {
	plan, err := ask(v, api.Do.RenameUsers, api.UserRenaming{DryRun: true})
	shown, names := planOfNames{UserRenamingResult: plan}, make(map[string]doer)
	shown.Renames = plan.Renames[:min(len(plan.Renames), maxPlanned)]
	for _, c := range plan.Collisions[:min(len(plan.Collisions), maxPlanned)] {
		shown.Collisions = append(shown.Collisions, collision{c, v.actor("user:"+c.ID, names).Name, v.actor("user:"+c.With, names).Name})
	}
	return shown, err
}

func renameEverybody(v *Visit) (Done, error) {
	done, err := ask(v, api.Do.RenameUsers, api.UserRenaming{})
	return Done{Text: "%d people now have their e-mail address as user name.", About: []any{done.Count}, To: "/people"}, err
}

// onePerson is what person shows.
type onePerson struct {
	api.UserWithGroups
	Details  []attributeShown
	Access   api.UserAccess
	Roles    []string            // that can be given
	Sessions []api.PersonSession // empty also for those who may not see them
	Lack     *lack               // nil: nobody asked
	IsOwner  bool                // the visitor
}

// Locked reports whether only the identity provider can change the person.
func (p onePerson) Locked() bool { return p.Source == "scim" }

// Address returns the primary address; empty where there is none.
func (p onePerson) Address() string { return strings.Join(p.Emails[:min(len(p.Emails), 1)], "") }

func person(v *Visit) (any, error) {
	user, err := ask(v, api.Do.GetUser, api.None{}, v.ID)
	if err != nil {
		return nil, err
	}
	shown := onePerson{UserWithGroups: user, IsOwner: v.Caller.Authority.May(api.Owner)}
	if shown.Roles, err = v.roles(); err != nil {
		return nil, err
	}
	if shown.Access, err = ask(v, api.Do.GetUserAccess, api.None{}, v.ID); err != nil {
		return nil, err
	}
	if shown.Details, err = v.attributesOf(v.ID); err != nil {
		return nil, err
	}
	if api.Do.ListSessions.May(v.Caller) {
		sessions, err := ask(v, api.Do.ListSessions, api.SessionQuery{User: v.ID})
		if err != nil {
			return nil, err
		}
		shown.Sessions = sessions.Sessions
	}
	if what := strings.TrimSpace(v.Query.Get("lacks")); what != "" {
		if shown.Lack, err = shown.lacks(v, what); err != nil {
			return nil, err
		}
	}
	return shown, nil
}

func giveRole(v *Visit) (Done, error) {
	if v.Form.Get("role") == "" {
		return Done{}, directory.Errorf(directory.KindInvalid, "role", "choose a role")
	}
	_, err := askWith(v, api.Do.GiveRole, v.Form, v.ID, v.Form.Get("role"))
	return Done{Text: "The role was assigned."}, err
}

func deletePerson(v *Visit) (Done, error) {
	_, err := ask(v, api.Do.DeleteUser, api.UserDeletion{}, v.ID)
	return Done{Text: "The person was removed. You can restore them.", To: "/people", Undo: "/restore"}, err
}
