package api

import (
	"encoding/json"
	"time"
)

// UserOperations are the operations on users and their credentials.
type UserOperations struct {
	InviteUser           Operation[NewUser, User]                        `call:"POST /organizations/:id/users" may:"administrator people:write" doc:"Invite a user" is:"made refuses=409" more:"The email address becomes the user name. Invited users are not visible to the organization's identity provider. While the invitation is pending, the identity provider can create a user with the same name or email address. That user replaces the invited user and inherits their teams and roles."`
	SendInvitation       Operation[InvitationAgain, UserWithGroups]      `call:"POST /organizations/:id/users/:user/invitation" may:"administrator people:write" doc:"Resend an invitation" is:"refuses=409"`
	ListUsers            Operation[UserQuery, Users]                     `call:"GET /organizations/:id/users" may:"administrator people:read" doc:"List an organization's users"`
	SaveUsers            Operation[UserQuery, Download]                  `call:"GET /organizations/:id/users.csv" may:"administrator people:read" doc:"Download an organization's users as CSV" is:"media=text/csv"`
	GetUser              Operation[None, UserWithGroups]                 `call:"GET /organizations/:id/users/:user" may:"administrator people:read" doc:"Get a user, including a deleted user who can still be restored"`
	GetStoredUser        Operation[None, StoredUser]                     `call:"GET /organizations/:id/users/:user/stored" may:"owner people:read" doc:"Get what is stored about a user, even if it is not in effect" more:"Use this operation for a request for personal data. It also works for a deactivated user, and for a deleted user until the user is erased. If a record may have been reused, it describes the former person until an owner answers."`
	GetUserActivity      Operation[None, UserActivity]                   `call:"GET /organizations/:id/users/:user/activity" may:"owner logs:read" doc:"Get the newest log entries about a user" more:"Returns up to 10 entries from each log. This is much faster than searching the logs of a large organization."`
	UpdateUser           Operation[Patch[UserChange], UserWithGroups]    `call:"PATCH /organizations/:id/users/:user" may:"administrator people:write" doc:"Update a user's name, email address or state" is:"refuses=409" more:"A user who is managed by the identity provider can be updated only while the SCIM state is \"off\". The email address must not belong to another user in the organization."`
	DeleteUser           Operation[UserDeletion, None]                   `call:"DELETE /organizations/:id/users/:user" may:"administrator people:write" doc:"Delete a manually created user" is:"refuses=409" more:"A deleted user can be restored for as long as the organization's delete policy allows. An erased user cannot be restored."`
	ConvertUsers         Operation[UserConversion, UserConversionResult] `call:"POST /organizations/:id/users/convert" may:"administrator people:write" doc:"Convert manually managed users to SCIM users, or vice versa" is:"large" more:"The conversion is atomic: either all listed users are converted or none are. The root user cannot be converted."`
	RenameUsers          Operation[UserRenaming, UserRenamingResult]     `call:"POST /organizations/:id/users/rename" may:"administrator people:write" doc:"Change every user name to the user's primary email address" is:"refuses=409" more:"The change is atomic: either all users are renamed or none are. The request is rejected if two users would end up with the same name. Use a dry run to find such conflicts. The root user is not renamed. Renaming an owner requires permission to change owners, even in a dry run."`
	PreviewDerivedEmails Operation[None, DerivedEmailsPreview]           `call:"GET /organizations/:id/derived-emails" may:"owner people:read" doc:"Preview a change of derive_emails" more:"Lists the users whose address in tokens and events would change if the organization's derive_emails setting were turned on, or off if it is on. Nothing is changed."`
	ListCredentials      Operation[Paging, CredentialsList]              `call:"GET /organizations/:id/credentials" may:"owner people:read" doc:"List the credentials used to sign in without an identity provider" is:"refuses=404"`
	DeleteCredentials    Operation[None, None]                           `call:"DELETE /organizations/:id/credentials/:credentials" may:"owner people:write" doc:"Delete all credentials for an email address" more:"Deletes the passkeys and recovery codes for the email address, ends the associated sessions, and sends a notification email. Use this operation if a device is lost or recovery codes have leaked. Afterward, send a new enrollment link. Invited users can still sign in with a code sent by email."`
	MailSetup            Operation[SetupMail, None]                      `call:"POST /organizations/:id/setup-mails" may:"owner people:write" doc:"Email an enrollment link for setting up a passkey" is:"refuses=429|503" more:"The recipient must be the root user, a break-glass account or an invited user. The link opens a page where the recipient can add a passkey and get recovery codes. The link can be used only once and expires after 24 hours."`

	ListBreakGlassAccounts Operation[None, BreakGlassAccounts]            `call:"GET /organizations/:id/break-glass-accounts" may:"owner people:read" doc:"List the break-glass accounts, and whether they work"`
	ClearBreakGlassMark    Operation[BreakGlassChoice, BreakGlassAccount] `call:"POST /organizations/:id/break-glass-accounts/clear-mark" may:"owner organizations:write" doc:"Let a leaver's break-glass account work again" is:"refuses=404" more:"The account's passkeys and recovery codes work again, whoever holds them. To give the address to somebody else, remove it from the organization's break_glass field, and add it again."`

	ListDeletedUsers Operation[UserSearch, DeletedUsers] `call:"GET /organizations/:id/deleted-users" may:"administrator people:read" doc:"List the deleted users that can be restored, most recently deleted first"`
	EraseUser        Operation[None, None]               `call:"DELETE /organizations/:id/deleted-users/:user" may:"owner people:write" doc:"Erase a deleted user permanently"`
	RestoreUser      Operation[None, UserWithGroups]     `call:"POST /organizations/:id/deleted-users/:user/restore" may:"administrator people:write" doc:"Restore a deleted user" is:"refuses=409"`
}

