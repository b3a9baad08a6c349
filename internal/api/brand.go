package api

import "time"

// BrandOperations are the operations on an organization's brand. Only the operator can change a brand. Pages and emails
// come from the operator's addresses, so an owner could otherwise impersonate another customer or the operator.
type BrandOperations struct {
	GetBrand    Operation[None, Brand]               `call:"GET /organizations/:id/brand" may:"owner organizations:read" doc:"Get an organization's brand" more:"Without a brand, all members are empty."`
	UpdateBrand Operation[Patch[BrandFields], Brand] `call:"PATCH /organizations/:id/brand" may:"operator organizations:write" doc:"Change an organization's brand" is:"large" more:"Members that are not given stay as they are; an empty text removes one."`
	DeleteBrand Operation[None, None]                `call:"DELETE /organizations/:id/brand" may:"operator organizations:write" doc:"Give an organization the region's brand again"`
}

// BrandFields defines the appearance of pages and emails for an organization's users.
type BrandFields struct {
	Name    string `json:"name" is:"length=240 text=name" flag:"name" usage:"name at the top of pages and mails, and of their sender" doc:"At the top of pages and mails, and the name of their sender; up to 60 characters. With a name or a logo, neither of the region's is shown."`
	Color   string `json:"color" is:"length=64 text=color" flag:"color" usage:"of buttons and links, such as 7a1fa2" doc:"Of buttons and links, such as #7a1fa2 or rgb(122, 31, 162). Empty: the region's."`
	Support string `json:"support_url" label:"support" is:"length=2000 text=contact" flag:"support-url" usage:"where people get help: a web or e-mail address" doc:"Where people get help: https or mailto. Empty: the region's."`
	Logo    string `json:"logo" label:"-" is:"length=1000000 text=exact" doc:"A PNG, JPEG or SVG file of up to 256 KiB, in base64 or as a data URL. Answers have a data URL."`
}

// Brand is an organization's brand.
type Brand struct {
	BrandFields
	Modified *time.Time `json:"updated_at,omitempty"`
}
