package api

import "time"

// KeyOperations are the operations on API keys, setup links and console links.
type KeyOperations struct {
	CreateKey                      Operation[NewRegionKey, CreatedKey]       `call:"POST /keys" may:"operator keys:write" doc:"Make a key that acts as the operator, as far as its rights go" is:"made refuses=403"`
	ListKeys                       Operation[None, Keys]                     `call:"GET /keys" may:"operator keys:read" doc:"List the region's keys, and the browsers in which the operator opened the console"`
	RevokeKey                      Operation[KeyRevocation, None]            `call:"DELETE /keys/:key" may:"operator keys:write" doc:"Revoke a key of the region, or sign a browser out, at once" is:"refuses=404"`
	ListKeyDescendants             Operation[None, KeyDescendants]           `call:"GET /keys/:key/descendants" may:"operator keys:read" doc:"List the keys and setup links that a key of the region created" more:"Also those that they created in turn. The key itself may be revoked already."`
	CreateOrganizationKey          Operation[NewKey, CreatedKey]             `call:"POST /organizations/:id/keys" may:"owner keys:write" doc:"Make a key that acts as an owner of the organization, as far as its rights go" is:"made"`
	ListOrganizationKeys           Operation[None, Keys]                     `call:"GET /organizations/:id/keys" may:"owner keys:read" doc:"List an organization's keys"`
	RevokeOrganizationKey          Operation[KeyRevocation, None]            `call:"DELETE /organizations/:id/keys/:key" may:"owner keys:write" doc:"Revoke a key of an organization at once" is:"refuses=404"`
	ListOrganizationKeyDescendants Operation[None, KeyDescendants]           `call:"GET /organizations/:id/keys/:key/descendants" may:"owner keys:read" doc:"List the keys and setup links that a key of an organization created" more:"Also those that they created in turn. The key itself may be revoked already."`
	CreateSetupLink                Operation[NewSetupLink, CreatedSetupLink] `call:"POST /organizations/:id/setup-links" may:"owner keys:write" doc:"Make a link for an administrator without an account" is:"made" more:"Whoever opens it may set up the steps that it names in this organization, and nothing else: for sign-in create, edit, check and submit connection requests; for domains claim and check them; for directory-sync ask for SCIM and make tokens. Break-glass addresses, and what groups lead to, stay with the organization's owners."`
	ListSetupLinks                 Operation[None, SetupLinks]               `call:"GET /organizations/:id/setup-links" may:"owner keys:read" doc:"List an organization's setup links"`
	RevokeSetupLink                Operation[None, None]                     `call:"DELETE /organizations/:id/setup-links/:link" may:"owner keys:write" doc:"Revoke a setup link, and sign out whoever opened it, at once"`
	CreateConsoleLink              Operation[None, ConsoleLink]              `call:"POST /console-links" may:"operator keys:write" doc:"Make a link that opens the console in the operator's browser" is:"status=201 refuses=403" more:"It works once, within ten minutes. The browser acts as the operator for 12 hours, or until it is revoked as a key."`
}

// NewKey is a request to create an API key.
type NewKey struct {
	Name       string     `json:"name" is:"required length=200 text=name" flag:"name" usage:"which program has it"`
	Rights     []string   `json:"rights" is:"required items=30 enum=organizations:read|organizations:write|sign-in:read|sign-in:write|domains:read|domains:write|directory-sync:read|directory-sync:write|people:read|people:write|sessions:write|teams:read|teams:write|applications:read|applications:write|events:read|events:write|logs:read|keys:read|keys:write|region:read|region:write|owners:write|backups:read|backups:write|nodes:read|nodes:write" flag:"right" usage:"what it may read or change, such as people:read or teams:write" doc:"What the key may do: a subject and read or write; who may write may read. The operations say which right they want. owners:write lets people:write also create, change and remove owners. region includes backups and nodes; region:write can also import and restore any organization, owners and credentials included."`
	Expires    *time.Time `json:"expires_at" flag:"expires-in" usage:"life of the key, such as 90d (a year when not given)" doc:"When the key ends, within five years; a year from now when not given. Keys and links that a key creates expire with it at the latest."`
	Attributes []string   `json:"attributes" is:"items=100 length=400 text=word" none:"none" flag:"attribute" usage:"attribute of people that it gets, such as department" doc:"Attributes of people that it gets, unless an organization withholds them."`
}

// NewRegionKey is a request to create an API key that acts as the operator.
type NewRegionKey struct {
	NewKey
	Organizations []string `json:"organizations" is:"items=100 length=128 text=word" flag:"organization" usage:"organization that it is limited to (all when not given)" doc:"Ids or slugs of the organizations that the key is limited to; it sees nothing else of the region then. None: all."`
}

// Key describes an API key, without its secret value.
type Key struct {
	ID            string     `json:"id"`
	Kind          string     `json:"kind" is:"enum=program|browser" doc:"browser: a link that opens the console in a browser, and the browser that it opened."`
	Name          string     `json:"name" is:"length=200"`
	Hint          string     `json:"hint" label:"ends with" doc:"The key's last four characters."`
	Rights        []string   `json:"rights" none:"all" doc:"None: all that its maker may."`
	Organizations []string   `json:"organizations" label:"limited to" none:"all" doc:"Those that the key is limited to; none: all."`
	Attributes    []string   `json:"attributes" none:"none" doc:"Attributes of people that it gets."`
	Maker         string     `json:"created_by" label:"made by" doc:"Who made it, as the audit log calls them."`
	MakerLeft     bool       `json:"creator_left" label:"maker has left" doc:"Whoever made it is not there any more, or is no owner. The key goes on: look whether somebody still needs it."`
	Created       time.Time  `json:"created_at"`
	Expires       time.Time  `json:"expires_at"`
	LastUsed      *time.Time `json:"last_used_at" none:"never" doc:"Up to a minute late; null: never."`
	LastIP        string     `json:"last_ip,omitempty" doc:"From where it was used last."`
}

// CreatedKey is a new API key with its secret value. No other response includes the secret.
type CreatedKey struct {
	Key
	Secret Secret `json:"key" doc:"Authorization: Bearer …. It is shown here and never again."`
}

// Keys is a list of API keys.
type Keys struct {
	Keys []Key `json:"keys"`
}

// KeyRevocation holds the options for revoking an API key.
type KeyRevocation struct {
	Cascade bool `json:"cascade" flag:"cascade" usage:"also revoke the keys and setup links that it created" doc:"Also revoke the keys and setup links that the key created, and those that they created. The key itself may be revoked already."`
}

// KeyDescendant is a key or setup link that a key created, directly or through other keys.
type KeyDescendant struct {
	ID           string    `json:"id"`
	Kind         string    `json:"kind" is:"enum=program|setup_link"`
	Name         string    `json:"name" is:"length=200"`
	Organization string    `json:"organization,omitempty" doc:"The slug of the organization that it belongs to. Missing for a key of the region."`
	Creator      string    `json:"created_by" doc:"The key that created it, as the audit log calls it."`
	Expires      time.Time `json:"expires_at"`
}

// KeyDescendants lists the descendants of an API key. Each one appears after the key that created it.
type KeyDescendants struct {
	Descendants []KeyDescendant `json:"descendants"`
}

// ConsoleLink is a single-use link that signs the operator in to the console.
type ConsoleLink struct {
	ID      string    `json:"id" doc:"Of the key that it is in the list of keys; deleting it ends the browser's session."`
	URL     Secret    `json:"url" doc:"Opens the console in one browser, once. It is shown here and never again."`
	Expires time.Time `json:"expires_at" doc:"Until when it has to be opened."`
}
