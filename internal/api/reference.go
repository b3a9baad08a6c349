package api

// ReferenceOperations are the operations on reference IDs, which identify users and teams in the operator's own
// database.
type ReferenceOperations struct {
	PutReferenceIds Operation[References, None] `call:"PUT /organizations/:id/reference-ids" may:"operator people:write" doc:"Give users and teams the ids that they have in your own database" is:"large refuses=403|409" more:"All or none, up to 1,000 at a time. Those that are not listed keep theirs. For teams a key needs teams:write, too."`
}

// References is a request to set reference IDs.
type References struct {
	Users []Reference `json:"users" is:"items=1000"`
	Teams []Reference `json:"teams" is:"items=1000"`
}

// Reference maps a user or team to its ID in the operator's own database.
type Reference struct {
	ID          string `json:"id" is:"required length=128 text=word" doc:"Of the user or team."`
	ReferenceID string `json:"reference_id" is:"required length=128 text=word" doc:"No other user, or no other team, of the organization has the same. Empty removes it."`
}
