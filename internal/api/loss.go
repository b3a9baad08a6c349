package api

import "time"

// LossOperations are the operations that list and restore access that users have lost.
type LossOperations struct {
	ListLosses         Operation[Paging, Losses]                `call:"GET /organizations/:id/losses" may:"owner teams:read" doc:"List what was taken away from people, the last first" more:"By the identity provider: places in groups, and accounts that were deactivated or deleted. By it or anybody: teams and roles. They are kept for 30 days. What the identity provider, or one person, takes without a pause of ten minutes is one loss, for an hour at most."`
	GetLoss            Operation[Paging, LossWithPeople]        `call:"GET /organizations/:id/losses/:loss" may:"owner teams:read" doc:"Tell who lost what, when, by whom and why"`
	RestoreLoss        Operation[LossRestoration, LossRestored] `call:"POST /organizations/:id/losses/:loss/restore" may:"owner teams:write" doc:"Give people back what they lost, or a part of it" is:"refuses=409" more:"Places in groups stand beside what the identity provider says, marked, until it adds the person again or the restoration is ended; teams and roles are given by hand, until a group gives them again. SCIM answers what the provider last said. Nobody is reactivated; deleted users are restored one by one."`
	EndLossRestoration Operation[RestorationEnd, None]          `call:"DELETE /organizations/:id/losses/:loss/restore" may:"owner teams:write" doc:"Take away again what was restored"`
}

// Loss is the access that the identity provider or one user removed in a single series of changes.
type Loss struct {
	ID          string    `json:"id"`
	Begun       time.Time `json:"begun_at" label:"begun"`
	Last        time.Time `json:"last_at" label:"last"`
	Actor       string    `json:"actor" label:"by" doc:"Who began it: a token or client of the identity provider's, or a person."`
	People      int       `json:"people" doc:"How many lost something."`
	Memberships int       `json:"memberships" doc:"Places in groups that they lost."`
	Much        bool      `json:"much" doc:"It was more than the guard lets pass: owner and operator were told."`
	Partial     bool      `json:"partial,omitempty" doc:"The oldest of it is not kept any more, to make room."`
	Restored    int       `json:"restored" doc:"Places in groups that were restored and still stand beside what the identity provider says, and teams and roles that were given back."`
	RestoredBy  string    `json:"restored_by,omitempty" label:"restored by"`
	Until       time.Time `json:"restorable_until" label:"restorable until"`
	LossCause             // the cause that affected the most users
}

// LossCause describes why access was lost.
type LossCause struct {
	Why string `json:"why,omitempty" doc:"What took it away, in words; of a loss, what took something from the most people."`

	Reason string `json:"-"` // format string of Why, for translation
	Values []any  `json:"-"`
}

// Losses is a page of losses, newest first.
type Losses struct {
	Losses []Loss `json:"losses"`
	NextPage
}

// LossWithPeople is a loss with a page of the affected users.
type LossWithPeople struct {
	Loss
	Steps []LossStep   `json:"steps" label:"-" doc:"What happened, the first first, up to 200."`
	Users []LossOfUser `json:"users" label:"-" doc:"A page of those who lost something. Who was erased since is missing."`
	NextPage
}

// LossStep is a part of a loss: a series of changes with the same cause that are less than ten seconds apart.
type LossStep struct {
	At      time.Time `json:"at"`
	Last    time.Time `json:"last_at"`
	Actor   string    `json:"actor"`
	Request string    `json:"request_id,omitempty" doc:"Of the first request."`
	Group   string    `json:"group_id,omitempty" doc:"Through which it was lost."`
	People  int       `json:"people"`
	LossCause
}

// LossOfUser is the access that one user lost.
type LossOfUser struct {
	ID       string      `json:"id"`
	UserName string      `json:"user_name"`
	State    string      `json:"state" is:"enum=active|deactivated|deleted" doc:"What the user is now. Memberships are restored for active users only."`
	Account  string      `json:"account,omitempty" is:"enum=deactivated|deleted" doc:"Given where the account itself was taken away."`
	Groups   []LostGroup `json:"groups"`
	Lost     []LostThing `json:"lost" doc:"All that the person lost, the first first."`
}

// LostThing is an account, group membership, team membership or role that a user lost.
type LostThing struct {
	What    string     `json:"what" is:"enum=account|group|team|role" doc:"group: a place in a group, with what the group leads to; team, role: lost without that."`
	ID      string     `json:"id,omitempty" doc:"Of the group or team."`
	Name    string     `json:"name,omitempty"`
	Role    string     `json:"role,omitempty" doc:"In the team or the organization."`
	Now     string     `json:"now" is:"enum=lost|restored|returned" doc:"restored: an owner gave it back; returned: the person has it again without that."`
	At      *time.Time `json:"at,omitempty" doc:"Not known of what was lost before v0.6."`
	Actor   string     `json:"actor,omitempty" label:"by"`
	Request string     `json:"request_id,omitempty" label:"request" doc:"Of the identity provider's request that did it."`
	LossCause
}

// LostGroup is a group from which a user was removed.
type LostGroup struct {
	ID          string `json:"id,omitempty" doc:"Missing where it is not known any more what the group was."`
	DisplayName string `json:"display_name,omitempty"`
	Now         string `json:"now" is:"enum=lost|restored|returned" doc:"lost: the person is not in the group; restored: an owner restored the place; returned: the identity provider gave it back."`
}

// LossRestoration selects the parts of a loss to restore. Only access that matches all filters is restored.
type LossRestoration struct {
	Users  []string   `json:"users" is:"items=1000 length=128 text=word" doc:"Ids of those who get back what they lost; none: everybody."`
	Groups []string   `json:"groups" is:"items=100 length=200 text=name" doc:"Only what was lost through these groups: their names, then or now, or ids."`
	Since  *time.Time `json:"since" doc:"Only what was lost at this time or later."`
	Until  *time.Time `json:"until" doc:"Only what was lost at this time or before."`
}

// LossRestored is the result of restoring a loss.
type LossRestored struct {
	Loss
	LeftOut int `json:"left_out" label:"left out" doc:"How many people got nothing back, because they are deactivated or deleted."`
}

// RestorationEnd selects the user whose restored access is removed.
type RestorationEnd struct {
	User string `json:"user" is:"length=128 text=word" doc:"Only for this user; not given: for everybody."`
}
