package guarantees

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// An exception is a case in which a guarantee cannot hold. The model decides that an exception applies from what the product
// had received before the request. docs/reference/linking.md explains each case.
type exception string

// Nothing that was sent tells two people apart, or shows that two accounts are one person.
const (
	reusedName     exception = rightPerson + ": a name or address has a new holder, and nothing else was sent"
	mergedUser     exception = rightPerson + ": the user already stands for both people"
	unknownAccount exception = rightPerson + ": nothing connects the account with the person's user"
	unknownLeaver  exception = leavers + ": nothing connects the account with the leaver's user"
)

// A person who has an active user is refused.
const (
	stopped           exception = noLockOut + ": the organization is suspended, or the domain has no working connection"
	stoppedElsewhere  exception = noLockOut + ": the account also identifies a user who was removed"
	unrecognized      exception = noLockOut + ": nothing that was sent identifies the user"
	ambiguous         exception = noLockOut + ": what was sent fits several users"
	awaitsGoogleRun   exception = noLockOut + ": the user has another Google account, and no run has provisioned this one"
	recreatedAccount  exception = noLockOut + ": the user is linked to another account"
	changedFormat     exception = noLockOut + ": the provider sends another kind of ID"
	anotherConnection exception = noLockOut + ": the user belongs to another connection"
)

func (w *world) allow(e exception) { w.exceptions[e]++ }

// formatExceptions returns a table of how often each exception applied.
func formatExceptions(counts map[exception]int) string {
	var table strings.Builder
	for _, e := range slices.Sorted(maps.Keys(counts)) {
		fmt.Fprintf(&table, "%8d  %s\n", counts[e], e)
	}
	return table.String()
}
