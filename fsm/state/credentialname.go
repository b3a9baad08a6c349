package state

import (
	"domicile/fsm/directory"
)

// CredentialID returns the ID of the bearer token or OAuth client behind an actor, or "" if the actor is not an identity provider.
func (o *Organization) CredentialID(actor string) string {
	if !directory.IsProviderActor(actor) {
		return ""
	}
	id := directory.ParseActor(actor).ID
	if token, ok := o.Token(directory.TokenID(id)); ok && token.Client != "" { // Older entries name the access token.
		return string(token.Client)
	}
	return id
}

// CredentialName returns the name of a bearer token or an OAuth client, or "" if the ledger has forgotten it. A credential is
// remembered for as long as the sync log has its requests. If two tokens share a name, the result includes their last characters.
func (o *Organization) CredentialName(id string) string {
	if client, ok := o.SCIMClient(directory.SCIMClientID(id)); ok {
		return client.Name
	}
	if token, ok := o.Token(directory.TokenID(id)); ok {
		return o.distinctTokenName(id, token.Name, token.Hint)
	}
	if c, ok := o.RetiredCredentialByID(id); ok {
		return o.distinctTokenName(id, c.Name, c.Hint)
	}
	return ""
}

// RetiredCredentialByID returns the record of a former token, or of a former secret of the OAuth client with the given ID.
func (o *Organization) RetiredCredentialByID(id string) (*directory.RetiredCredential, bool) {
	for c := range o.RetiredCredentials() {
		if c.ID == id {
			return c, true
		}
	}
	return nil, false
}

func (o *Organization) distinctTokenName(id, name, hint string) string {
	for other := range o.TokensOf(directory.TokenBearer, "") {
		if other.Name == name && string(other.ID) != id {
			return directory.LabelToken(name, hint)
		}
	}
	for other := range o.RetiredCredentials() {
		if other.Name == name && other.ID != id {
			return directory.LabelToken(name, hint)
		}
	}
	return name
}