// NewUser is a request to invite a user.
type NewUser struct {
	Email       string        `json:"email" is:"required length=254 text=email" doc:"The address that gets the invitation. It also becomes the user name, which must be unique in the organization."`
	DisplayName string        `json:"display_name" is:"length=200 text=name" flag:"name" usage:"display name of the user" doc:"The person's name for display, such as Ann Lee. Defaults to the email address."`
	Teams       []InvitedTeam `json:"teams" is:"items=100" doc:"The teams to add the user to."`
	Role        string        `json:"role" is:"length=63 text=slug" flag:"role" usage:"role in the organization, such as administrator" doc:"The organization role to assign, in addition to the member role."`
	Expires     *time.Time    `json:"expires_at,omitempty" flag:"expires" usage:"time until the invitation expires, such as 14d" doc:"When the invitation expires. A user who has not accepted by then is removed. If omitted, the invitation never expires."`
	Confirm     bool          `json:"confirm" flag:"confirm" usage:"invite even a user whom the identity provider deactivated or deleted, or the reference ID of a removed user (owners only)" doc:"Whether to invite a user whom the identity provider recently deactivated or deleted, or the reference ID of a deleted or erased user. Only owners can set this field."`

	ReferenceID string `json:"reference_id,omitempty" is:"length=128 text=word" flag:"reference-id" usage:"the user's ID in your own database" doc:"The user's ID in your own database. Only the operator and region API keys can set this field."`
	ReturnURL   string `json:"return_url,omitempty" is:"length=700 text=uri" flag:"return-url" usage:"page of a registered application to open after the user has accepted" doc:"The page to open after the user has accepted the invitation. Its origin must be that of a registered application's redirect URI or initiate_login_uri."`
	NoEmail     bool   `json:"no_email,omitempty" flag:"no-email" usage:"send no invitation email; send the invitation's URL yourself" doc:"Whether to skip the invitation email. Put invitation.url from the response into your own email instead."`
}

// InvitedTeam is a team that an invited user joins.
type InvitedTeam struct {
	Team string `json:"team" is:"required length=200 text=name" doc:"The ID or name of the team."`
	Role string `json:"role" is:"enum=member|administrator" doc:"The role in the team. Defaults to member."`
}

