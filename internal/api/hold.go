package api

import "time"

// HoldOperations are the operations by which an owner says whose account it is, when no rule can know.
type HoldOperations struct {
	ListHolds    Operation[HoldQuery, Holds]           `call:"GET /organizations/:id/held-sign-ins" may:"owner people:read" doc:"List the held sign-ins, oldest first" more:"Also lists each user who is inactive until an owner answers, because their external ID changed after a deactivation, they match a blocked person or they are a leaver's twin, and each account for which the Google sync needs an answer."`
	GetHold      Operation[None, Hold]                 `call:"GET /organizations/:id/held-sign-ins/:hold" may:"owner people:read" doc:"Get a held sign-in"`
	ResolveHold  Operation[HoldAnswer, HoldAnswered]   `call:"POST /organizations/:id/held-sign-ins/:hold/resolve" may:"owner people:write" doc:"Answer a held sign-in" is:"refuses=409" more:"Linking an account to an owner needs the permission to change owners, and the reference that the person sees."`
	ResolveHolds Operation[HoldsAnswer, HoldsAnswered] `call:"POST /organizations/:id/held-sign-ins/resolve" may:"owner people:write" doc:"Answer all held sign-ins with one cause as the same person" is:"refuses=409" more:"Start with a dry run, and pass its version. Owners, administrators, and sign-ins without exactly one active candidate are skipped."`
	CreateLink   Operation[NewLink, HoldAnswered]      `call:"POST /organizations/:id/users/:user/links" may:"owner people:write" doc:"Link an account to a user" is:"refuses=409" more:"Links an account before its first sign-in, or moves it from a duplicate. The user's other account at the connection is unlinked."`
	BlockUser    Operation[None, UserWithGroups]       `call:"POST /organizations/:id/users/:user/block" may:"owner people:write" doc:"Block a user" is:"refuses=409" more:"The user becomes inactive, and their sessions end. The twins of a SCIM user become inactive too, and open invitations to that user's addresses are canceled. This also works for a user whom the identity provider manages. Its requests keep succeeding, and do not lift the block. The root user and the last owner cannot be blocked."`
	UnblockUser  Operation[None, UserWithGroups]       `call:"POST /organizations/:id/users/:user/unblock" may:"owner people:write" doc:"Unblock a user" more:"The user becomes active again, unless they were deactivated in the meantime."`

	ListRefusedAccounts Operation[Paging, RefusedAccounts] `call:"GET /organizations/:id/refused-accounts" may:"owner people:read" doc:"List the accounts that an owner has refused"`
	AllowAccount        Operation[None, None]              `call:"DELETE /organizations/:id/refused-accounts/:account" may:"owner people:write" doc:"Stop refusing an account" more:"The rules decide the account's next sign-in, which may be held again."`

	AllowTakeover Operation[TakeoverConsent, TakeoverPreview] `call:"POST /organizations/:id/users/allow-takeover" may:"owner people:write" doc:"Let SCIM take over users who have groups from sign-ins" more:"Such a user loses these groups when SCIM takes them over, so an owner must confirm it once. Until then, SCIM gets 409 for them."`
}

// HoldQuery selects held sign-ins.
type HoldQuery struct {
	Paging
	Cause     string `json:"cause" is:"enum=new_account|other_connection|changed_names|conflicting_names|leaver|outside_domains|duplicate|changed_external_id|google_account|blocked_person|erased_account|twin|twin_of_leaver" constants:"HoldQueryCause" flag:"cause" usage:"list only the held sign-ins with this cause" doc:"Only the held sign-ins with this cause. Nobody waits for the answers with the cause twin, so they are listed and counted only with that value, and then alone."`
	Candidate string `json:"candidate" is:"text=name" flag:"candidate" usage:"list only the held sign-ins that have the user with this ID as a candidate" doc:"Only the held sign-ins that have the user with this ID as a candidate. The counts then leave out the others too."`
}

