//go:build slow

package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func TestOwnerProtection_allowsDeletionAtDeletedUserLimit(t *testing.T) {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	l.withAcme(2)
	for i := range 2 {
		l.mustApply("acme", &command.ChangeGrants{Put: []command.Grant{{User: userID(i), Role: directory.RoleOwner}}})
		l.mustApply("acme", &command.DeleteUser{ID: userID(i)})
	}
	var batch []command.Command
	for i := 2; i < directory.MaxDeletedUsers; i++ {
		batch = append(batch, l.newCommand("acme", createUserCommand(i)),
			l.newCommand("acme", &command.DeleteUser{ID: userID(i)}))
		if len(batch) == 200 || i == directory.MaxDeletedUsers-1 {
			l.send(batch...)
			batch = nil
		}
	}
	protected := func(p command.Payload) error {
		c := l.newCommand("acme", p)
		c.ProtectOwners = true
		return l.send(c)[0].Err()
	}
	l.mustApply("acme", createUserCommand(directory.MaxDeletedUsers))
	if err := protected(&command.DeleteUser{ID: userID(directory.MaxDeletedUsers)}); err != nil {
		t.Errorf("deleting a member: %v", err)
	}
	if _, ok := l.organization("acme").DeletedUser(userID(0)); ok {
		t.Error("the oldest deleted user was not evicted")
	}
	if err := protected(&command.EraseUser{ID: userID(1)}); directory.KindOf(err) != directory.KindForbidden {
		t.Errorf("erasing the oldest deleted user, an owner: %v", err)
	}
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_41})
	l.mustApply("acme", createUserCommand(directory.MaxDeletedUsers+1))
	l.mustApply("acme", &command.DeleteUser{ID: userID(directory.MaxDeletedUsers + 1)})
	if err := protected(&command.EraseUser{ID: userID(1)}); directory.KindOf(err) != directory.KindForbidden {
		t.Errorf("erasing the owner while the organization is above the limit: %v", err)
	}
}
