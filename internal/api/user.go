package api

import (
	"encoding/json"
	"time"
)

// UserOperations are the operations on users and their credentials.
type UserOperations struct {
	InviteUser        Operation[NewUser, User]                        `call:"POST /organizations/:id/users" may:"administrator people:write" doc:"Make a user by hand" is:"made refuses=409" more:"The address becomes the user name. The organization's IdP does not see the user; if it makes one with the same name or address before the person has come, that one takes the place and gets what was given here."`
	SendInvitation    Operation[InvitationAgain, UserWithGroups]      `call:"POST /organizations/:id/users/:user/invitation" may:"administrator people:write" doc:"Send an invitation again" is:"refuses=409"`
	ListUsers         Operation[UserQuery, Users]                     `call:"GET /organizations/:id/users" may:"administrator people:read" doc:"List an organization's users"`
	GetUser           Operation[None, UserWithGroups]                 `call:"GET /organizations/:id/users/:user" may:"administrator people:read" doc:"Get a user, also a deleted one that may be restored"`
	UpdateUser        Operation[Patch[UserChange], UserWithGroups]    `call:"PATCH /organizations/:id/users/:user" may:"administrator people:write" doc:"Change a user's name, e-mail address or state" is:"refuses=409" more:"Refused for users whom the identity provider manages, unless SCIM is off. An address that is somebody else's in the organization is refused."`
	DeleteUser        Operation[UserDeletion, None]                   `call:"DELETE /organizations/:id/users/:user" may:"administrator people:write" doc:"Delete a user that was made by hand" is:"refuses=409" more:"The user may be restored as long as the organization's delete policy says, unless it is erased."`
	ConvertUsers      Operation[UserConversion, UserConversionResult] `call:"POST /organizations/:id/users/convert" may:"administrator people:write" doc:"Hand users over to the IdP, or take them from it" is:"large" more:"All or none. The root user cannot be converted."`
	RenameUsers       Operation[UserRenaming, UserRenamingResult]     `call:"POST /organizations/:id/users/rename" may:"administrator people:write" doc:"Change every user name to the primary e-mail address" is:"refuses=409" more:"All or none: while names collide it is refused, and a dry run names the collisions. The root user keeps its name. If an owner would be renamed, the caller must be allowed to change owners, also for a dry run."`
	ListCredentials   Operation[Paging, CredentialsList]              `call:"GET /organizations/:id/credentials" may:"owner people:read" doc:"List who signs in without the identity provider, and with what" is:"refuses=404"`
	DeleteCredentials Operation[None, None]                           `call:"DELETE /organizations/:id/credentials/:credentials" may:"owner people:write" doc:"Delete all that an address signs in with" more:"For a lost device or a leaked list of codes: passkeys and recovery codes are gone, the sessions that the address opened end, and it is told by mail. Mail it a new link to set up; an invited person can go on with codes by mail."`
	MailSetup         Operation[SetupMail, None]                      `call:"POST /organizations/:id/setup-mails" may:"owner people:write" doc:"Mail somebody a link to set up sign-in" is:"refuses=429|503" more:"To the root user's address, a break-glass address or an invited person: the link leads to a page where they add a passkey and get recovery codes. It works for 24 hours, and once."`
	ListDeletedUsers  Operation[Paging, DeletedUsers]                 `call:"GET /organizations/:id/deleted-users" may:"administrator people:read" doc:"List the deleted users that may be restored, the last deleted first"`
	EraseUser         Operation[None, None]                           `call:"DELETE /organizations/:id/deleted-users/:user" may:"owner people:write" doc:"Erase a deleted user permanently"`
	RestoreUser       Operation[None, UserWithGroups]                 `call:"POST /organizations/:id/deleted-users/:user/restore" may:"administrator people:write" doc:"Restore a deleted user" is:"refuses=409"`
}

