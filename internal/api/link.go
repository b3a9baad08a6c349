package api

import "time"

// LinkOperations are the operations on the links between users and their identities at identity providers.
type LinkOperations struct {
	ListLinks     Operation[Paging, Links] `call:"GET /organizations/:id/links" may:"owner people:read" doc:"List the identities that are tied to users" is:"refuses=404"`
	ListUserLinks Operation[None, Links]   `call:"GET /organizations/:id/users/:user/links" may:"owner people:read" doc:"List the identities that are tied to a user"`
	DeleteLinks   Operation[None, None]    `call:"DELETE /organizations/:id/users/:user/links" may:"owner people:write" doc:"Unlink all identities from a user" more:"Unties all identities from the user and ends the sessions that came of them. It is what a sign-in refused as link_conflict needs where the person's account was made again at the provider: their next sign-in is judged by the rules of the first."`
	DeleteLink    Operation[None, None]    `call:"DELETE /organizations/:id/users/:user/links/:link" may:"owner people:write" doc:"Unlink an identity from a user" more:"The user's sessions through the connection end. At the next sign-in the identity is tied anew, by the rules of the first time."`
}

// Link associates an identity at an identity provider with a user.
type Link struct {
	_ struct{} `doc:"An identity at a provider that is tied to a user: the person behind it there is the user here."`

	ID         string    `json:"id"`
	User       string    `json:"user"`
	UserName   string    `json:"user_name"`
	Connection string    `json:"connection"`
	Issuer     string    `json:"issuer"`
	Subject    string    `json:"subject" doc:"Who the person is to the provider."`
	Created    time.Time `json:"created_at"`
}

// Links is a page of identity links.
type Links struct {
	Links []Link `json:"links"`
	NextPage
}
