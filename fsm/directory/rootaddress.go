package directory

import "strings"

// RootAddressReserved is the error message for an attempt to give the root user's email address to another user.
const RootAddressReserved = "this email address belongs to the root user. Before another account can use it, the root user must change their email address at /account/keys, or the operator must run 'domicile org update --root-email'"

// oldRootAddressReserved is the wording of RootAddressReserved in the sync logs of older releases.
const oldRootAddressReserved = "this is the root user's address; to give it to a person, the root user first changes it at /account/keys, or the operator with domicile org update --root-email"

// IsRootAddressConflict reports whether the row records a request that failed with the
// RootAddressReserved message, in either wording.
func (r *SyncRow) IsRootAddressConflict() bool {
	return strings.Contains(r.Detail, RootAddressReserved) || strings.Contains(r.Detail, oldRootAddressReserved)
}

// HasEmailAddress reports whether a case-folded email address equals u's user name or primary email address.
func (u *User) HasEmailAddress(address string) bool {
	return address != "" && (u.UserNameKey == address || u.Email() == address)
}