// Hold is a question to the owners.
type Hold struct {
	ID        string     `json:"id" doc:"For the causes changed_external_id, blocked_person, twin and twin_of_leaver, this is the user's ID."`
	Version   uint64     `json:"version" doc:"Changes with the question. An answer must repeat it."`
	Cause     string     `json:"cause" is:"enum=new_account|other_connection|changed_names|conflicting_names|leaver|outside_domains|duplicate|changed_external_id|google_account|blocked_person|erased_account|twin|twin_of_leaver" constants:"HoldCause" doc:"Why no rule settles whose account it is. The detail field explains it."`
	Detail    string     `json:"detail" doc:"The cause as a sentence."`
	Reference string     `json:"reference,omitempty" doc:"The code that the person sees. Omitted if a candidate is an owner, because the answer must then take it from the person."`
	First     time.Time  `json:"first_at" label:"since" doc:"When the question first arose."`
	Last      time.Time  `json:"last_at" label:"last attempt" doc:"The last attempt, to within an hour."`
	Expires   *time.Time `json:"expires_at" doc:"When the question ends without an answer, which grants nothing. Null for a question about a user."`

	Account     HeldAccount     `json:"account" doc:"What the identity provider says now."`
	TwinRole    string          `json:"twin_role,omitempty" label:"twin's role" doc:"For twin and twin_of_leaver, the highest built-in role that the twin has while they are active."`
	Candidates  []HoldCandidate `json:"candidates" doc:"The users whose account it may be. For changed_external_id, the user as they were at their deactivation. For blocked_person, the blocked users. For twin and twin_of_leaver, the SCIM users. Erased users are left out, so the list can be empty."`
	CreatesUser bool            `json:"creates_user" doc:"Whether the answer different_person creates a user. For google_account, the next run does, if the account is active and selected."`
	SplitsUser  bool            `json:"splits_user" doc:"Whether the answer different_person deletes the candidate, and gives the new user the candidate's SCIM ID and attributes, and the groups that grant no more than the default role."`
}

// HeldAccount is what an identity provider has said about a person.
type HeldAccount struct {
	Connection    string   `json:"connection,omitempty" doc:"Omitted for a question about a user."`
	Issuer        string   `json:"issuer,omitempty" doc:"The issuer URL of the identity provider, or its entity ID for SAML."`
	Subject       string   `json:"subject,omitempty" doc:"The account's identifier at the identity provider, such as the sub claim or the NameID."`
	IDSource      string   `json:"id_source,omitempty" doc:"The claim or attribute that held the subject, if it is a permanent ID."`
	ExternalID    string   `json:"external_id,omitempty" doc:"The value that is compared with the users' external IDs."`
	UserNames     []string `json:"user_names" doc:"The values that are compared with the users' user names."`
	Email         string   `json:"email,omitempty" doc:"The address that the identity provider sent, if any."`
	EmailVerified bool     `json:"email_verified" doc:"Whether the identity provider vouches for the address."`
	Name          string   `json:"name,omitempty" doc:"The display name. The account's holder may be able to choose it."`
}

// HoldCandidate is a user whose account a held one may be.
type HoldCandidate struct {
	User        string   `json:"user" doc:"The user's ID, to pass as user in the answer."`
	Version     uint64   `json:"version" doc:"The version of the user, to pass as user_version in the answer."`
	UserName    string   `json:"user_name" doc:"The name that identifies the user in the organization, often an email address. It can change."`
	DisplayName string   `json:"display_name" doc:"The person's name for display, such as Ann Lee. It need not be set or unique."`
	Emails      []string `json:"emails" doc:"The user's email addresses, with the primary address first."`
	ExternalID  string   `json:"external_id,omitempty" doc:"The identity provider's own ID for the user, such as the SCIM externalId. Omitted if there is none."`
	Source      string   `json:"source" is:"enum=scim|invited|jit" doc:"Where the user came from: scim for the identity provider, invited for a manually managed user, or jit for a user created at their first sign-in."`
	State       string   `json:"state" is:"enum=active|inactive|blocked|deleted" doc:"Whether the user has access, and if not, why."`
	Blocked     bool     `json:"blocked,omitempty" doc:"Whether an owner has blocked the user. Unlike state, this also covers a user who was deleted while blocked."`
	Role        string   `json:"role" doc:"The built-in role that the user has, or would have if they were active."`
	Roles       []string `json:"roles" doc:"The user's custom roles."`
	Teams       []string `json:"teams" doc:"The names of the user's first 20 teams."`
	Link        *Link    `json:"link,omitempty" doc:"The user's current account: the one at the same connection, or else any."`
	HasAddress  bool     `json:"has_address" doc:"Whether the user has the account's address, and must give it up before the account can get a new user."`
}

// Holds is a page of held sign-ins.
type Holds struct {
	Holds []Hold         `json:"held_sign_ins" doc:"The open questions on this page, oldest first."`
	Total int            `json:"total" doc:"The number of held sign-ins with any cause."`
	Count []HoldsByCause `json:"causes" doc:"The number of held sign-ins with each cause, across all pages."`
	Full  bool           `json:"full" doc:"Whether the organization has reached the limit, so that further sign-ins are refused without a question."`
	NextPage
}