// Invitation is a user's pending invitation.
type Invitation struct {
	Sent    time.Time  `json:"sent_at" label:"invited" doc:"When the user was last invited."`
	Expires *time.Time `json:"expires_at" label:"invited until" doc:"The time at which the invitation expires and the user is removed. Null if the invitation never expires."`

	Stopped   bool   `json:"stopped,omitempty" label:"invitation stopped" doc:"Whether the invitation cannot be accepted, because it is for an owner or administrator and its sender could no longer send it. Resend it to make it yours."`
	URL       string `json:"url,omitempty" label:"invitation url" doc:"The page on which the user signs in to accept the invitation. The URL contains no secret: the user signs in with an emailed code, or through the identity provider if single sign-on is required."`
	ReturnURL string `json:"return_url,omitempty" label:"returns to" doc:"The page to open after the user has accepted the invitation."`
	NoEmail   bool   `json:"no_email,omitempty" label:"no email" doc:"Whether the invitation email was skipped."`
}

// InvitationAgain is a request to resend an invitation.
type InvitationAgain struct {
	Expires *time.Time `json:"expires_at,omitempty" flag:"expires" usage:"time until the invitation expires, such as 14d (default: unchanged)" doc:"The new expiration time. If omitted, the expiration time is unchanged."`
}

// UserChange holds the editable fields of a user.
type UserChange struct {
	Email       string `json:"email" is:"length=254 text=email" flag:"email" usage:"new email address for signing in" doc:"The email address that the user signs in with. Changing this field ends the user's sessions and deletes the credentials for the old email address. A notification is sent to both the old and the new address."`
	DisplayName string `json:"display_name" is:"required length=200 text=name" flag:"name" usage:"display name of the user" doc:"The person's name for display, such as Ann Lee."`
	Active      *bool  `json:"active,omitempty" flag:"active" usage:"whether the user has access: true or false (owners only)" doc:"Whether the user has access. Setting this field to false ends the user's sessions. Only owners can change this field. It cannot be changed in the same request as the email address."`
}

// User represents a user in an organization, regardless of how the user was created.
type User struct {
	ID          string    `json:"id" doc:"The user's permanent ID, which is the sub claim in ID tokens."`
	UserName    string    `json:"user_name" doc:"The name that identifies the user in the organization, often an email address. It can change."`
	DisplayName string    `json:"display_name" doc:"The person's name for display, such as Ann Lee. It need not be set or unique."`
	Emails      []string  `json:"emails" doc:"The user's email addresses, in lowercase. The primary address is listed first."`
	ExternalID  string    `json:"external_id,omitempty" label:"external id" doc:"The identity provider's own ID for the user, such as the SCIM externalId. Omitted if there is none."`
	SCIMID      string    `json:"scim_id,omitempty" label:"scim id" doc:"The ID that the identity provider uses for the user. Present only if the user was imported with this ID, or got it later, for example because SCIM created the user again."`
	ReferenceID string    `json:"reference_id,omitempty" doc:"The user's ID in your own database."`
	Active      bool      `json:"active" doc:"Whether the user has access. An inactive user cannot sign in, and has no roles or teams."`
	Source      string    `json:"source" is:"enum=scim|invited|root|jit" doc:"Where the user came from. The value is \"scim\" for a user managed by the identity provider, \"invited\" for a manually managed user, \"root\" for the root user, or \"jit\" for a user created at their first sign-in."`
	Created     time.Time `json:"created_at" doc:"When the user was provisioned, invited or otherwise added."`
	Modified    time.Time `json:"updated_at" doc:"When the user's own record last changed."`
	Role        string    `json:"role,omitempty" label:"-" doc:"The user's highest built-in role: owner, administrator or member. Returned only in lists, and omitted for deactivated users."`
	Roles       []string  `json:"roles,omitempty" label:"-" doc:"The user's custom roles. Custom roles are defined for the whole region. Returned only in lists."`

	LastSignIn *time.Time `json:"last_sign_in_at,omitempty" label:"-" doc:"When the user last signed in. Returned only in lists that are requested with \"last_sign_in\", and omitted if no sign-in is known."`

	Access *UserAccess `json:"access,omitempty" label:"-" doc:"The user's roles and teams, with the reasons for each. Returned only in lists that are requested with \"explain_roles\", for users who have a role other than member."`

	Blocked        bool  `json:"blocked,omitempty" doc:"Whether an owner has blocked the user, who is then inactive."`
	Unconfirmed    bool  `json:"unconfirmed,omitempty" doc:"Whether the user is inactive until an owner answers, because their external ID changed after a deactivation, they match a blocked person, or they are a leaver's twin. The held sign-in has the user's ID."`
	ActiveAtSource *bool `json:"active_at_source,omitempty" label:"active at source" doc:"Whether the user would be active if they were neither blocked nor unconfirmed. Present only for a blocked or unconfirmed user."`

	EmailUnverified bool `json:"email_unverified,omitempty" label:"email unverified" doc:"Whether the user's primary email address was imported as unverified and has not been verified since."`

	DerivedEmail *DerivedEmail `json:"derived_email,omitempty" label:"derived email" doc:"The address that tokens and events have for the user. Present only if it is not the first of emails."`

	Attributes map[string]json.RawMessage `json:"attributes,omitempty" label:"-" doc:"The attributes that the calling API key can read, keyed by name."`
	Invitation *Invitation                `json:"invitation,omitempty" doc:"Present only until the invited user signs in or sets up a sign-in method."`
}

