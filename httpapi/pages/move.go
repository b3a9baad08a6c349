package pages

import "domicile/internal/api"

var movePages = []Page{
	{Path: "/move", Title: "Hosting region", File: "move", Group: "Settings", For: api.Do.ConsentToMove, Call: api.Do.GetMove, Show: showMove, Acts: map[string]Act{
		"consent": consentToMove, "cancel": cancelMove,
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

func consentToMove(v *Visit) (Done, error) {
	_, err := askWith(v, api.Do.ConsentToMove, v.Form)
	return Done{Text: "You have consented to the move."}, err
}

func cancelMove(v *Visit) (Done, error) {
	_, err := ask(v, api.Do.CancelMove, api.None{})
	return Done{Text: "The move is cancelled."}, err
}
