package api

import "time"

// LinkOperations are the operations on identity links. A link associates a user with an identity at an identity
// provider.
type LinkOperations struct {
	ListLinks     Operation[Paging, Links] `call:"GET /organizations/:id/links" may:"owner people:read" doc:"List the identities that are linked to users" is:"refuses=404"`
	ListUserLinks Operation[None, Links]   `call:"GET /organizations/:id/users/:user/links" may:"owner people:read" doc:"List the identities that are linked to a user"`
	DeleteLinks   Operation[None, None]    `call:"DELETE /organizations/:id/users/:user/links" may:"owner people:write" doc:"Unlink all identities from a user" more:"Also ends the sessions that were created with these identities. Use this operation if sign-in fails with link_conflict because the user's account was re-created at the identity provider. The user's next sign-in is treated as a first sign-in. Identities that were linked earlier stop counting too, which repairs different_account."`
	DeleteLink    Operation[None, None]    `call:"DELETE /organizations/:id/users/:user/links/:link" may:"owner people:write" doc:"Unlink an identity from a user" more:"Also ends the sessions that the user started through the same connection. The user's next sign-in is treated as a first sign-in and links the identity again."`

	ListRetiredLinks    Operation[None, RetiredLinks]       `call:"GET /organizations/:id/users/:user/retired-links" may:"owner people:read" doc:"List the identities that were linked to a user" more:"Also works for a deleted user, until the user is erased."`
	ResetLinks          Operation[LinkReset, LinkResetDone] `call:"POST /organizations/:id/connections/:connection/reset-links" may:"owner people:write" doc:"Unlink the identities of all active users at a connection" is:"slow" more:"Also ends these users' sessions through the connection. Many users are unlinked in batches, and the response follows the last one. Links that are made in the meantime are kept. If the request fails, send it again. Use this operation if the identity provider has given all accounts new IDs. Each user is then matched again, possibly by name or email address. Since that includes owners, an API key also needs the owners:write permission."`
	ListSuspectLinks    Operation[Paging, SuspectLinks]     `call:"GET /organizations/:id/suspect-links" may:"owner people:read" doc:"List the links that look wrong" is:"refuses=404" more:"A page can be short or empty even if more pages follow."`
	ListAllSuspectLinks Operation[Paging, SuspectLinks]     `call:"GET /suspect-links" may:"operator people:read" doc:"List the links that look wrong in all organizations" more:"A page can be short or empty even if more pages follow."`
}

// Link associates a user with their identity at an identity provider.
type Link struct {
	ID         string    `json:"id" doc:"Identifies the link. Pass the ID of a current link to deleteLink to end it."`
	User       string    `json:"user" doc:"The ID of the user whom the identity belongs to."`
	UserName   string    `json:"user_name" doc:"The name that identifies the user in the organization, often an email address. It can change."`
	Connection string    `json:"connection" doc:"The ID of the connection through which the identity was linked."`
	Issuer     string    `json:"issuer" doc:"The issuer URL of the identity provider, or its entity ID for SAML."`
	Subject    string    `json:"subject" doc:"The user's subject identifier at the identity provider."`
	Created    time.Time `json:"created_at" doc:"When the identity was linked to the user."`

	Evidence     string `json:"evidence,omitempty" is:"enum=external_id|previous_link|user_name|email|alias|just_in_time|import|owner" doc:"Why the identity was linked to the user. Omitted for links from v0.19 and earlier."`
	IDSource     string `json:"id_source,omitempty" doc:"The claim or attribute that held the subject, if it is known to be a permanent ID."`
	OtherID      string `json:"other_id,omitempty" doc:"A second permanent ID of the identity, such as Entra ID's oid."`
	AccountEmail string `json:"account_email,omitempty" doc:"The email address that the identity provider last sent."`
	AccountName  string `json:"account_name,omitempty" doc:"The display name that the identity provider last sent."`
}

// Links is a page of identity links.
type Links struct {
	Links []Link `json:"links" doc:"The current links. Those that have ended are not included."`
	NextPage
}

// RetiredLink is a link that has ended.
type RetiredLink struct {
	Link
	Cause      string `json:"cause" is:"enum=connection_changed|user_deleted|outdated|unlinked" doc:"Why the link ended."`
	Recognized bool   `json:"recognized" doc:"Whether sign-ins still take the identity to be the user's."`
}

// RetiredLinks lists a user's retired links, newest first.
type RetiredLinks struct {
	Links []RetiredLink `json:"retired_links" doc:"The user's former links, newest first."`
}

// LinkReset is a request to unlink all identities at a connection.
type LinkReset struct {
	DryRun bool `json:"dry_run" doc:"Whether to count the users without unlinking them."`
}

// LinkResetDone is the result of a LinkReset.
type LinkResetDone struct {
	DryRun bool `json:"dry_run" doc:"Whether this is only a preview, and nothing was changed."`
	Users  int  `json:"users" doc:"The number of users who are matched again at their next sign-in."`
}

// SuspectLink is a link that contradicts other stored data.
type SuspectLink struct {
	Link
	Organization  string `json:"organization" doc:"The ID of the user's organization."`
	Slug          string `json:"organization_slug" doc:"The organization's short name, which is unique in the region."`
	Reason        string `json:"reason" is:"enum=other_users_id|other_users_name|other_users_address|other_connection|former_name|unknown_address|created_for_other_account|duplicate|held" doc:"A code for what looks wrong. The detail field explains it."`
	Detail        string `json:"detail" doc:"The reason as a sentence."`
	OtherUser     string `json:"other_user,omitempty" doc:"The existing or deleted user to whom the identity may belong. For the reason duplicate, the user whom SCIM provisioned."`
	OtherUserName string `json:"other_user_name,omitempty" doc:"The user name of other_user, if that is set."`
	Repair        string `json:"repair" doc:"The command to run once you have confirmed that the link is wrong. For the reason held, it lists the question after the next sign-in."`
	NextSignIn    string `json:"next_sign_in" is:"optional enum=keeps_user|held|refused|other_user" constants:"NextSignIn" doc:"What happens if the account signs in with the same values as last time."`
}

// SuspectLinks is a page of suspect links.
type SuspectLinks struct {
	Links []SuspectLink `json:"suspect_links" doc:"The links to review. A page can be empty even if more pages follow."`
	NextPage
}