// UserWithGroups holds a user and their direct group memberships. It is also used for deleted users.
type UserWithGroups struct {
	User
	Phone     string `json:"phone,omitempty" doc:"The user's current phone number, such as +15550100199."`
	Confirmed bool   `json:"phone_confirmed,omitempty" label:"phone confirmed" doc:"Whether the user has confirmed the phone number with a code."`

	Groups  []UserGroup `json:"groups" label:"-" doc:"The groups that the user is a direct member of."`
	Deleted *Deletion   `json:"deleted,omitempty" doc:"Present only if the user has been deleted and can still be restored."`
}

// StoredUser holds what is stored about a user, whether or not it is in effect.
type StoredUser struct {
	User       UserWithGroups  `json:"user" doc:"The user's own record."`
	SCIM       json.RawMessage `json:"scim,omitempty" doc:"The attributes that the identity provider or an import sent, as a SCIM resource without id, meta and groups."`
	Attributes []UserAttribute `json:"attributes" doc:"The attributes that listUserAttributes would return."`
	Access     *UserAccess     `json:"access,omitempty" doc:"The roles and teams that the user has, or would have after a restore and a reactivation."`
	Links      []Link          `json:"links" doc:"The current links. For a deleted user, those that the user had at the deletion."`
	Shared     []SharedName    `json:"shared_names" doc:"When the user's names stood for other users. A log entry from such a period that has only the name is not about this user."`
	Omitted    []string        `json:"omitted,omitempty" doc:"The fields that the caller may not read: scim needs the permissions of dryRunScim, and access needs teams:read."`
}

// SharedName is a period in which one of a user's names stood for another user.
type SharedName struct {
	Name  string     `json:"name" doc:"A user name or email address, or the user's ID if SCIM uses it for another user."`
	From  *time.Time `json:"from,omitempty" doc:"When the period began. Omitted if the other user had the name first."`
	Until *time.Time `json:"until,omitempty" doc:"When the period ended. Omitted if the other user still has the name."`
}

