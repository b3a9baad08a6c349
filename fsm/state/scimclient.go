package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

var (
	// SCIMClients holds the OAuth 2.0 clients that identity providers use for SCIM.
	SCIMClients = declareTable(table[*directory.SCIMClient]{
		frame: frameSCIMClient, fields: record.SCIMClient,
		order:        lessSCIMClient,
		indexes:      []*index[*directory.SCIMClient]{scimClientsByID},
		organization: func(scimclient *directory.SCIMClient) directory.OrganizationID { return scimclient.Organization },

		nothingToErase: "The table contains only credentials of identity providers.",
		lifeCycle:      lifeCycle{movedWithinRegion, notCopied, restored, deleted},
	})
	scimClientsByID = &index[*directory.SCIMClient]{less: lessSCIMClient, regionWide: true}
)

func lessSCIMClient(a, b *directory.SCIMClient) bool { return a.ID < b.ID }

// SCIMClient returns the OAuth 2.0 client with the given ID. It searches all organizations.
func (t *tables) SCIMClient(id directory.SCIMClientID) (*directory.SCIMClient, bool) {
	return SCIMClients.indexTree(t, scimClientsByID).Get(&directory.SCIMClient{ID: id})
}

// SCIMClients iterates over the organization's OAuth 2.0 clients in ID order.
func (o *Organization) SCIMClients() iter.Seq[*directory.SCIMClient] { return SCIMClients.all(o) }

// SCIMClient returns the organization's OAuth 2.0 client with the given ID.
func (o *Organization) SCIMClient(id directory.SCIMClientID) (*directory.SCIMClient, bool) {
	return SCIMClients.get(o, &directory.SCIMClient{ID: id})
}

// DeleteSCIMClient removes a client and its tokens.
func (s *State) DeleteSCIMClient(o *Organization, client *directory.SCIMClient) {
	for _, kind := range []directory.TokenKind{directory.TokenAccess, directory.TokenRefresh} {
		Tokens.deleteAll(o, o.TokensOf(kind, client.ID))
	}
	SCIMClients.Delete(o, client)
}

// AllSCIMClients iterates over the OAuth 2.0 clients of all organizations.
func (t *tables) AllSCIMClients() iter.Seq[*directory.SCIMClient] {
	return tree.From(SCIMClients.indexTree(t, scimClientsByID), &directory.SCIMClient{})
}
