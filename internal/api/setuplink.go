package api

import "time"

// NewSetupLink is a request to create a setup link. With this link, an outside administrator can connect the
// organization's identity provider without having an account.
type NewSetupLink struct {
	Steps     []string   `json:"steps" is:"required items=3 enum=sign-in|domains|directory-sync" flag:"step" usage:"setup step that the link's recipient can complete: sign-in, domains or directory-sync" doc:"The setup steps that the link's recipient can complete."`
	Name      string     `json:"name" is:"length=200 text=name" flag:"name" usage:"name of the link's recipient" doc:"The name of the link's recipient, shown in lists."`
	ReturnURL string     `json:"return_url" is:"length=2048 text=uri" flag:"return-url" usage:"HTTPS URL to return to after setup, such as your own settings page" doc:"The HTTPS URL to return to after setup, such as your own settings page."`
	Expires   *time.Time `json:"expires_at" flag:"expires-in" usage:"lifetime of the link, such as 7d (default 14d)" doc:"When the link expires. Defaults to 14 days from now."`
}

// SetupLink describes a setup link, without its secret URL.
type SetupLink struct {
	ID          string     `json:"id" doc:"The ID to pass to revokeSetupLink. It does not open the link."`
	Name        string     `json:"name" is:"length=200" label:"for" doc:"Whom the link is for, as shown in lists."`
	Steps       []string   `json:"steps" doc:"What the link's holder may set up: sign-in, domains or directory-sync."`
	ReturnURL   string     `json:"return_url,omitempty" label:"returns to" doc:"The page that the last step of the setup leads to, if any."`
	Maker       string     `json:"created_by" label:"made by" doc:"The actor that created the link, in the same format as in the audit log."`
	CreatorLeft bool       `json:"creator_left" label:"maker has left" doc:"Whether the link's creator has been deleted or is no longer an owner."`
	Status      string     `json:"status" is:"optional enum=active|stopped" constants:"SetupLinkStatus" doc:"A link is stopped while the person who created it, directly or through API keys, is not an active owner."`
	Created     time.Time  `json:"created_at" doc:"When the link was issued."`
	Expires     time.Time  `json:"expires_at" doc:"When the link stops working."`
	Opened      *time.Time `json:"opened_at" none:"not yet" doc:"When the link was first opened. Null if it has not been opened yet."`
	LastUsed    *time.Time `json:"last_used_at" none:"never" doc:"When the link was last used. Can lag by up to a minute. Null if the link has never been used."`
}

// CreatedSetupLink is a new setup link with its URL. No other response includes the URL.
type CreatedSetupLink struct {
	SetupLink
	URL Secret `json:"url" doc:"The URL of the setup link. It is returned only once."`
}

// SetupLinks is a list of setup links.
type SetupLinks struct {
	Links []SetupLink `json:"setup_links" doc:"The organization's links, without their secret URLs."`
}