// UserActivity holds the newest log entries about a user.
type UserActivity struct {
	SignIns      []SignInRow   `json:"sign_ins" doc:"The user's sign-ins, and refused sign-ins whose account has one of the user's email addresses or may be the user's, newest first."`
	Unverified   []SignInRow   `json:"unverified_sign_ins,omitempty" doc:"Refused sign-ins that were started with one of the user's email addresses, and in which the identity provider authenticated nobody, newest first. Anyone can cause them."`
	SyncLog      []SyncRow     `json:"sync_log" doc:"Changes to the user and failed requests about the user, newest first."`
	Audit        []AuditRow    `json:"audit" doc:"Manual changes to the user and to the user's access, newest first."`
	LastSignIn   *time.Time    `json:"last_sign_in_at" doc:"When the user last signed in. Null if no sign-in is known."`
	Deactivation *Deactivation `json:"deactivation,omitempty" doc:"Who deactivated the user, and when. Present only for a deactivated user, while a log still has the entry."`
}

// Deactivation records who deactivated a user.
type Deactivation struct {
	At        time.Time `json:"at" doc:"When the user lost access."`
	Actor     string    `json:"actor" doc:"Who deactivated the user, in the format used by the audit log."`
	ActorName string    `json:"actor_name,omitempty" doc:"The name of the user, API key or identity provider, if it is known."`
}

// UserGroup identifies a group.
type UserGroup struct {
	ID          string `json:"id" doc:"The group's ID in this region, to pass to getGroup."`
	DisplayName string `json:"display_name" doc:"The name that the identity provider gave the group."`
}

// Deletion describes a user's deletion. It is available for as long as the user can be restored.
type Deletion struct {
	At      time.Time  `json:"at" label:"deleted" doc:"When the user was deleted."`
	Expires *time.Time `json:"expires_at" label:"erased" none:"never" doc:"When the user will be erased. Null if the user is kept until erased manually."`
	Actor   string     `json:"actor" label:"deleted by" doc:"Who deleted the user, in the format used by the audit log."`
}

// Users is a page of users.
type Users struct {
	Users []User `json:"users" doc:"The matching users on this page. Deleted users are not included."`
	Total *int   `json:"total,omitempty" doc:"The total number of users across all pages. Returned only if \"order\" is set to \"name\". Omitted if more than 2,000 users match a filter other than \"source\"."`
	NextPage
}

// DeletedUsers is a page of the deleted users who can still be restored.
type DeletedUsers struct {
	Users []UserWithGroups `json:"deleted_users" doc:"The users on this page, most recently deleted first."`
	NextPage
}

// UserConversion is a request to convert manually managed users to SCIM users, or the reverse.
type UserConversion struct {
	IDs []string `json:"ids" is:"required items=3000 length=128 text=word" doc:"The users to convert. If one cannot be converted, none is."`
	To  string   `json:"to" is:"required enum=scim|invited" doc:"The new source: scim hands the users to the identity provider, and invited makes them manually managed."`
}

// UserConversionResult is the result of converting users.
type UserConversionResult struct {
	Converted int `json:"converted" doc:"The number of users who were converted."`
}

// UserRenaming is a request to change every user name to the user's primary email address.
type UserRenaming struct {
	DryRun bool `json:"dry_run" is:"required" flag:"dry-run" usage:"show the changes and name conflicts without renaming any users" doc:"Whether to report the changes without applying them."`
}

// UserRenamingResult lists the renames that were applied. For a dry run, it lists the renames that would be applied.
type UserRenamingResult struct {
	DryRun         bool                `json:"dry_run" doc:"Whether this is only a preview, and nothing was changed."`
	Count          int                 `json:"count" doc:"The number of users whose name changes."`
	Renames        []Renaming          `json:"renames" doc:"The old and new names of the first 1,000 users."`
	CollisionCount int                 `json:"collision_count" doc:"The number of users whose new name is taken. Unless it is 0, nobody can be renamed."`
	Collisions     []RenamingCollision `json:"collisions" doc:"The first 1,000 users whose new name is taken."`
}

// Renaming holds a user's old and new user names.
type Renaming struct {
	ID   string `json:"id" doc:"The user's permanent ID, which is the sub claim in ID tokens."`
	From string `json:"from" doc:"The user name before the change."`
	To   string `json:"to" doc:"The new user name, which is the primary email address."`
}

