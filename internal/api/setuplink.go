package api

import "time"

// NewSetupLink is a request to create a setup link, with which an administrator who has no account can connect the
// organization's identity provider.
type NewSetupLink struct {
	Steps     []string   `json:"steps" is:"required items=3 enum=sign-in|domains|directory-sync" flag:"step" usage:"what to set up: sign-in, domains or directory-sync" doc:"What whoever has the link may set up."`
	Name      string     `json:"name" is:"length=200 text=name" flag:"name" usage:"whom it is for" doc:"Whom it is for, for lists."`
	ReturnURL string     `json:"return_url" is:"length=2048 text=uri" flag:"return-url" usage:"https address where it leads in the end, such as your own settings page" doc:"Where it leads in the end, such as your own settings page: an https address."`
	Expires   *time.Time `json:"expires_at" flag:"expires-in" usage:"life of the link, such as 7d (14d when not given)" doc:"When the link ends; 14 days from now when not given."`
}

// SetupLink describes a setup link, without its secret URL.
type SetupLink struct {
	ID        string     `json:"id"`
	Name      string     `json:"name" is:"length=200" label:"for"`
	Steps     []string   `json:"steps"`
	ReturnURL string     `json:"return_url,omitempty" label:"returns to"`
	Maker     string     `json:"created_by" label:"made by" doc:"Who made it, as the audit log calls them."`
	MakerLeft bool       `json:"creator_left" label:"maker has left" doc:"Whoever made it is not there any more, or is no owner."`
	Created   time.Time  `json:"created_at"`
	Expires   time.Time  `json:"expires_at"`
	Opened    *time.Time `json:"opened_at" none:"not yet" doc:"When it was opened first; null: not yet."`
	LastUsed  *time.Time `json:"last_used_at" none:"never" doc:"Up to a minute late; null: never."`
}

// CreatedSetupLink is a new setup link with its URL. No other response includes the URL.
type CreatedSetupLink struct {
	SetupLink
	URL Secret `json:"url" doc:"The link. It is shown here and never again."`
}

// SetupLinks is a list of setup links.
type SetupLinks struct {
	Links []SetupLink `json:"setup_links"`
}
