package pages

import (
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

var restorePages = []Page{
	{Path: "/restore", Title: "Restore", File: "restore", Group: "Access", For: api.Do.ListDeletedUsers, Show: restorable, Acts: map[string]Act{
		"restore": restorePerson,
		"erase":   press(api.Do.EraseUser, Done{Text: "The person was erased permanently."}, "user"),
	}},
	{Path: "/restore/:id", Title: "Lost access", File: "loss", Group: noMenu, For: api.Do.GetLoss, Show: loss, Acts: map[string]Act{
		"restore": ticked("users", restoreLoss), "restore-step": restoreStep, "restore-all": sure(everybodyBack, restoreEverybody), "end": endRestoration,
	}},
}

// canBeBack is what restorable shows: all that can be brought back.
type canBeBack struct {
	People     []deletedPerson
	NextPeople string
	Losses     []api.Loss // empty also for those who may not see them
	NextLosses string
	Erases     bool // the visitor may erase people for good
}

// deletedPerson is somebody who was removed.
type deletedPerson struct {
	api.UserWithGroups
	By doer
}

// restorable lists people and losses, each with pages of its own: "losses" turns those of losses.
func restorable(v *Visit) (any, error) {
	people, err := askWith(v, api.Do.ListDeletedUsers, v.Query)
	if err != nil {
		return nil, err
	}
	shown := canBeBack{NextPeople: v.next("/restore", people.NextPage), Erases: api.Do.EraseUser.May(v.Caller)}
	names := make(map[string]doer)
	for _, user := range people.Users {
		shown.People = append(shown.People, deletedPerson{user, v.actor(user.Deleted.Actor, names)})
	}
	if api.Do.ListLosses.May(v.Caller) {
		losses, err := ask(v, api.Do.ListLosses, api.Paging{PageToken: v.Query.Get("losses")})
		if err != nil {
			return nil, err
		}
		shown.Losses = losses.Losses
		if losses.NextPageToken != "" {
			shown.NextLosses = "?losses=" + losses.NextPageToken
		}
	}
	return shown, nil
}

func restorePerson(v *Visit) (Done, error) {
	user, err := ask(v, api.Do.RestoreUser, api.None{}, v.Form.Get("user"))
	return Done{Text: "%s was restored.", About: []any{user.UserName}, To: "/people/" + user.ID}, err
}

// oneLoss is what loss shows.
type oneLoss struct {
	api.LossWithPeople
	Next  string
	Steps []lossStep
}

// lossStep is what happened once.
type lossStep struct {
	api.LossStep
	By         doer
	From, Till string // exactly
}

func loss(v *Visit) (any, error) {
	found, err := askWith(v, api.Do.GetLoss, v.Query, v.ID)
	shown, people := oneLoss{LossWithPeople: found, Next: v.next("/restore/"+v.ID, found.NextPage)}, make(map[string]doer)
	for _, step := range found.Steps {
		shown.Steps = append(shown.Steps, lossStep{step, v.actor(step.Actor, people), step.At.Format(time.RFC3339Nano), step.Last.Format(time.RFC3339Nano)})
	}
	return shown, err
}

var everybodyBack = question{
	Title: "Restore access for everybody?", Button: "Restore all",
	Text: "This restores all lost group memberships, teams and roles, including those that were removed on purpose. You can undo it.",
}

func restoreEverybody(v *Visit) (Done, error) {
	v.Form.Del("users") // some may be ticked
	return restoreLoss(v)
}

// restoreStep restores what was lost by one of the steps.
func restoreStep(v *Visit) (Done, error) {
	var in api.LossRestoration
	for name, at := range map[string]**time.Time{"since": &in.Since, "until": &in.Until} {
		moment, err := time.Parse(time.RFC3339Nano, v.Form.Get(name))
		if err != nil {
			return Done{}, directory.Errorf(directory.KindInvalid, name, "this is not a time")
		}
		*at = &moment
	}
	if group := v.Form.Get("group"); group != "" {
		in.Groups = []string{group}
	}
	restored, err := ask(v, api.Do.RestoreLoss, in, v.ID)
	return isBack(&restored), err
}

func restoreLoss(v *Visit) (Done, error) {
	restored, err := askWith(v, api.Do.RestoreLoss, v.Form, v.ID)
	return isBack(&restored), err
}

func isBack(restored *api.LossRestored) Done {
	if restored.LeftOut > 0 {
		return Done{Text: "Access was restored, except for %d people who are deactivated or deleted.", About: []any{restored.LeftOut}}
	}
	return Done{Text: "Access was restored."}
}

func endRestoration(v *Visit) (Done, error) {
	_, err := ask(v, api.Do.EndLossRestoration, api.RestorationEnd{}, v.ID)
	return Done{Text: "The restored access was removed."}, err
}
