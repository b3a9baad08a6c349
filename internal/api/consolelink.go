package api

import "time"

// ConsoleLinkOperations are the operations on the links that open the operator's console.
type ConsoleLinkOperations struct {
	CreateConsoleLink  Operation[NewConsoleLink, ConsoleLink]          `call:"POST /console-links" may:"operator console-links:write" doc:"Create a link that opens the operator's console" is:"status=201 optional-body refuses=403" more:"The link can be opened once, within ten minutes. Without any field, it starts an operator session that lasts 12 hours. Any field makes it a named link, which has its own actor in the audit log. An API key must give a name and permissions, and cannot give the link more permissions, organizations or time than it has itself. Revoking the key ends its links."`
	RevokeConsoleLinks Operation[ConsoleLinkName, RevokedConsoleLinks] `call:"DELETE /console-links" may:"operator console-links:write" doc:"Revoke the console links with a name, and end their sessions immediately" is:"refuses=403" more:"An API key revokes only the links that it has created. To revoke one link by its ID, use revokeKey."`
}

// NewConsoleLink is a request to create a console link.
type NewConsoleLink struct {
	Name          string   `json:"name,omitzero" is:"length=200 text=name" flag:"name" usage:"handle of the person, which customers see in their audit logs" doc:"The handle of the person who gets the link. Customers see it in their audit logs, from which it cannot be erased, so it must not be an email address. Required for an API key."`
	Set           string   `json:"set,omitzero" is:"enum=read-only|support" flag:"set" usage:"set of permissions: read-only or support" doc:"A named set of permissions. The set read-only has every read permission except those for region, backups, access-report and received-values. The set support adds sessions:write."`
	Permissions   []string `json:"permissions,omitzero" is:"items=50 length=64 text=word" flag:"permission" usage:"permission to grant in addition to the set, such as received-values:read" doc:"Permissions in addition to those of the set. Any permission of an API key is allowed, except console-links:write. A named link needs these or a set."`
	Organizations []string `json:"organizations,omitzero" is:"items=100 length=128 text=word" flag:"organization" usage:"organization that the link can access (default: all of the creator's)" doc:"The IDs or slugs of the organizations that the link can access. If set, the link cannot access anything else in the region. If omitted, the link can access the same organizations as its creator."`
	Lifetime      int64    `json:"lifetime,omitzero" is:"seconds max=43200" flag:"lifetime" usage:"time until the session ends, from 1m to 12h (default 12h)" doc:"The time from the creation of the link until its session ends, in seconds, from one minute to 12 hours. The default is 12 hours, or the remaining lifetime of the API key if that is shorter."`
}

// ConsoleLink is a single-use link that opens the operator's console.
type ConsoleLink struct {
	ID            string     `json:"id" doc:"The ID of the link, which also appears in the list of API keys. To end the browser session, revoke the key with this ID."`
	URL           Secret     `json:"url" doc:"A single-use URL that opens the console. It is returned only once."`
	Expires       time.Time  `json:"expires_at" doc:"The time at which the link expires if unused."`
	Name          string     `json:"name,omitempty" doc:"The name of a named link."`
	Permissions   []string   `json:"permissions,omitempty" doc:"The link's permissions, including those of its set. Omitted if it has all."`
	Organizations []string   `json:"organizations,omitempty" doc:"The IDs of the organizations that the link is limited to. Omitted if it can access all."`
	Ends          *time.Time `json:"ends_at,omitempty" doc:"When the session of a named link ends."`
}

// ConsoleLinkName selects the console links of one person.
type ConsoleLinkName struct {
	Name    string `json:"name" is:"required length=200 text=name" flag:"name" usage:"name of the links" doc:"The name of the links, ignoring case."`
	Cascade *bool  `json:"cascade" flag:"cascade" switch:"yes" usage:"use --cascade=false to keep what the links created" doc:"If false, all that the links created stays as it is. The default is true."`
}

// RevokedConsoleLinks is the result of revoking console links.
type RevokedConsoleLinks struct {
	Revoked int `json:"revoked" doc:"The number of links that were revoked, which can be 0."`
}
