package pages

import "domicile/internal/api"

var movePages = []Page{
	{Path: "/move", Title: "Hosting region", File: "move", Group: "Settings", For: api.Do.ConsentToMove, Call: api.Do.GetMove, Show: showMove, Acts: map[string]Act{
		"consent": submit(api.Do.ConsentToMove, Done{Text: "You have consented to the move."}),
		"cancel":  press(api.Do.CancelMove, Done{Text: "The move is cancelled."}),
	}},
}

// moveOf is what showMove shows.
type moveOf struct {
	api.MoveStatus
	MayConsent bool
}

func showMove(v *Visit) (any, error) {
	move, err := ask(v, api.Do.GetMove, api.None{})
	return moveOf{move, v.Caller.Authority != api.Operator}, err
}
