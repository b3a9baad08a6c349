package fsm

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// randomLifecycleCommand returns a random command that stages a change, writes to the sync log, or manages users (restore,
// erase, convert or rename).
func (gen *generator) randomLifecycleCommand(org directory.OrganizationID) command.Payload {
	user, _ := gen.pickUserAndGroup(org, gen.randomResourceID(), gen.randomGroupID())
	switch n := gen.IntN(20); {
	case n < 5:
		return &command.StageMembers{
			Change: gen.randomChangeID(), Add: gen.randomResourceIDs(org), Remove: gen.randomResourceIDs(org),
		}
	case n < 8:
		return &command.AppendSyncLog{Rows: gen.randomSyncRows()}
	case n < 10:
		return &command.MarkNotified{Failures: uint64(gen.IntN(20))}
	case n < 14:
		return &command.RestoreUser{ID: gen.randomDeletedUserID(org)}
	case n < 16:
		return &command.EraseUser{ID: gen.randomDeletedUserID(org)}
	case n < 19:
		return &command.ConvertUsers{IDs: append(gen.randomResourceIDs(org), user), To: directory.Source(1 + gen.IntN(20)/9)}
	default:
		return &command.RenameUsers{}
	}
}

// randomChangeID returns a random ID for a staged change. The ID is sometimes zero.
func (gen *generator) randomChangeID() directory.ChangeID {
	return directory.ChangeID{15: byte(gen.IntN(4))}
}

// randomStagedChangeID usually returns the ID of an existing staged change or the zero ID. In rare cases, it returns an
// unknown ID.
func (gen *generator) randomStagedChangeID(org directory.OrganizationID) directory.ChangeID {
	change := gen.randomChangeID()
	if o, ok := gen.view.Organization(org); ok {
		if _, ok := o.StagedChange(change); ok || gen.IntN(20) == 0 {
			return change
		}
	}
	return directory.ChangeID{}
}

// randomDeletedUserID returns the ID of a deleted user, or a random ID if the organization has none.
func (gen *generator) randomDeletedUserID(org directory.OrganizationID) directory.ResourceID {
	id := gen.randomResourceID()
	if o, ok := gen.view.Organization(org); ok {
		for found := range o.DeletedUsers() {
			id = found.User.ID
			if gen.IntN(2) == 0 {
				break
			}
		}
	}
	return id
}

func (gen *generator) randomSyncNote() *directory.SyncNote {
	if gen.IntN(3) > 0 {
		return nil
	}
	note := &directory.SyncNote{
		Method: directory.SyncMethod(gen.IntN(10)), Request: gen.randomName("request", 99), Client: gen.randomName("idp/", 3),
	}
	if gen.IntN(2) == 0 {
		note.Operations = gen.randomName("add members ", 9)
		note.Changes = []string{"members"}
		note.Quirks = []string{"path", "value"}
	}
	return note
}

func (gen *generator) randomSyncRows() []directory.SyncRow {
	var rows []directory.SyncRow
	for range gen.IntN(4) {
		row := directory.SyncRow{
			At: gen.now - directory.Time(gen.IntN(5_000_000)), Resource: "User", ID: gen.randomResourceID(),
			Name:   gen.randomName("User", 9),
			Status: 200 + 100*gen.IntN(4), Detail: gen.randomName("detail ", 9), ScimType: "invalidValue",
			Document: gen.randomName(`{"n":`, 9) + "}",
		}
		if gen.IntN(4) == 0 {
			row.At, row.Actor = row.At+20_000_000, gen.randomName("token:", 4)
		}
		if note := gen.randomSyncNote(); note != nil {
			row.SyncNote = *note
		}
		rows = append(rows, row)
	}
	return rows
}
