package api

import "time"

// KeyOperations are the operations on API keys and setup links.
type KeyOperations struct {
	CreateKey                      Operation[NewRegionKey, CreatedKey]       `call:"POST /keys" may:"operator keys:write" doc:"Create an API key that acts as the operator with limited permissions" is:"made refuses=403"`
	ListKeys                       Operation[None, Keys]                     `call:"GET /keys" may:"operator keys:read" doc:"List the region's API keys and the operator's console sessions"`
	RevokeKey                      Operation[KeyRevocation, None]            `call:"DELETE /keys/:key" may:"operator keys:write" doc:"Revoke a region-level API key or an operator's console session immediately" is:"refuses=404|409"`
	ListKeyDescendants             Operation[None, KeyDescendants]           `call:"GET /keys/:key/descendants" may:"operator keys:read" doc:"List the API keys and setup links that were created with a region-level API key" more:"Includes keys and links that were created indirectly through other keys. Also works for revoked keys."`
	CreateOrganizationKey          Operation[NewKey, CreatedKey]             `call:"POST /organizations/:id/keys" may:"owner keys:write" doc:"Create an API key that acts as an organization owner with limited permissions" is:"made"`
	ListOrganizationKeys           Operation[None, Keys]                     `call:"GET /organizations/:id/keys" may:"owner keys:read" doc:"List an organization's API keys"`
	RevokeOrganizationKey          Operation[KeyRevocation, None]            `call:"DELETE /organizations/:id/keys/:key" may:"owner keys:write" doc:"Revoke an organization's API key immediately" is:"refuses=404|409"`
	AdoptOrganizationKey           Operation[KeyAdoption, AdoptedKey]        `call:"POST /organizations/:id/keys/:key/adopt" may:"owner keys:write" doc:"Take over an organization's API key from its holder" is:"refuses=403|404|409" more:"A key works only while its holder is an active owner or the operator. Only an owner who is signed in to the console, or the operator token, can adopt one; an API key cannot. The key keeps its ID, permissions and expiry. The keys that it has created keep their holder."`
	ListOrganizationKeyDescendants Operation[None, KeyDescendants]           `call:"GET /organizations/:id/keys/:key/descendants" may:"owner keys:read" doc:"List the API keys and setup links that were created with an organization's API key" more:"Includes keys and links that were created indirectly through other keys. Also works for revoked keys."`
	CreateSetupLink                Operation[NewSetupLink, CreatedSetupLink] `call:"POST /organizations/:id/setup-links" may:"owner keys:write" doc:"Create a setup link for an administrator who has no account" is:"made" more:"Anyone with the link can complete the listed steps for this organization, but cannot do anything else. The sign-in step allows creating, editing, checking and submitting connection requests. The domains step allows claiming and verifying domains. The directory-sync step allows requesting SCIM and creating SCIM tokens. An API key that creates the link also needs the write permission of each step: sign-in:write, domains:write or directory-sync:write. The organization's owners keep control of break-glass addresses and group mappings."`
	ListSetupLinks                 Operation[None, SetupLinks]               `call:"GET /organizations/:id/setup-links" may:"owner keys:read" doc:"List an organization's setup links"`
	RevokeSetupLink                Operation[None, None]                     `call:"DELETE /organizations/:id/setup-links/:link" may:"owner keys:write" doc:"Revoke a setup link and end its sessions immediately"`
}

// NewKey is a request to create an API key.
type NewKey struct {
	Name        string     `json:"name" is:"required length=200 text=name" flag:"name" usage:"name of the key, such as the name of the program that uses it" doc:"A label for lists and logs, such as the name of the program that uses the key. An organization's audit log shows the name of a region-level key that has changed the organization."`
	Permissions []string   `json:"rights" is:"required items=50 enum=organizations:read|organizations:write|sign-in:read|sign-in:write|domains:read|domains:write|directory-sync:read|directory-sync:write|people:read|people:write|sessions:write|teams:read|teams:write|applications:read|applications:write|events:read|events:write|logs:read|keys:read|keys:write|region:read|region:write|owners:write|backups:read|backups:write|nodes:read|nodes:write|apis:read|apis:write|machine-clients:read|machine-clients:write|access-report:read|agents:read|agents:write|vouching:write|console-links:write|received-values:read|subdomains:write|domain-moves:write" flag:"right" usage:"permission to grant, such as people:read or teams:write" doc:"The key's permissions, each in the form resource:read or resource:write. Write access includes read access. Each operation lists the permission that it requires. To create, change or remove owners, a key also needs owners:write. The region:read and region:write permissions also cover backups and nodes. A key with region:write can also import and restore any organization, including its owners and credentials."`
	Expires     *time.Time `json:"expires_at" flag:"expires-in" usage:"lifetime of the key, such as 90d (default: one year)" doc:"The time at which the key expires. The default lifetime is one year, and the maximum is five years. Keys and links created with this key expire no later than this time."`
	Attributes  []string   `json:"attributes" is:"items=100 length=400 text=word" none:"none" flag:"attribute" usage:"user attribute that the key can read, such as department" doc:"The user attributes that the key can read. An organization can withhold any of these attributes."`
}

