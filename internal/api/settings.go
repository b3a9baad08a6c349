package api

// Settings holds the region-wide settings, which the operator controls.
type Settings struct {
	_ struct{} `is:"partial" doc:"What a put does not name stays as it is."`

	Plans             []Plan   `json:"plans" label:"-" is:"items=50" doc:"Without any, every organization may use everything."`
	DefaultPlan       string   `json:"default_plan" is:"length=64 text=name" flag:"default-plan" usage:"the plan of organizations that name none" doc:"The plan of organizations that name none. While there are plans and no default, those may use nothing."`
	NewSCIM           string   `json:"new_scim" is:"enum=off|requested|approved|active" flag:"new-scim" usage:"SCIM of new organizations whose maker does not say: off, requested, approved or active" doc:"The SCIM state of new organizations whose maker does not say; off at first."`
	SCIMWithoutSignIn bool     `json:"scim_without_sign_in" label:"scim without sign-in" flag:"scim-without-sign-in" usage:"SCIM may be switched on before sign-in is live" doc:"SCIM may be approved and activated before sign-in is live."`
	RequestRate       int      `json:"request_rate" label:"-" is:"min=-1 max=1000000 default=0" flag:"request-rate" usage:"SCIM requests per second of one organization on one node; 0: 100; -1: no limit" doc:"SCIM requests per second of one organization on one node; 0: 100; -1: no limit."`
	ProviderPorts     []uint16 `json:"provider_ports" is:"items=20 min=1 max=65535" flag:"provider-port" usage:"port at which identity providers may be besides 443" doc:"Ports at which identity providers may be, besides 443."`
	EventDays         int      `json:"event_days" is:"min=0 max=365 default=0" flag:"event-days" usage:"for how many days applications can read events; 0: 30" doc:"For how many days applications can read events; 0: 30."`
	EventMegabytes    int      `json:"event_megabytes" is:"min=0 max=1024 default=0" flag:"event-megabytes" usage:"how many MiB of events are kept for each organization, in memory; 0: 8" doc:"How many MiB of events are kept for each organization, in the memory of each node; 0: 8. The oldest go first."`
	Version           uint64   `json:"version" is:"max=9007199254740992" doc:"Names what was read. A put with another version than the present one is refused (412); without one, or with 0, it changes whatever is there."`
}

// Plan defines the features that an organization may use.
type Plan struct {
	Name   string `json:"name" is:"required length=64 text=name"`
	SignIn bool   `json:"sign_in" is:"required" doc:"Its organizations may sign in through OpenID Connect."`
	SCIM   bool   `json:"scim" is:"required" doc:"Its organizations may be provisioned by SCIM."`
}
