package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// PutAPI creates or replaces an API. APIs belong to the region, so the command has no organization.
type PutAPI struct {
	ID            directory.APIID
	ExpectVersion uint64 // 0 if the API must not exist yet
	Identifier    string // ignored if the API exists, because tokens and machine clients refer to it
	SecretHash    directory.Hash
	PreviousHash  directory.Hash
	directory.APIFields
}

func (*PutAPI) Kind() Kind { return KindPutAPI }
func (p *PutAPI) fields(f wire.Fields) {
	wire.Text(f, &p.ID)
	wire.Uint(f, &p.ExpectVersion)
	wire.Text(f, &p.Identifier)
	f.Fixed(p.SecretHash[:])
	f.Fixed(p.PreviousHash[:])
	record.APIFields(f, &p.APIFields, new(directory.Authors))
}

// DeleteAPI deletes an API. Its machine clients remain, but cannot get tokens.
type DeleteAPI struct{ ID directory.APIID }

func (*DeleteAPI) Kind() Kind             { return KindDeleteAPI }
func (d *DeleteAPI) fields(f wire.Fields) { wire.Text(f, &d.ID) }

// CreateMachineClient adds a machine client to the organization. The ID must be unique in the region.
type CreateMachineClient struct {
	ID directory.MachineClientID
	directory.MachineClientFields
	Author directory.Author // set only to restore a client
}

func (*CreateMachineClient) Kind() Kind { return KindCreateMachineClient }
func (c *CreateMachineClient) fields(f wire.Fields) {
	wire.Text(f, &c.ID)
	record.MachineClientFields(f, &c.MachineClientFields)
	f.Later(levels.V0_44, func(f wire.Fields) { record.Author(f, &c.Author) })
}

// DeleteMachineClient revokes a machine client.
type DeleteMachineClient struct{ ID directory.MachineClientID }

func (*DeleteMachineClient) Kind() Kind             { return KindDeleteMachineClient }
func (d *DeleteMachineClient) fields(f wire.Fields) { wire.Text(f, &d.ID) }