// NewRegionKey is a request to create a region-wide API key, which has the operator's authority.
type NewRegionKey struct {
	NewKey
	Set           string   `json:"set,omitempty" is:"enum=read-only|support" flag:"set" usage:"set of permissions that a region key gets in addition: read-only or support" doc:"A named set of permissions that the key gets in addition to its rights, so that it can create console links with this set."`
	Organizations []string `json:"organizations" is:"items=100 length=128 text=word" flag:"organization" usage:"organization that the key can access (default: all)" doc:"The IDs or slugs of the organizations that the key can access. If set, the key cannot access anything else in the region. If empty, the key can access all organizations."`
}

// Key describes an API key, without its secret value.
type Key struct {
	ID            string     `json:"id" doc:"Identifies the key in logs, and when you revoke it. It is not a secret."`
	Kind          string     `json:"kind" is:"enum=program|browser" doc:"The type of key: 'program' for an API key, or 'browser' for a console link and the browser session that it starts."`
	Name          string     `json:"name" is:"length=200" doc:"A label for lists and logs, such as the name of the program that uses the key."`
	Hint          string     `json:"hint" label:"ends with" doc:"The last four characters of the key."`
	Permissions   []string   `json:"rights" none:"all" doc:"The key's permissions. If empty, the key has all of its creator's permissions."`
	Organizations []string   `json:"organizations" label:"limited to" none:"all" doc:"The organizations that the key is limited to. Empty if the key is not limited to a list of organizations."`
	Attributes    []string   `json:"attributes" none:"none" doc:"The user attributes that the key can read."`
	Maker         string     `json:"created_by" label:"made by" doc:"The creator of the key, in the format used by the audit log."`
	CreatorLeft   bool       `json:"creator_left" label:"maker has left" doc:"Whether the key's creator has been deleted or is no longer an owner. The field status says whether the key works."`
	Holder        string     `json:"held_by" is:"optional" label:"held by" doc:"The user or the operator who answers for the key, in the format used by the audit log. This is whoever adopted the key, or else the person who created it, directly or through other keys."`
	Status        string     `json:"status" is:"optional enum=active|stopping|stopped" constants:"KeyStatus" doc:"A key is stopped while its holder is not an active owner, or has not signed in since SCIM reactivated them. It is stopping if its holder had already left at the upgrade to v0.43: it then works until stops_at, but creates no credentials, links or owners."`
	Stops         *time.Time `json:"stops_at,omitempty" doc:"When a stopping key stops, unless it is adopted."`
	Created       time.Time  `json:"created_at" doc:"When the key was issued."`
	Expires       time.Time  `json:"expires_at" doc:"When the key stops working."`
	LastUsed      *time.Time `json:"last_used_at" none:"never" doc:"When the key was last used. Can lag by up to a minute. Null if the key has never been used."`
	LastIP        string     `json:"last_ip,omitempty" doc:"The IP address from which the key was last used."`
}

// CreatedKey is a new API key with its secret value. No other response includes the secret.
type CreatedKey struct {
	Key
	Secret Secret `json:"key" doc:"The API key, which is returned only once. Send it as a bearer token in the Authorization header."`
}

// KeyAdoption holds the options for adopting an API key.
type KeyAdoption struct {
	KeepSecret bool `json:"keep_secret" flag:"keep-secret" usage:"keep the old secret, which the former holder may still know" doc:"Whether the key keeps its secret, so that programs need no change. Anyone who knows the secret, including the former holder, can then use the key."`
}

// AdoptedKey is an API key after its adoption.
type AdoptedKey struct {
	Key
	Secret   Secret   `json:"key,omitempty" doc:"The new secret, which is returned only once. Omitted if the old one was kept."`
	Warnings []string `json:"warnings,omitempty" label:"warning" doc:"Set if the old secret was kept."`
}

// Keys is a list of API keys.
type Keys struct {
	Keys []Key `json:"keys" doc:"All keys of the region or the organization, without their secret values."`
}

// KeyRevocation holds the options for revoking an API key.
type KeyRevocation struct {
	Cascade *bool `json:"cascade" flag:"cascade" switch:"yes" usage:"also revoke the keys and setup links created with this key; --cascade=false keeps all that it created" doc:"If true, the keys and setup links created with this key are revoked too, even if the key is already revoked. If false, all that it created stays as it is. If omitted, the key is revoked, and the response is 409 if such keys or links still work."`
}

// KeyDescendant is an API key or setup link that was created with a given API key, either directly or through other
// keys.
type KeyDescendant struct {
	ID           string    `json:"id" doc:"The ID with which you can revoke the key or link."`
	Kind         string    `json:"kind" is:"enum=program|setup_link" doc:"The value is program for an API key, or setup_link for a setup link."`
	Name         string    `json:"name" is:"length=200" doc:"The label of the key, or the recipient of the link."`
	Organization string    `json:"organization,omitempty" doc:"The slug of the organization that the key or link belongs to. Omitted for region-level API keys."`
	Creator      string    `json:"created_by" doc:"The API key that created this key or link, in the format used by the audit log."`
	Expires      time.Time `json:"expires_at" doc:"When the key or link stops working."`
}

// KeyDescendants lists the API keys and setup links that were created with an API key, directly or indirectly. Each
// entry appears after the key that created it.
type KeyDescendants struct {
	Descendants []KeyDescendant `json:"descendants" doc:"The keys and links, each listed after the key that created it."`
}