// HoldsByCause counts the held sign-ins with one cause.
type HoldsByCause struct {
	Cause string `json:"cause" doc:"A value for the cause parameter of listHolds."`
	Count int    `json:"count" doc:"The number of open questions with this cause."`
}

// HoldAnswer is an owner's answer.
type HoldAnswer struct {
	Answer      string `json:"answer" is:"required enum=same_person|different_person|refuse" doc:"For changed_external_id, refuse blocks the user. For blocked_person, different_person activates the user, and the other answers block them. For twin_of_leaver, different_person activates the user, same_person deactivates them, and refuse blocks them. For twin, same_person fails."`
	Version     uint64 `json:"version" is:"required" doc:"The version of the held sign-in."`
	User        string `json:"user" is:"length=254 text=word" doc:"For same_person, the ID or user name of the account's user. It need not be a candidate, and may be omitted if only one candidate exists."`
	UserVersion uint64 `json:"user_version" doc:"The version of that user. If omitted, any version is accepted."`
	Reference   string `json:"reference" is:"length=32 text=name" doc:"The code that the person sees. Required for same_person if the user is an owner."`

	DeleteHolder bool     `json:"delete_holder" doc:"For different_person, whether to delete the user who has the account's address."`
	HolderEmail  string   `json:"holder_email" is:"length=254 text=email" doc:"For different_person, a new address for the user who has the account's address."`
	KeepGroups   []string `json:"keep_groups,omitempty" is:"items=1000 length=128 text=word" doc:"For different_person on a reused record, the IDs of the privileged_groups that the new user keeps. A dry run lists them."`
	DryRun       bool     `json:"dry_run" doc:"Whether to return the result without changing anything."`
}

// HoldAnswered says what an answer or a new link does.
type HoldAnswered struct {
	DryRun   bool   `json:"dry_run" doc:"Whether this is only a preview, and nothing was changed."`
	User     string `json:"user,omitempty" doc:"The user whom the account signs in as. Omitted if it has none."`
	UserName string `json:"user_name,omitempty" doc:"The name of the user whom the account signs in as. Omitted if it has none."`
	Created  bool   `json:"created" doc:"Whether that user is new."`
	SignsIn  bool   `json:"signs_in" doc:"Whether the account's next sign-in succeeds. An answer never activates a deactivated user."`
	Unlinked []Link `json:"unlinked" doc:"The links that end, with their sessions."`
	Deleted  string `json:"deleted_user,omitempty" doc:"The user who is deleted."`
	Renamed  string `json:"renamed_user,omitempty" doc:"The user who gets holder_email."`

	PrivilegedGroups []PrivilegedGroup `json:"privileged_groups,omitempty" doc:"The groups of a reused record that grant more than the default role. The new user keeps only those in keep_groups."`
}

// PrivilegedGroup is a group that the new person of a reused record keeps only if an owner selects it.
type PrivilegedGroup struct {
	ID    string   `json:"id" doc:"The group's ID, to pass in keep_groups."`
	Name  string   `json:"name" doc:"The group's display name."`
	Roles []string `json:"roles" doc:"The organization roles that the group grants beyond the default role."`
	Teams []string `json:"administered_teams" doc:"The names of the teams in which the group grants the role administrator."`
	Kept  bool     `json:"kept" doc:"Whether the new user is in the group."`
}

// HoldsAnswer says of many held sign-ins that each is its candidate.
type HoldsAnswer struct {
	Cause   string `json:"cause" is:"required enum=new_account|other_connection|changed_names|conflicting_names|leaver|outside_domains|duplicate|changed_external_id|google_account|blocked_person|erased_account|twin|twin_of_leaver" constants:"HoldsAnswerCause" doc:"Selects the held sign-ins to answer. Those with other causes stay open."`
	Version uint64 `json:"version" doc:"The version that the dry run returned. Required unless dry_run is set. Whatever has changed since is skipped."`
	DryRun  bool   `json:"dry_run" doc:"Whether to return the result without changing anything."`
}

