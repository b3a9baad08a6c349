package directory

import "strings"

// RootAddressReserved is the error message for an attempt to give the root user's email address to another user.
const RootAddressReserved = "this email address belongs to the root user. Before another account can use it, the root user must change their email address at /account/keys, or the operator must run 'domicile org update --root-email'"

// IsRootAddressConflict reports whether the row records a request that failed with the RootAddressReserved message. It
// also matches an older wording of the message, which the ledger still stores.
func (r *SyncRow) IsRootAddressConflict() bool {
	return strings.Contains(r.Detail, RootAddressReserved) ||
		strings.Contains(r.Detail, storedFormats().stored[RootAddressReserved])
}

// HasEmailAddress reports whether a case-folded email address equals u's user name or primary email address.
func (u *User) HasEmailAddress(address string) bool {
	return address != "" && (u.UserNameKey == address || u.Email() == address)
}
