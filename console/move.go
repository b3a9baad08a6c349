package console

import "domicile/internal/api"

var movePages = []Page{
	{
		Path: "/move", Title: "Hosting region", Section: sectionSettings, File: "move",
		Requires: anyOf{api.Do.ConsentToMove.Spec, forStaff(api.Do.GetMove.Spec)},
		Guide:    "docs/customers/hosting-region.md",
		APICall:  api.Do.GetMove.Spec, Show: showMove, Actions: map[string]Button{
			"consent": newFormButton(api.Do.ConsentToMove, Result{Text: "You have consented to the move."}),
			"cancel":  newButton(api.Do.CancelMove, Result{Text: "The move was canceled."}),
		},
	},
}

// moveData is the data for the "Hosting region" page, which handles moves to another region.
type moveData struct {
	api.MoveStatus
	CanConsent bool
}

func showMove(req *Request) (any, error) {
	move, err := runOp(req, api.Do.GetMove, api.None{})
	return moveData{move, req.Caller.Authority != api.Operator}, err
}
