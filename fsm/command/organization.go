package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// RaiseLevel turns on the behaviour of a newer release, once every member supports it. It never goes down.
type RaiseLevel struct{ Level uint64 }

func (*RaiseLevel) Kind() Kind             { return KindRaiseLevel }
func (p *RaiseLevel) fields(f wire.Fields) { wire.Uint(f, &p.Level) }

// OrganizationFields is what a person chooses about an organization. SCIM takes only the steps that directory.ProvisioningState.May allows.
type OrganizationFields directory.OrganizationFields

func (v *OrganizationFields) fields(f wire.Fields) {
	wire.Text(f, &v.Slug)
	wire.Text(f, &v.Name)
	wire.Texts(f, &v.Domains)
	wire.Text(f, &v.RootEmail)
	wire.Text(f, &v.Profile)
	wire.Uint(f, &v.SCIM)
	f.Bool(&v.SCIMPaused)
	wire.Text(f, &v.Principal)
	wire.Uint(f, &v.DeletePolicy)
	f.Bool(&v.SingleToken)
	wire.Text(f, &v.Plan)
	f.Later(wire.SecondLevel, func(f wire.Fields) {
		wire.Int(f, &v.SignIn.SessionLifetime)
		wire.Int(f, &v.SignIn.SessionIdle)
		f.Bool(&v.SignIn.RequireSSO)
		wire.Texts(f, &v.BreakGlass)
		f.Bool(&v.Phone.MayChange)
		f.Bool(&v.Phone.MustConfirm)
		f.Later(wire.FifthLevel, func(f wire.Fields) {
			f.Bool(&v.Suspended)
			record.LaterOrganizationFields(f, (*directory.OrganizationFields)(v))
		})
	})
}

// CreateOrganization makes the organization that the command's header names. Slug and domains must be free.
type CreateOrganization struct{ OrganizationFields }

func (*CreateOrganization) Kind() Kind             { return KindCreateOrganization }
func (p *CreateOrganization) fields(f wire.Fields) { p.OrganizationFields.fields(f) }

// UpdateOrganization replaces the fields of the header's organization.
type UpdateOrganization struct {
	ExpectVersion uint64 // 0: whatever it is
	OrganizationFields
}

func (*UpdateOrganization) Kind() Kind { return KindUpdateOrganization }
func (p *UpdateOrganization) fields(f wire.Fields) {
	wire.Uint(f, &p.ExpectVersion)
	p.OrganizationFields.fields(f)
}

// DeleteOrganization removes the header's organization and everything in it: people, groups, tokens, connections, sessions.
type DeleteOrganization struct {
	Copy   string // name of the file with the organization's copy; empty: there is none
	Frozen uint64 // with Copy: the freeze during which it was saved, which must still be active
}

func (*DeleteOrganization) Kind() Kind { return KindDeleteOrganization }
func (p *DeleteOrganization) fields(f wire.Fields) {
	f.Later(wire.TenthLevel, func(f wire.Fields) {
		wire.Text(f, &p.Copy)
		wire.Uint(f, &p.Frozen)
	})
}

// FreezeOrganization stops writes to the header's organization for directory.FreezeTTL. The result's version identifies the freeze.
type FreezeOrganization struct{}

func (*FreezeOrganization) Kind() Kind         { return KindFreezeOrganization }
func (*FreezeOrganization) fields(wire.Fields) {}

// StepProvisioning takes a request for SCIM to its next state, see directory.ProvisioningState.May.
type StepProvisioning struct {
	From directory.ProvisioningState // the present state; another one is refused
	To   directory.ProvisioningState
	Note string // the operator's words; those with which a request is returned tell it from one that was taken back
}

func (*StepProvisioning) Kind() Kind { return KindStepProvisioning }
func (p *StepProvisioning) fields(f wire.Fields) {
	wire.Uint(f, &p.From)
	wire.Uint(f, &p.To)
	wire.Text(f, &p.Note)
}

// MoveRoot gives the root user another address, confirmed there, and keeps what it signs in with; or takes such a change back
// (see directory.RootEmailChange), after which nothing signs in as the root user. Its sessions end either way.
type MoveRoot struct {
	From string // its present address
	To   string // folded; no user of the organization is called so, and it is no break-glass address
	// Challenge is of the code that was mailed to the new address; it is used up.
	Challenge       directory.Hash
	ChallengeExpiry directory.Time
	Back            uint64 // the Seq of the change to take back; then the rest is zero
}

func (*MoveRoot) Kind() Kind { return KindMoveRoot }
func (p *MoveRoot) fields(f wire.Fields) {
	wire.Text(f, &p.From)
	wire.Text(f, &p.To)
	f.Fixed(p.Challenge[:])
	wire.Int(f, &p.ChallengeExpiry)
	wire.Uint(f, &p.Back)
}
