package api

import "time"

// Quiet is the status of quiet mode, in which a restored region holds back all outgoing messages.
type Quiet struct {
	_ struct{} `doc:"Whether the region is quiet: one that was restored sends no mails, webhooks and logouts until an operator says that it is the real one."`

	Since    *time.Time `json:"since" label:"quiet since" none:"not quiet" doc:"When it was restored. null: it is not quiet."`
	Mails    int        `json:"mails" doc:"That wait."`
	Logouts  int        `json:"logouts" doc:"That wait for applications."`
	Webhooks int        `json:"webhooks" doc:"That wait for events, or will."`
}

// EndQuiet holds the options for ending quiet mode.
type EndQuiet struct {
	_ struct{} `doc:"What becomes of what waited in a restored region."`

	Drop bool `json:"drop,omitempty" flag:"drop" usage:"forget the mails and logouts that wait" doc:"Forget the mails and logouts that wait, instead of sending them. Webhooks get all events in any case, because applications rely on having each."`
}