// HoldsAnswered is the result of a HoldsAnswer. Each list has at most 1,000 entries.
type HoldsAnswered struct {
	DryRun       bool          `json:"dry_run" doc:"Whether this is only a preview, and nothing was changed."`
	Version      uint64        `json:"version" doc:"The value to pass as version when you repeat the request without dry_run."`
	Count        int           `json:"count" doc:"The number of held sign-ins that are answered."`
	SkippedCount int           `json:"skipped_count" doc:"The number of held sign-ins that stay open, including those that skipped leaves out."`
	Answered     []Hold        `json:"answered" doc:"The first 1,000 that are answered."`
	Skipped      []SkippedHold `json:"skipped" doc:"The first 1,000 that need an answer of their own."`
}

// SkippedHold is a held sign-in that a HoldsAnswer leaves open.
type SkippedHold struct {
	Hold   Hold   `json:"held_sign_in" doc:"The question that stays open. Answer it with resolveHold."`
	Reason string `json:"reason" is:"enum=privileged|not_one_candidate|contested|changed|rejected" doc:"privileged: the user is an owner or an administrator. contested: another account waits for the same user."`
}

// NewLink is a request to link an account to a user.
type NewLink struct {
	Connection      string `json:"connection" is:"length=128 text=word" flag:"connection" usage:"ID of the connection (default: the only one)" doc:"The account's connection. May be omitted if only one is possible."`
	Subject         string `json:"subject" is:"length=255 text=credential" flag:"subject" usage:"the account's ID or NameID at the identity provider" doc:"The sub claim, Entra ID's oid, the value of the SAML ID attribute, or else the NameID."`
	FromUser        string `json:"from_user" is:"length=254 text=word" flag:"from" usage:"ID or user name of the duplicate whose account moves" doc:"Instead of subject: the ID or the user name of the user who has the account now."`
	DeleteDuplicate bool   `json:"delete_duplicate" flag:"delete-duplicate" usage:"delete the duplicate, so that the user can get its address" doc:"Whether to delete from_user, so that the user can get its address."`
	Reference       string `json:"reference" is:"length=32 text=name" flag:"reference" usage:"the code on the person's account page; required if the user is an owner" doc:"The code on the person's account page. Required if the user is an owner, who therefore cannot be linked by subject."`
	DryRun          bool   `json:"dry_run" flag:"dry-run" usage:"show the result without changing anything" doc:"Whether to return the result without changing anything."`
}

// RefusedAccount is an account that an owner has refused.
type RefusedAccount struct {
	ID       string    `json:"id" doc:"The ID to pass to allowAccount."`
	Email    string    `json:"email,omitempty" doc:"The address that the account sent. Omitted if it sent none, or after an erasure."`
	Created  time.Time `json:"created_at" doc:"When an owner refused the account."`
	Actor    string    `json:"actor,omitempty" doc:"Who refused the account, in the format used by the audit log."`
	Declined bool      `json:"declined,omitempty" doc:"Whether the answer was different_person. Such an account cannot sign in as the users whom it was asked about, but can get a user of its own. It is not listed while another user has its address."`
	Users    []string  `json:"users,omitempty" doc:"For a declined account, the IDs of the users whose account it is not."`
}

// RefusedAccounts is a page of refused accounts.
type RefusedAccounts struct {
	Accounts []RefusedAccount `json:"refused_accounts" doc:"The accounts on this page, whose sign-ins are refused without a new question."`
	NextPage
}

// TakeoverConsent is a request to let SCIM take over users who have groups from sign-ins.
type TakeoverConsent struct {
	DryRun bool `json:"dry_run" flag:"dry-run" usage:"list the affected users without allowing anything" doc:"Whether to list the affected users without allowing anything."`
}

// TakeoverPreview lists the invited and just-in-time users whose groups from sign-ins end if SCIM takes them over.
type TakeoverPreview struct {
	DryRun  bool           `json:"dry_run" doc:"Whether this is only a preview, and nothing was changed."`
	Allowed bool           `json:"allowed" doc:"Whether an owner has confirmed the takeover."`
	Count   int            `json:"count" doc:"The number of affected users, including those that the list leaves out."`
	Users   []TakeoverUser `json:"users" doc:"The first 100 users."`
}

// TakeoverUser says what one user loses until SCIM adds them to groups.
type TakeoverUser struct {
	User     string   `json:"user" doc:"The user's permanent ID, which is the sub claim in ID tokens."`
	UserName string   `json:"user_name" doc:"The name that identifies the user in the organization, often an email address. It can change."`
	Groups   []string `json:"groups" doc:"The names of the groups from sign-ins that the user would leave."`
	Teams    []string `json:"teams" doc:"The names of the teams that the user would leave."`
	Roles    []string `json:"roles" doc:"The organization roles that the user would lose."`
}
