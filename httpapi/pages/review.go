package pages

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// reviewed is what review shows: whom a draft would give and take something.
type reviewed struct {
	api.AccessPreview
	Draft    string // as JSON
	Everyone string // more than everybody is now; empty: not more
	Changes  []changed
	AllTeams int    // that change; Teams has the first of them
	Was      *seen  // what an outdated review said
	URL      string // of the review
	Form     string // of the rules' form
}

const maxTeamsShown = 100

// MoreTeams returns how many teams change besides those that are shown.
func (r reviewed) MoreTeams() int { return r.AllTeams - len(r.Teams) }

// seen is how many people a review before spoke of.
type seen struct{ Gain, Lose string }

// changed is somebody whose access changes.
type changed struct {
	ID, UserName string
	Gains, Loses []place
}

// place is a role in the organization, or in a team.
type place struct{ Team, Name, Role string }

func review(v *Visit) (any, error) {
	in, _, err := draft(v)
	if err != nil {
		return nil, err
	}
	present, err := ask(v, api.Do.GetAccess, api.None{})
	if err != nil {
		return nil, err
	}
	preview, err := ask(v, api.Do.PreviewAccess, api.AccessTrial{AccessFields: in.AccessFields, Conversion: converted(v), Paging: api.Paging{PageSize: 20, PageToken: v.Query.Get("page_token")}})
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(in)
	if err != nil {
		return nil, err
	}
	shown := reviewed{AccessPreview: preview, Draft: string(text), URL: v.URL("/rules/review"), Form: v.URL("/rules")}
	shown.AllTeams, shown.Teams = len(preview.Teams), preview.Teams[:min(len(preview.Teams), maxTeamsShown)]
	if next := everyone(&in.AccessFields); directory.RoleID(next).Rank() > directory.RoleID(everyone(&present.AccessFields)).Rank() {
		shown.Everyone = next
	}
	if was := v.Form.Get("preview"); was != "" && was != preview.Digest {
		shown.Was = &seen{v.Form.Get("gain"), v.Form.Get("lose")}
	}
	for i := range preview.Page {
		p := &preview.Page[i]
		before, after := placesOf(&p.Before), placesOf(&p.After)
		shown.Changes = append(shown.Changes, changed{p.ID, p.UserName, without(after, before), without(before, after)})
	}
	return shown, nil
}

// converted are people who were invited, and whom the identity provider takes over in the same step.
func converted(v *Visit) api.Conversion { return api.Conversion{Convert: v.Form["convert"]} }

// everyone is what everybody is by rules.
func everyone(in *api.AccessFields) string {
	role := in.Auto.DefaultRole
	if in.Mode == "manual" {
		role = in.Manual.DefaultRole
	}
	if role == "" {
		return "member"
	}
	return role
}

// placesOf lists what somebody has. Everybody is a member.
func placesOf(a *api.UserAccess) (all []place) {
	for _, role := range append([]string{a.Role}, a.Roles...) {
		if role != "" && role != "member" {
			all = append(all, place{Role: role})
		}
	}
	for _, team := range a.Teams {
		all = append(all, place{team.ID, team.Name, team.Role})
	}
	return all
}

func without(all, others []place) []place {
	return slices.DeleteFunc(slices.Clone(all), func(p place) bool { return slices.Contains(others, p) })
}

func reviewRules(v *Visit) (Done, error) {
	if _, said, err := draft(v); said != nil || err != nil {
		return Done{}, cmp.Or(err, said)
	}
	shown, err := review(v)
	return Done{Once: shown, File: "review"}, err
}

// applyRules puts a draft in force. A visitor who takes something away types how many people that concerns. The form has the numbers of
// the review, and they still hold if PutAccess accepts its digest, so the page needs no preview of its own.
func applyRules(v *Visit) (Done, error) {
	in, said, err := draft(v)
	if said != nil || err != nil {
		return Done{}, cmp.Or(err, said)
	}
	gain, _ := strconv.Atoi(v.Form.Get("gain"))
	lose, _ := strconv.Atoi(v.Form.Get("lose"))
	if lose > 0 && v.Form.Get("losing") != strconv.Itoa(lose) {
		return Done{}, directory.Errorf(directory.KindInvalid, "losing", "enter %d to confirm that this many people lose access", lose)
	}
	before, err := ask(v, api.Do.GetAccess, api.None{})
	if err != nil {
		return Done{}, err
	}
	after, err := ask(v, api.Do.PutAccess, api.AccessChange{
		AccessFields: in.AccessFields, Confirm: v.Form.Get("confirm"), Conversion: converted(v), Version: in.Version, Preview: v.Form.Get("preview"),
	})
	done := Done{Text: "The mappings were updated. %d people gained access, %d lost access.", About: []any{gain, lose}, To: "/rules"}
	if after.Version != before.Version {
		done.Undo = "/rules/review?version=" + strconv.FormatUint(before.Version, 10)
	}
	return done, err
}
