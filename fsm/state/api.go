package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/record"
)

var (
	// APIs holds the region's APIs.
	APIs = declareTable(table[*directory.API]{
		frame: frameAPI, fields: record.API,
		order:      func(a, b *directory.API) bool { return a.ID < b.ID },
		indexes:    []*index[*directory.API]{apisByIdentifier},
		version:    func(a *directory.API) uint64 { return a.Version },
		maxRecords: directory.MaxAPIs,

		nothingToErase: "The table contains only region settings.",
		lifeCycle:      regionData,
	})
	apisByIdentifier = &index[*directory.API]{less: func(a, b *directory.API) bool { return a.Identifier < b.Identifier }}

	// MachineClients holds the machine clients of organizations.
	MachineClients = declareTable(table[*directory.MachineClient]{
		frame: frameMachineClient, fields: record.MachineClient,
		order:        lessMachineClient,
		indexes:      []*index[*directory.MachineClient]{machineClientsByID},
		organization: func(c *directory.MachineClient) directory.OrganizationID { return c.Organization },
		version:      func(c *directory.MachineClient) uint64 { return c.Version },
		maxRecords:   directory.MaxMachineClients,

		nothingToErase: "The table refers to users only by ID.",
		lifeCycle:      lifeCycle{movedWithinRegion, notCopied, restored, deleted},
	})
	machineClientsByID = &index[*directory.MachineClient]{less: lessMachineClient, regionWide: true}
)

func lessMachineClient(a, b *directory.MachineClient) bool { return a.ID < b.ID }

// API returns the API with the given ID.
func (t *tables) API(id directory.APIID) (*directory.API, bool) {
	return APIs.get(t, &directory.API{ID: id})
}

// APIByIdentifier returns the API with the given identifier.
func (t *tables) APIByIdentifier(identifier string) (*directory.API, bool) {
	return APIs.indexTree(t, apisByIdentifier).Get(&directory.API{Identifier: identifier})
}

// APIs iterates over the region's APIs in ID order.
func (t *tables) APIs() iter.Seq[*directory.API] { return APIs.all(t) }

// MachineClient returns the machine client with the given ID. It searches all organizations.
func (t *tables) MachineClient(id directory.MachineClientID) (*directory.MachineClient, bool) {
	return MachineClients.indexTree(t, machineClientsByID).Get(&directory.MachineClient{ID: id})
}

// MachineClient returns the organization's machine client with the given ID.
func (o *Organization) MachineClient(id directory.MachineClientID) (*directory.MachineClient, bool) {
	return MachineClients.get(o, &directory.MachineClient{ID: id})
}

// MachineClients iterates over the organization's machine clients in ID order.
func (o *Organization) MachineClients() iter.Seq[*directory.MachineClient] {
	return MachineClients.all(o)
}