// RenamingCollision describes a user who cannot be renamed, because another user already has the new name or is about
// to receive it.
type RenamingCollision struct {
	ID      string `json:"id" doc:"The ID of the user who cannot be renamed."`
	Address string `json:"address" doc:"The primary email address that would become the user name."`
	OtherID string `json:"with" doc:"The ID of the conflicting user, who already has this user name or would be renamed to it first."`
}

// UserSearch selects a page of a list of users that has no other filters.
type UserSearch struct {
	Search string `json:"search" is:"length=254 text=name" flag:"search" usage:"only users whose name contains these words" doc:"Only return users whose user name or display name contains each of these words, in any order and ignoring case and accents. Deleted users are also found by their email addresses."`
	Paging
}

// UserQuery selects a page of an organization's users.
type UserQuery struct {
	Source      string  `json:"source" is:"enum=scim|invited|root|jit" flag:"source" usage:"only users from this source: scim, invited, root or jit" doc:"Only return users from this source."`
	Active      *bool   `json:"active,omitempty" flag:"active" usage:"only active (true) or deactivated (false) users" doc:"Only return active (true) or deactivated (false) users."`
	Blocked     *bool   `json:"blocked,omitempty" flag:"blocked" usage:"only users who are (true) or are not (false) blocked" doc:"Only return users whom an owner has (true) or has not (false) blocked. A blocked user is never active."`
	Prefix      string  `json:"prefix" is:"text=name" flag:"prefix" usage:"only users whose user name starts with this text" doc:"Only return users whose user name starts with this text, ignoring case. The results are sorted by name."`
	Search      string  `json:"search" is:"length=200 text=name" flag:"search" usage:"only users whose user name, display name or email address contains these words" doc:"Only return users whose user name, display name or email address contains each of these words, in any order and ignoring case, and the user with this reference ID."`
	Team        string  `json:"team" is:"length=200 text=name" flag:"team" usage:"only members of this team (ID or name)" doc:"Only return members of the team with this ID or name, regardless of how they became members."`
	Role        string  `json:"role" is:"length=63 text=slug" flag:"role" usage:"only users with this role: owner, administrator, member, or a custom role" doc:"Only return users who have this organization role, regardless of how the role was granted. If you specify a built-in role (owner, administrator or member), users with a higher role are excluded."`
	Named       string  `json:"named" is:"text=name" doc:"Only return users with this user name or email address, ignoring case. The results are sorted by name."`
	ReferenceID *string `json:"reference_id,omitempty" is:"length=128 text=word" flag:"reference-id" usage:"only the user with this reference ID (the user's ID in your own database)" doc:"Only return the user with this reference ID. An empty value matches nothing."`
	Group       string  `json:"group" is:"length=128 text=word" doc:"Only return direct members of the group with this ID. Requires the teams:read permission."`
	Pending     *bool   `json:"invitation_pending,omitempty" doc:"Only return users with (true) or without (false) a pending invitation."`
	LastSignIn  bool    `json:"last_sign_in" doc:"Whether to return the time of each user's last sign-in. Requires permission to read the sign-in log."`
	Order       string  `json:"order" is:"enum=name|-name|last_sign_in|-last_sign_in" flag:"order" usage:"sort order: name or last_sign_in, with a leading - for the reverse" doc:"The sort order. Use \"name\" to sort by display name, or by user name if there is none. \"last_sign_in\" starts with the users who have no known sign-in, and requires permission to read the sign-in log. A leading \"-\" reverses the order. By default, users are returned in order of creation, which is faster."`

	ExplainRoles bool `json:"explain_roles" doc:"Whether to return the access of each user who has a role other than member. Requires the teams:read permission."`
	Paging
}

// UserDeletion holds the options for deleting a user.
type UserDeletion struct {
	Erase bool `json:"erase" flag:"erase" usage:"erase the user permanently; an erased user cannot be restored" doc:"Whether to erase the user permanently. Administrators cannot use this option."`
}
