package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// Rejection describes an organization's SCIM requests that were rejected because of one credential.
type Rejection struct {
	Organization directory.OrganizationID
	Credential   directory.Hash // the hash of a retired credential, or zero for all unknown tokens
	At           directory.Time // the time of the last request
	Count        uint32
}

// RecordRejections records up to MaxTokenUses rejections. They can belong to any organization, so the command itself has none.
// The first reported rejection of a retired credential causes an email. Other rejections are at most counted.
type RecordRejections struct{ Rejections []Rejection }

func (*RecordRejections) Kind() Kind { return KindRecordRejections }
func (cmd *RecordRejections) fields(f wire.Fields) {
	wire.List(f, &cmd.Rejections, func(f wire.Fields, r *Rejection) {
		wire.Text(f, &r.Organization)
		f.Fixed(r.Credential[:])
		wire.Int(f, &r.At)
		wire.Uint(f, &r.Count)
	})
}

// MarkCredentialRetired ends the reports about a former bearer token, or about the former secrets and refresh tokens of an OAuth
// client. It revokes nothing, and fails with KindConflict if nothing of the credential has ended.
type MarkCredentialRetired struct{ ID string }

func (*MarkCredentialRetired) Kind() Kind               { return KindMarkCredentialRetired }
func (cmd *MarkCredentialRetired) fields(f wire.Fields) { wire.Text(f, &cmd.ID) }
