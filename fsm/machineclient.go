package fsm

import (
	"cmp"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func createMachineClient(tx *txn, o *state.Organization, c *command.CreateMachineClient) (command.Result, *directory.Error) {
	// Use one error for both cases, so that an organization cannot discover APIs that are closed to it.
	api, ok := tx.state.APIByIdentifier(c.API)
	if !ok || len(api.MachineScopes) == 0 {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "api",
			"API %q is not available to machine clients", c.API)
	}
	if refusal := asRefusal(c.Validate(api)); refusal != nil {
		return command.Result{}, refusal
	}
	if _, taken := tx.state.MachineClient(c.ID); taken {
		return command.Result{}, directory.Errorf(directory.KindConflict, "id", "OAuth client %s already exists", c.ID)
	}
	if state.MachineClients.Count(o) >= directory.MaxMachineClients {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "",
			"an organization can have at most %d machine clients; revoke one first", directory.MaxMachineClients)
	}
	client := &directory.MachineClient{
		ID: c.ID, Organization: tx.organizationID, MachineClientFields: c.MachineClientFields,
		Actor: tx.actor, Author: cmp.Or(c.Author, tx.author(levels.V0_44)), Created: tx.now, Version: tx.seq,
	}
	state.MachineClients.Put(o, client)
	tx.audit("machine_client.created", string(c.ID), c.Name, auditDiff(tx, nil, client, machineClientAuditValues)...)
	return tx.resultForChange(tx.now), nil
}

func deleteMachineClient(tx *txn, o *state.Organization, d *command.DeleteMachineClient) (command.Result, *directory.Error) {
	client, ok := state.MachineClients.Delete(o, &directory.MachineClient{ID: d.ID})
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "machine client %q not found", d.ID)
	}
	tx.audit("machine_client.deleted", string(d.ID), client.Name, auditDiff(tx, client, nil, machineClientAuditValues)...)
	return tx.resultForChange(client.Created), nil
}

func machineClientAuditValues(c *directory.MachineClient) []auditValue {
	return []auditValue{stringValue("name", c.Name), stringValue("api", c.API), listValue("scopes", c.Scopes)}
}
