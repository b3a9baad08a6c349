package instances

import (
	"fmt"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// NewUsers and NewGroups are variables, because a function could be inlined into its caller.
var (
	NewUsers  = tree.NewRecords[directory.User]
	NewGroups = tree.NewRecords[directory.Group]
)

// Constructor returns tree.New[P]. It panics if P is not listed in constructors.
func Constructor[P any]() func(less func(a, b P) bool) tree.Of[P] {
	for _, c := range constructors {
		if c, ok := c.(func(func(a, b P) bool) tree.Of[P]); ok {
			return c
		}
	}
	panic(fmt.Sprintf("add tree.New[%T] to fsm/tree/instances, or set the table's newTree", *new(P)))
}

// constructors has an entry for each type of package directory that is stored in a table.
var constructors = []any{
	tree.New[*directory.Absence],
	tree.New[*directory.API],
	tree.New[*directory.Application],
	tree.New[*directory.ArchivePart],
	tree.New[*directory.AttemptCounter],
	tree.New[*directory.Block],
	tree.New[*directory.BlockedPerson],
	tree.New[*directory.Brand],
	tree.New[*directory.BreakGlassMark],
	tree.New[*directory.ClaimBlock],
	tree.New[*directory.Connection],
	tree.New[*directory.ConnectionFact],
	tree.New[*directory.ConnectionRequest],
	tree.New[*directory.Credentials],
	tree.New[*directory.DailyActivity],
	tree.New[*directory.DeclinedAccount],
	tree.New[*directory.DeletedUser],
	tree.New[*directory.Domain],
	tree.New[*directory.ErasedUser],
	tree.New[*directory.FormerGroup],
	tree.New[*directory.FormerName],
	tree.New[*directory.Freeze],
	tree.New[*directory.GoogleAccount],
	tree.New[*directory.GoogleBinding],
	tree.New[*directory.GoogleSync],
	tree.New[*directory.Grant],
	tree.New[*directory.GroupConfirmation],
	tree.New[*directory.GroupIDChange],
	tree.New[*directory.Hold],
	tree.New[*directory.IdentityFacts],
	tree.New[*directory.ImportRecord],
	tree.New[*directory.Invitation],
	tree.New[*directory.Key],
	tree.New[*directory.KnownNode],
	tree.New[*directory.Link],
	tree.New[*directory.LostGrant],
	tree.New[*directory.MachineClient],
	tree.New[*directory.Message],
	tree.New[*directory.Move],
	tree.New[*directory.MovedTeam],
	tree.New[*directory.Phone],
	tree.New[*directory.Provider],
	tree.New[*directory.Reference],
	tree.New[*directory.RefusedAccount],
	tree.New[*directory.Replacement],
	tree.New[*directory.RestoredTerm],
	tree.New[*directory.RetiredCredential],
	tree.New[*directory.RetiredLink],
	tree.New[*directory.Role],
	tree.New[*directory.Schema],
	tree.New[*directory.SCIMClient],
	tree.New[*directory.SCIMPath],
	tree.New[*directory.Session],
	tree.New[*directory.SigningKey],
	tree.New[*directory.StagedChange],
	tree.New[*directory.SyncContact],
	tree.New[*directory.Team],
	tree.New[*directory.Time],
	tree.New[*directory.Token],
	tree.New[*directory.Tombstone],
	tree.New[*directory.Twin],
	tree.New[*directory.UserMark],
	tree.New[*directory.Webhook],
}
