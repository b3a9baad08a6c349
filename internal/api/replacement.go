package api

import "time"

// ReplacementOperations are the operations of the task that replaces a connection's identity provider.
type ReplacementOperations struct {
	GetReplacement   Operation[None, Replacement]           `call:"GET /organizations/:id/provider-replacement" may:"owner sign-in:read" doc:"Get the replacement of an identity provider that is in progress"`
	StartReplacement Operation[NewReplacement, Replacement] `call:"PUT /organizations/:id/provider-replacement" may:"owner sign-in:write" doc:"Start to replace a connection's identity provider" is:"refuses=409" more:"Changes nothing for users. Start it before you activate the connection request for the new identity provider. An organization has one replacement at a time; repeating the request changes only the provider."`
	EndReplacement   Operation[None, None]                  `call:"DELETE /organizations/:id/provider-replacement" may:"owner sign-in:write" doc:"Finish or cancel the replacement of an identity provider" more:"Forgets what the new identity provider has claimed. The connection, its request and all leftovers stay as they are."`
	StartHandover    Operation[Handover, Replacement]       `call:"POST /organizations/:id/provider-replacement/handover" may:"owner directory-sync:write" doc:"Start to record what the new identity provider claims" is:"optional-body refuses=409" more:"From now on, a user, group or membership is claimed when any SCIM credential looks it up singly or writes it. The connection must have been switched, and the SCIM credentials from before the replacement must have been revoked."`

	ListLeftovers        Operation[LeftoverQuery, Leftovers] `call:"GET /organizations/:id/provider-replacement/leftovers" may:"owner people:read" doc:"List what the new identity provider has not claimed" is:"refuses=409" more:"Until the identity provider has finished its first full cycle, the list includes what it has yet to send."`
	RemoveLeftover       Operation[None, None]               `call:"DELETE /organizations/:id/provider-replacement/leftovers/:leftover" may:"owner directory-sync:write" doc:"Remove a user, group or membership that the new identity provider has not claimed" is:"refuses=409" more:"Fails if it has been claimed in the meantime, or if the caller or the last owner would lose the owner role."`
	MoveLeftoverMappings Operation[MappingTarget, Access]    `call:"POST /organizations/:id/provider-replacement/leftovers/:leftover/move-mappings" may:"owner teams:write" doc:"Move the mappings of a leftover group to a group of the new identity provider" is:"refuses=409" more:"Fails if the group has been claimed in the meantime, or if the caller or the last owner would lose the owner role."`
}

// NewReplacement starts the replacement of an identity provider.
type NewReplacement struct {
	Connection string `json:"connection" is:"required text=name" doc:"The ID of the connection whose identity provider is replaced."`
	Provider   string `json:"provider" is:"required text=name" doc:"The instructions that the console shows for the new identity provider, such as \"entra\", \"okta-saml\" or \"generic\"."`
}

// Replacement is the task of replacing a connection's identity provider.
type Replacement struct {
	NewReplacement
	Started         time.Time  `json:"started_at" doc:"When the task began."`
	Switched        bool       `json:"switched" doc:"Whether the connection has another issuer, client ID or entity ID than when the task began."`
	HandoverStarted *time.Time `json:"handover_started_at" doc:"Since when claims are recorded. Null until then."`
}

// Handover holds the options for the start of the handover.
type Handover struct {
	KeepCredentials bool `json:"keep_credentials,omitempty" doc:"Whether to start although a SCIM token or OAuth client from before the replacement still works. What it looks up or changes is not listed as a leftover."`
}

// The kinds of leftovers.
const (
	LeftoverUser            = "user"
	LeftoverDeactivatedUser = "deactivated_user"
	LeftoverGroup           = "group"
	LeftoverMembership      = "membership"
)

// LeftoverQuery selects a page of leftovers.
type LeftoverQuery struct {
	Kind string `json:"kind" is:"enum=user|deactivated_user|group|membership" doc:"The kind of leftovers to return. The default is \"user\", for the users who were active at the old identity provider."`
	Paging
}

// Leftovers is a page of leftovers, in order of creation.
type Leftovers struct {
	Leftovers    []Leftover     `json:"leftovers" doc:"The leftovers of the requested kind on this page, in order of creation."`
	Counts       LeftoverCounts `json:"counts" doc:"The number of leftovers of each kind."`
	ClaimedUsers int            `json:"claimed_users" doc:"The number of users whom the new identity provider has claimed or created."`
	NextPage
}

// LeftoverCounts holds the number of leftovers of each kind.
type LeftoverCounts struct {
	Users            int `json:"users" doc:"Users who were active at the old identity provider."`
	DeactivatedUsers int `json:"deactivated_users" doc:"Users whom the old identity provider had deactivated."`
	Groups           int `json:"groups" doc:"Groups, with or without mappings."`
	Memberships      int `json:"memberships" doc:"Memberships of claimed users in claimed groups."`
}

// Leftover is a user, a group or a membership that the new identity provider has not claimed.
type Leftover struct {
	ID    string           `json:"id" doc:"The ID of the user or the group. For a membership, the IDs of the group and the user, joined by a colon."`
	User  *LeftoverAccount `json:"user,omitempty" doc:"Omitted for a group."`
	Group *Group           `json:"group,omitempty" doc:"Omitted for a user. For a membership, its members are not counted."`
}

// LeftoverAccount describes the user of a Leftover.
type LeftoverAccount struct {
	ID          string `json:"id" doc:"The user's permanent ID, which is the sub claim in ID tokens."`
	UserName    string `json:"user_name" doc:"The name that identifies the user in the organization, often an email address. It can change."`
	DisplayName string `json:"display_name" doc:"The person's name for display, such as Ann Lee. It need not be set or unique."`
	Role        string `json:"role" doc:"The user's built-in role. Empty if the user is inactive."`
	Linked      bool   `json:"linked" doc:"Whether the user has an account at the new identity provider, which usually means that they have signed in since the switch."`
}

// MappingTarget names the group that gets the mappings of a leftover group.
type MappingTarget struct {
	Group string `json:"group" is:"required text=name" doc:"The ID or name of a group that the new identity provider has claimed or created."`
}
