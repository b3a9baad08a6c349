package api

import "time"

// LinkOperations are the operations on identity links. A link associates a user with an identity at an identity
// provider.
type LinkOperations struct {
	ListLinks     Operation[Paging, Links] `call:"GET /organizations/:id/links" may:"owner people:read" doc:"List the identities that are linked to users" is:"refuses=404"`
	ListUserLinks Operation[None, Links]   `call:"GET /organizations/:id/users/:user/links" may:"owner people:read" doc:"List the identities that are linked to a user"`
	DeleteLinks   Operation[None, None]    `call:"DELETE /organizations/:id/users/:user/links" may:"owner people:write" doc:"Unlink all identities from a user" more:"Also ends the sessions that were created with these identities. Use this operation if sign-in fails with link_conflict because the user's account was re-created at the identity provider. The user's next sign-in is treated as a first sign-in."`
	DeleteLink    Operation[None, None]    `call:"DELETE /organizations/:id/users/:user/links/:link" may:"owner people:write" doc:"Unlink an identity from a user" more:"Also ends the sessions that the user started through the same connection. The user's next sign-in is treated as a first sign-in and links the identity again."`
}

// Link associates a user with their identity at an identity provider.
type Link struct {
	_ struct{} `doc:"A link between a user and their identity at an identity provider."`

	ID         string    `json:"id"`
	User       string    `json:"user"`
	UserName   string    `json:"user_name"`
	Connection string    `json:"connection"`
	Issuer     string    `json:"issuer"`
	Subject    string    `json:"subject" doc:"The user's subject identifier at the identity provider."`
	Created    time.Time `json:"created_at"`
}

// Links is a page of identity links.
type Links struct {
	Links []Link `json:"links"`
	NextPage
}
