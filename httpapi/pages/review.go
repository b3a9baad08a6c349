package pages

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// reviewData is what review shows: whom a draft would give and take something.
type reviewData struct {
	api.AccessPreview
	Draft    string // as JSON
	Everyone string // more than everybody is now; empty: not more
	Changes  []userAccessChange
	AllTeams int             // that change; Teams has the first of them
	Was      *previousCounts // what an outdated review said
	URL      string          // of the review
	Form     string          // of the rules' form
}

const maxTeamsShown = 100

// MoreTeams returns how many teams change besides those that are shown.
func (r reviewData) MoreTeams() int { return r.AllTeams - len(r.Teams) }

// previousCounts is how many people a review before spoke of.
type previousCounts struct{ Gain, Lose string }

// userAccessChange is somebody whose access changes.
type userAccessChange struct {
	ID, UserName string
	Gains, Loses []scopedRole
}

// scopedRole is a role in the organization, or in a team.
type scopedRole struct{ Team, Name, Role string }

func showReview(v *Request) (any, error) {
	in, _, err := readDraft(v)
	if err != nil {
		return nil, err
	}
	current, err := runOp(v, api.Do.GetAccess, api.None{})
	if err != nil {
		return nil, err
	}
	preview, err := runOp(v, api.Do.PreviewAccess, api.AccessTrial{AccessFields: in.AccessFields, Conversion: selectedConversions(v), Paging: api.Paging{PageSize: 20, PageToken: v.Query.Get("page_token")}})
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(in)
	if err != nil {
		return nil, err
	}
	data := reviewData{AccessPreview: preview, Draft: string(text), URL: v.URL("/rules/review"), Form: v.URL("/rules")}
	data.AllTeams, data.Teams = len(preview.Teams), preview.Teams[:min(len(preview.Teams), maxTeamsShown)]
	if next := defaultRole(&in.AccessFields); directory.RoleID(next).Rank() > directory.RoleID(defaultRole(&current.AccessFields)).Rank() {
		data.Everyone = next
	}
	if digest := v.Form.Get("preview"); digest != "" && digest != preview.Digest {
		data.Was = &previousCounts{v.Form.Get("gain"), v.Form.Get("lose")}
	}
	for i := range preview.Page {
		p := &preview.Page[i]
		before, after := scopedRolesOf(&p.Before), scopedRolesOf(&p.After)
		data.Changes = append(data.Changes, userAccessChange{p.ID, p.UserName, subtractRoles(after, before), subtractRoles(before, after)})
	}
	return data, nil
}

// selectedConversions are people who were invited, and whom the identity provider takes over in the same step.
func selectedConversions(v *Request) api.Conversion {
	return api.Conversion{Convert: v.Form["convert"]}
}

// defaultRole is what everybody is by rules.
func defaultRole(in *api.AccessFields) string {
	role := in.Auto.DefaultRole
	if in.Mode == "manual" {
		role = in.Manual.DefaultRole
	}
	if role == "" {
		return "member"
	}
	return role
}

// scopedRolesOf lists what somebody has. Everybody is a member.
func scopedRolesOf(a *api.UserAccess) (all []scopedRole) {
	for _, role := range append([]string{a.Role}, a.Roles...) {
		if role != "" && role != "member" {
			all = append(all, scopedRole{Role: role})
		}
	}
	for _, team := range a.Teams {
		all = append(all, scopedRole{team.ID, team.Name, team.Role})
	}
	return all
}

func subtractRoles(all, others []scopedRole) []scopedRole {
	return slices.DeleteFunc(slices.Clone(all), func(p scopedRole) bool { return slices.Contains(others, p) })
}

func reviewMappings(v *Request) (Result, error) {
	if _, conflict, err := readDraft(v); conflict != nil || err != nil {
		return Result{}, cmp.Or(err, conflict)
	}
	data, err := showReview(v)
	return Result{Data: data, File: "review"}, err
}

// applyMappings puts a draft in force. A visitor who takes something away types how many people that concerns. The form has the numbers of
// the review, and they still hold if PutAccess accepts its digest, so the page needs no preview of its own.
func applyMappings(v *Request) (Result, error) {
	in, conflict, err := readDraft(v)
	if conflict != nil || err != nil {
		return Result{}, cmp.Or(err, conflict)
	}
	gain, _ := strconv.Atoi(v.Form.Get("gain"))
	lose, _ := strconv.Atoi(v.Form.Get("lose"))
	if lose > 0 && v.Form.Get("losing") != strconv.Itoa(lose) {
		return Result{}, directory.Errorf(directory.KindInvalid, "losing", "enter %d to confirm that this many people lose access", lose)
	}
	before, err := runOp(v, api.Do.GetAccess, api.None{})
	if err != nil {
		return Result{}, err
	}
	after, err := runOp(v, api.Do.PutAccess, api.AccessChange{
		AccessFields: in.AccessFields, Confirm: v.Form.Get("confirm"), Conversion: selectedConversions(v), Version: in.Version, Preview: v.Form.Get("preview"),
	})
	done := Result{Text: "The mappings were updated. %d people gained access, %d lost access.", Args: []any{gain, lose}, Redirect: "/rules"}
	if after.Version != before.Version {
		done.UndoPath = "/rules/review?version=" + strconv.FormatUint(before.Version, 10)
	}
	return done, err
}
