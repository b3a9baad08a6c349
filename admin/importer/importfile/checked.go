package importfile

import (
	"encoding/json"
	"slices"

	"domicile/internal/api"
)

// The region checks some IDs that it does not store, because they can show that a row describes a leaver. These limits keep such IDs
// from making a request invalid.
const (
	maxCheckedIDs     = 20
	maxCheckedIDBytes = 255
)

// appendCheckedID leaves the list's array unchanged, because copies of a person share it.
func appendCheckedID[T comparable](ids []T, id T) []T {
	if len(ids) == maxCheckedIDs {
		return ids
	}
	return appendUnique(slices.Clip(ids), id)
}

// skipAccount has the region check an account without linking it.
func (p *Person) skipAccount(account api.ImportAccount) {
	if account.Issuer != "" && account.Subject != "" &&
		max(len(account.Issuer), len(account.ClientID), len(account.Subject)) <= maxCheckedIDBytes {
		p.SkippedAccounts = appendCheckedID(p.SkippedAccounts, account)
	}
}

// checkExternalID has the region check an ID without storing it.
func checkExternalID(p *api.ImportPerson, id string) {
	if id != "" && len(id) <= maxCheckedIDBytes {
		p.ExternalIDs = appendCheckedID(p.ExternalIDs, id)
	}
}

// checkedIDBytes returns the size of a row's checked IDs in a request.
func checkedIDBytes(p *api.ImportPerson) int {
	encoded, _ := json.Marshal(api.ImportPerson{ExternalIDs: p.ExternalIDs, SkippedAccounts: p.SkippedAccounts}) // cannot fail for strings
	return len(encoded)
}
