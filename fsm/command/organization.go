package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// RaiseLevel raises the ledger's level, which enables the features of a newer release. It is proposed once every node
// supports the new level. The level never decreases.
type RaiseLevel struct{ Level uint64 }

func (*RaiseLevel) Kind() Kind             { return KindRaiseLevel }
func (r *RaiseLevel) fields(f wire.Fields) { wire.Uint(f, &r.Level) }

// OrganizationFields holds the configurable fields of an organization. Changes to the SCIM state must be allowed by
// directory.ProvisioningState.CanTransitionTo.
type OrganizationFields directory.OrganizationFields

func (o *OrganizationFields) fields(f wire.Fields) {
	wire.Text(f, &o.Slug)
	wire.Text(f, &o.Name)
	wire.TextList(f, &o.Domains)
	wire.Text(f, &o.RootEmail)
	wire.Text(f, &o.Profile)
	wire.Uint(f, &o.SCIM)
	f.Bool(&o.SCIMPaused)
	wire.Text(f, &o.Principal)
	wire.Uint(f, &o.DeletePolicy)
	f.Bool(&o.SingleToken)
	wire.Text(f, &o.Plan)
	f.Later(levels.V0_2, func(f wire.Fields) {
		wire.Int(f, &o.SignIn.SessionLifetime)
		wire.Int(f, &o.SignIn.SessionIdle)
		f.Bool(&o.SignIn.RequireSSO)
		wire.TextList(f, &o.BreakGlass)
		f.Bool(&o.Phone.MayChange)
		f.Bool(&o.Phone.MustConfirm)
		f.Later(levels.V0_5, func(f wire.Fields) {
			f.Bool(&o.Suspended)
			record.LaterOrganizationFields(f, (*directory.OrganizationFields)(o), nil, nil)
		})
	})
}

// CreateOrganization creates an organization with the ID in the command's header. No other organization may have the
// same slug or any of the same domains.
type CreateOrganization struct{ OrganizationFields }

func (*CreateOrganization) Kind() Kind             { return KindCreateOrganization }
func (o *CreateOrganization) fields(f wire.Fields) { o.OrganizationFields.fields(f) }

// UpdateOrganization replaces the organization's fields.
type UpdateOrganization struct {
	ExpectVersion uint64 // 0 matches any version
	OrganizationFields
}

func (*UpdateOrganization) Kind() Kind { return KindUpdateOrganization }
func (u *UpdateOrganization) fields(f wire.Fields) {
	wire.Uint(f, &u.ExpectVersion)
	u.OrganizationFields.fields(f)
}

// DeleteOrganization deletes the organization with all of its data, including users, groups, tokens, connections and
// sessions.
type DeleteOrganization struct {
	Copy   string // name of the file that holds a copy of the organization, if any
	Frozen uint64 // seq of the FreezeOrganization command applied before copying; the freeze must still be active
}

func (*DeleteOrganization) Kind() Kind { return KindDeleteOrganization }
func (d *DeleteOrganization) fields(f wire.Fields) {
	f.Later(levels.V0_19, func(f wire.Fields) {
		wire.Text(f, &d.Copy)
		wire.Uint(f, &d.Frozen)
	})
}

// FreezeOrganization blocks writes to the organization for the duration of directory.FreezeTTL. Pass the resulting
// Result.Version to DeleteOrganization as its Frozen field.
type FreezeOrganization struct {
	End bool // ends the freeze instead, because the copy could not be saved
}

func (*FreezeOrganization) Kind() Kind { return KindFreezeOrganization }
func (z *FreezeOrganization) fields(f wire.Fields) {
	f.Later(levels.V0_43, func(f wire.Fields) { f.Bool(&z.End) })
}

// StepProvisioning changes the organization's SCIM provisioning state (see
// directory.ProvisioningState.CanTransitionTo).
type StepProvisioning struct {
	From directory.ProvisioningState // must match the current state
	To   directory.ProvisioningState
	Note string // the operator's comment; it distinguishes a returned request from a withdrawn one
}

func (*StepProvisioning) Kind() Kind { return KindStepProvisioning }
func (p *StepProvisioning) fields(f wire.Fields) {
	wire.Uint(f, &p.From)
	wire.Uint(f, &p.To)
	wire.Text(f, &p.Note)
}

// MoveRoot changes the root user's email address without affecting the user's credentials. The new email address must
// already be confirmed. If RevertSeq is set, the command instead reverts an earlier change (see
// directory.RootEmailChange) and deletes the credentials. In both cases, the root user's sessions end.
type MoveRoot struct {
	From string // the current email address
	To   string // case-folded; must not be a user name or a break-glass address
	// Challenge identifies the code that was sent to the new email address. The command consumes the code.
	Challenge       directory.Hash
	ChallengeExpiry directory.Time
	RevertSeq       uint64        // Seq of the change to revert; if set, all other fields are zero
	Era             directory.Era // of the challenge
}

func (*MoveRoot) Kind() Kind { return KindMoveRoot }
func (r *MoveRoot) fields(f wire.Fields) {
	wire.Text(f, &r.From)
	wire.Text(f, &r.To)
	f.Fixed(r.Challenge[:])
	wire.Int(f, &r.ChallengeExpiry)
	wire.Uint(f, &r.RevertSeq)
	f.Later(levels.V0_42, func(f wire.Fields) { wire.Uint(f, &r.Era) })
}
