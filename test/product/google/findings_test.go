package google

import (
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

// addUnsuspendableUsers adds suspended accounts. SCIM rejects the deactivation of their users, whose attributes hold Ann's user name.
func (w *workspace) addUnsuspendableUsers(names ...string) {
	w.hire(names...)
	w.change(suspend, names...)
	for _, name := range names {
		fields := regiontest.NewUserFields(address(name), true, address(name))
		fields.ExternalID, fields.Attributes = id(name), fmt.Sprintf(`{"active":true,"userName":%q}`, address("ann"))
		w.Propose(&command.CreateUser{ID: directory.ResourceID("user-" + name), Source: directory.SourceSCIM, UserFields: fields})
	}
}

func TestSync_reportsARejectedSuspensionOnceWhileRunsFailEarly(t *testing.T) {
	for name, count := range map[string]int{"all listed": 1, "some listed": directory.MaxGoogleFindings + 2} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, "ann", "zoe")
			w.Start(true)
			w.addUnsuspendableUsers(numbered(count)...)
			w.failAfterUsers(count + 2) // The first page also has the administrator and Ann.
			for range 3 {
				sync := w.Sync()
				w.wantOutcome(sync, "unavailable", "suspended_has_access")
				w.wantFinding(sync, "suspended_has_access", count)
			}
			w.wantEmails("suspended_has_access")
		})
	}
}

func TestSync_reportsAFurtherRejectedSuspensionAlthoughTheRunFailsEarly(t *testing.T) {
	w := newWorkspace(t, "ann", "yan", "zoe")
	w.Start(true)
	w.failAfterUsers(4)
	w.addUnsuspendableUsers("bob")
	w.wantFinding(w.Sync(), "suspended_has_access", 1, address("bob"))
	w.addUnsuspendableUsers("cy")
	w.wantFinding(w.Sync(), "suspended_has_access", 2, address("bob"), address("cy"))
	w.wantEmails("suspended_has_access", "suspended_has_access")
}