// NewUser is a request to invite a user.
type NewUser struct {
	Email       string        `json:"email" is:"required length=254 text=email"`
	DisplayName string        `json:"display_name" is:"length=200 text=name" flag:"name" usage:"what to call the person"`
	Teams       []InvitedTeam `json:"teams" is:"items=100" doc:"Teams that the person is in from the beginning."`
	Role        string        `json:"role" is:"length=63 text=slug" flag:"role" usage:"role in the organization, such as administrator" doc:"A role in the organization, besides member."`
	Expires     *time.Time    `json:"expires_at,omitempty" flag:"expires" usage:"when the invitation ends, such as 14d" doc:"When the person is removed, if they have not come; not given: never."`
	Confirm     bool          `json:"confirm" flag:"confirm" usage:"invite somebody whom the identity provider deactivated or deleted; for owners" doc:"For owners: invite the person although the identity provider deactivated or deleted them lately."`
}

// InvitedTeam is a team to which an invited user is added.
type InvitedTeam struct {
	Team string `json:"team" is:"required length=200 text=name" doc:"A team's id or its name."`
	Role string `json:"role" is:"enum=member|administrator" doc:"The role in the team; member when not given."`
}

// Invitation is a user's pending invitation.
type Invitation struct {
	_ struct{} `doc:"Given for a user who was invited and has neither signed in nor set up how to."`

	Sent    time.Time  `json:"sent_at" label:"invited"`
	Expires *time.Time `json:"expires_at" label:"invited until" doc:"When the user is removed; null: never."`
}

// InvitationAgain is a request to resend an invitation.
type InvitationAgain struct {
	Expires *time.Time `json:"expires_at,omitempty" flag:"expires" usage:"when the invitation ends, such as 14d; not given: as before" doc:"A new end; not given: the end stays as it is."`
}

// UserChange holds the editable fields of a user.
type UserChange struct {
	Email       string `json:"email" is:"length=254 text=email" flag:"email" usage:"new e-mail address, by which the person signs in from then on" doc:"The address by which the person signs in. With another one the sessions end, what the old address signed in with is gone, and both addresses are mailed."`
	DisplayName string `json:"display_name" is:"required length=200 text=name" flag:"name" usage:"what to call the person"`
	Active      *bool  `json:"active,omitempty" flag:"active" usage:"true or false; for owners" doc:"For owners: whether the person has access. With false their sessions end. It cannot change together with the address."`
}

// User is a user of an organization, however the user was created.
type User struct {
	ID          string    `json:"id"`
	UserName    string    `json:"user_name"`
	DisplayName string    `json:"display_name"`
	Emails      []string  `json:"emails" doc:"In lower case, the primary one first."`
	ExternalID  string    `json:"external_id,omitempty" label:"external id"`
	SCIMID      string    `json:"scim_id,omitempty" label:"scim id" doc:"The id that the identity provider knows it by, where an import brought one."`
	ReferenceID string    `json:"reference_id,omitempty" doc:"Its id in your own database."`
	Active      bool      `json:"active"`
	Source      string    `json:"source" is:"enum=scim|invited|root|jit" doc:"Who owns the user: the IdP, people who invite by hand, or, for the root user, nobody."`
	Created     time.Time `json:"created_at"`
	Modified    time.Time `json:"updated_at"`
	Role        string    `json:"role,omitempty" label:"-" doc:"In lists: the highest of owner, administrator and member that the user has in the organization; none for who is deactivated."`
	Roles       []string  `json:"roles,omitempty" label:"-" doc:"In lists: the roles of the region that the user has besides."`

	EmailUnverified bool `json:"email_unverified,omitempty" label:"email unverified" doc:"The primary address was imported as unverified, and nobody has verified it since."`

	Attributes map[string]json.RawMessage `json:"attributes,omitempty" label:"-" doc:"Those on the list of the key that asks, by name."`
	Invitation *Invitation                `json:"invitation,omitempty"`
}

// UserWithGroups is an existing or deleted user with their direct group memberships.
type UserWithGroups struct {
	User
	Phone     string `json:"phone,omitempty" doc:"The telephone number that counts, as +15550100199."`
	Confirmed bool   `json:"phone_confirmed,omitempty" label:"phone confirmed" doc:"A code that was sent to it came back."`

	Groups  []UserGroup `json:"groups" label:"-" doc:"Those that it is a direct member of."`
	Deleted *Deletion   `json:"deleted,omitempty"`
}

// UserGroup identifies a group.
type UserGroup struct {
	ID          string `json:"id"`
	DisplayName string `json:"display_name"`
}

