package directory

import "strings"

// RootAddressReserved is the error message for an attempt to give the root user's email address to another user.
const RootAddressReserved = "this is the root user's address; it can be given to another user only if the root user first changes it at /account/keys, or the operator changes it with domicile org update --root-email"

// IsRootAddressConflict reports whether the row's request failed with RootAddressReserved. It recognizes both the
// current wording and the wording that the ledger stores.
func (r *SyncRow) IsRootAddressConflict() bool {
	return strings.Contains(r.Detail, RootAddressReserved) ||
		strings.Contains(r.Detail, storedFormats().stored[RootAddressReserved])
}

// HasAddress reports whether a folded email address equals the user name or the primary email address of u.
func (u *User) HasAddress(address string) bool {
	return address != "" && (u.UserNameKey == address || u.Email() == address)
}
