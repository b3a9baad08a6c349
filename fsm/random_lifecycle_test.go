package fsm

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// lifecycleCommand returns a random command for staged changes, the sync log, or restoring, erasing, converting and
// renaming users.
func (w *generator) lifecycleCommand(org directory.OrganizationID) command.Payload {
	user, _ := w.preferExisting(org, w.resource(), w.group())
	switch n := w.IntN(20); {
	case n < 5:
		return &command.StageMembers{Change: w.changeID(), Add: w.resources(org), Remove: w.resources(org)}
	case n < 8:
		return &command.AppendSyncLog{Rows: w.syncRows()}
	case n < 10:
		return &command.MarkNotified{Failures: uint64(w.IntN(20))}
	case n < 14:
		return &command.RestoreUser{ID: w.deletedUserID(org)}
	case n < 16:
		return &command.EraseUser{ID: w.deletedUserID(org)}
	case n < 19:
		return &command.ConvertUsers{IDs: append(w.resources(org), user), To: directory.Source(1 + w.IntN(20)/9)}
	default:
		return &command.RenameUsers{}
	}
}

// changeID returns a random ID for a staged change, sometimes the zero ID.
func (w *generator) changeID() directory.ChangeID { return directory.ChangeID{15: byte(w.IntN(4))} }

// stagedChangeID returns the ID of an existing staged change, the zero ID, or rarely an unknown ID.
func (w *generator) stagedChangeID(org directory.OrganizationID) directory.ChangeID {
	change := w.changeID()
	if o, ok := w.view.Organization(org); ok {
		if _, ok := o.StagedChange(change); ok || w.IntN(20) == 0 {
			return change
		}
	}
	return directory.ChangeID{}
}

// deletedUserID returns the ID of a deleted user, or a random ID if the organization has none.
func (w *generator) deletedUserID(org directory.OrganizationID) directory.ResourceID {
	id := w.resource()
	if o, ok := w.view.Organization(org); ok {
		for found := range o.DeletedUsers() {
			id = found.User.ID
			if w.IntN(2) == 0 {
				break
			}
		}
	}
	return id
}

func (w *generator) note() *directory.SyncNote {
	if w.IntN(3) > 0 {
		return nil
	}
	note := &directory.SyncNote{
		Method: directory.SyncMethod(w.IntN(10)), Request: w.name("request", 99), Client: w.name("idp/", 3),
	}
	if w.IntN(2) == 0 {
		note.Operations = w.name("add members ", 9)
		note.Changes = []string{"members"}
		note.Quirks = []string{"path", "value"}
	}
	return note
}

func (w *generator) syncRows() []directory.SyncRow {
	var rows []directory.SyncRow
	for range w.IntN(4) {
		row := directory.SyncRow{
			At: w.now - directory.Time(w.IntN(5_000_000)), Resource: "User", ID: w.resource(), Name: w.name("User", 9),
			Status: 200 + 100*w.IntN(4), Detail: w.name("detail ", 9), ScimType: "invalidValue",
			Document: w.name(`{"n":`, 9) + "}",
		}
		if w.IntN(4) == 0 {
			row.At, row.Actor = row.At+20_000_000, w.name("token:", 4)
		}
		if note := w.note(); note != nil {
			row.SyncNote = *note
		}
		rows = append(rows, row)
	}
	return rows
}