// Deletion describes the deletion of a user who can still be restored.
type Deletion struct {
	_ struct{} `doc:"Given for a user that was deleted and may be restored."`

	At      time.Time  `json:"at" label:"deleted"`
	Expires *time.Time `json:"expires_at" label:"erased" none:"never" doc:"Null: it stays until somebody erases it."`
	Actor   string     `json:"actor" label:"deleted by"`
}

// Users is a page of users.
type Users struct {
	Users []User `json:"users"`
	Total *int   `json:"total,omitempty" doc:"With order=name: how many users there are on all pages. Not given where more than 2,000 fit a search, a team or a role."`
	NextPage
}

// DeletedUsers is a page of the deleted users who can still be restored.
type DeletedUsers struct {
	Users []UserWithGroups `json:"deleted_users"`
	NextPage
}

// UserConversion is a request to convert users between manual management and management by the identity provider.
type UserConversion struct {
	IDs []string `json:"ids" is:"required items=3000 length=128 text=word"`
	To  string   `json:"to" is:"required enum=scim|invited"`
}

// UserConversionResult is the result of converting users.
type UserConversionResult struct {
	Converted int `json:"converted" doc:"How many users were of another source before."`
}

// UserRenaming is a request to change every user name to the user's primary email address.
type UserRenaming struct {
	DryRun bool `json:"dry_run" is:"required" flag:"dry-run" usage:"tell what it would do, and what collides" doc:"Tell what it would do, and do nothing."`
}

// UserRenamingResult lists the renames that were applied or, in a dry run, would be applied.
type UserRenamingResult struct {
	_ struct{} `doc:"The lists hold the first 1,000 rows, the counts all."`

	DryRun         bool                `json:"dry_run"`
	Count          int                 `json:"count"`
	Renames        []Renaming          `json:"renames"`
	CollisionCount int                 `json:"collision_count"`
	Collisions     []RenamingCollision `json:"collisions"`
}

// Renaming is the old and new user name of one user.
type Renaming struct {
	ID   string `json:"id"`
	From string `json:"from"`
	To   string `json:"to"`
}

// RenamingCollision is a user who cannot be renamed, because another user has that email address as their user name or
// would get it first.
type RenamingCollision struct {
	ID      string `json:"id"`
	Address string `json:"address"`
	With    string `json:"with" doc:"The user that keeps the address, or would get it first."`
}

// UserQuery selects a page of an organization's users.
type UserQuery struct {
	Source      string  `json:"source" is:"enum=scim|invited|root|jit" flag:"source" usage:"scim, invited, root or jit" doc:"Only users of this source."`
	Active      *bool   `json:"active,omitempty" flag:"active" usage:"true or false" doc:"Only users that are active, or that are not."`
	Prefix      string  `json:"prefix" is:"text=name" flag:"prefix" usage:"how the user name begins" doc:"Only users whose user name begins so, in any letter case; they come by name."`
	Search      string  `json:"search" is:"length=200 text=name" flag:"search" usage:"part of the user name, display name or address" doc:"Only users with this in their user name, display name or an address, in any letter case."`
	Team        string  `json:"team" is:"length=200 text=name" flag:"team" usage:"id or name of a team" doc:"Only users who are in this team, by whatever leads there; its id or its name."`
	Role        string  `json:"role" is:"length=63 text=slug" flag:"role" usage:"owner, administrator, member, or a role of the region" doc:"Only users with this role in the organization, by whatever leads there; of owner, administrator and member each has the highest only."`
	Named       string  `json:"named" is:"text=name" doc:"Only users with this user name or e-mail address, in any letter case; they come by name."`
	ReferenceID *string `json:"reference_id,omitempty" is:"length=128 text=word" flag:"reference-id" usage:"the id in your own database" doc:"Only the user with this reference id; an empty one finds none."`
	Order       string  `json:"order" is:"enum=name" flag:"order" usage:"name: sorted by what lists call people" doc:"name: sorted by display name. Otherwise users come as they were made, which costs least."`
	Paging
}

// UserDeletion holds the options for deleting a user.
type UserDeletion struct {
	Erase bool `json:"erase" flag:"erase" usage:"permanently, so that the user cannot be restored" doc:"Delete the user permanently. Administrators may not."`
}
