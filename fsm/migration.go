package fsm

import (
	"fmt"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// A migration converts stored data when the ledger reaches a level. It sets one of its functions.
type migration struct {
	level uint64
	// before runs while the ledger still has its old level, and ledger runs once it has the new one.
	before, ledger func(*txn)
	// organization runs for every organization, and again for each one that arrives later, because an archive may be older than the
	// ledger. It must therefore be safe to repeat.
	organization func(*txn, *state.Organization)
}

// migrations lists all migrations in the order in which they run.
var migrations = []migration{
	{level: levels.V0_5, before: (*txn).migrateConvertedUsers},
	{level: levels.V0_5, ledger: func(tx *txn) { tx.state.BeginFeed(tx.seq) }},
	{level: levels.V0_19, ledger: (*txn).recordKeyCreators},
	{level: levels.V0_19, ledger: (*txn).dropErasuresFromTestCopies},
	{level: levels.V0_19, organization: writing(func(tx *txn, o *state.Organization) { tx.state.StartCountingActivity(o) })},
	{level: levels.V0_41, organization: writing((*txn).bindEarlierRequests)},
	{level: levels.V0_41, organization: writing((*txn).storeFactsFromAuditLog)},
	{level: levels.V0_42, organization: func(tx *txn, o *state.Organization) { tx.state.QueueSignInBacklog(o) }},
	{level: levels.V0_43, ledger: (*txn).beginKeyGracePeriods},
	{level: levels.V0_43, organization: (*txn).recordInvitationSenders},
	{level: levels.V0_43, ledger: (*txn).markEarlierLeavers},
	{level: levels.V0_43, organization: (*txn).storeDecisions},
	{level: levels.V0_43, organization: func(tx *txn, o *state.Organization) { tx.state.LimitRestoredAccess(o, tx.restoredExpiry()) }},
	{level: levels.V0_44, organization: (*txn).trimStoredUsers},
	{level: levels.V0_44, ledger: func(tx *txn) { tx.recordWebhookAuthors("") }},
	{level: levels.V0_44, organization: (*txn).recordAuthors},
	{level: levels.V0_44, organization: (*txn).spendEarlierSetupLinks},
	{level: levels.V0_44, ledger: (*txn).markAliasesOfEarlierLeavers},
}

// writing wraps a migration that changes the organization. The others spare the ledger a copy of each one.
func writing(migrate func(*txn, *state.Organization)) func(*txn, *state.Organization) {
	return func(tx *txn, found *state.Organization) {
		o, _ := tx.state.WritableOrganization(found.Record().ID)
		migrate(tx, o)
	}
}

func raiseLevel(tx *txn, r *command.RaiseLevel) (command.Result, *directory.Error) {
	if r.Level > levels.Max {
		panic(fmt.Sprintf("level %d is higher than this binary supports (%d); run a newer release", r.Level, levels.Max))
	}
	if r.Level <= tx.state.Level() {
		return command.Result{Version: tx.state.Level()}, nil
	}
	if err := levels.CheckReleased(r.Level); err != nil {
		panic(err)
	}
	// An upgraded ledger starts at the level of its previous release, and its bootstrap time is unknown.
	if tx.state.Level() == levels.First && r.Level >= levels.V0_19 {
		tx.state.SetBootstrappedAt(tx.now)
	}
	tx.migrateLedger(r.Level)
	return tx.resultForChange(tx.now), nil
}

// Migrate returns a view of a backup at the given level, unless it has a higher one. The view keeps its seq and its time.
func Migrate(backup *state.View, level uint64) *state.View {
	fork := backup.Fork()
	tx := &txn{state: fork, seq: fork.Seq(), now: fork.Timestamp()}
	tx.migrateLedger(max(level, fork.Level()))
	return fork.Publish()
}

func (tx *txn) migrateLedger(to uint64) {
	due := slices.DeleteFunc(slices.Clone(migrations), func(m migration) bool { return m.level <= tx.state.Level() || m.level > to })
	for _, m := range due {
		if m.before != nil {
			m.before(tx)
		}
	}
	tx.state.SetLevel(to)
	for _, m := range due {
		if m.ledger != nil {
			m.ledger(tx)
		}
		if m.organization != nil {
			for _, o := range slices.Collect(tx.state.Organizations()) {
				m.organization(tx, o)
			}
		}
	}
}

func (tx *txn) migrateArrival(o *state.Organization) {
	for _, m := range migrations {
		if m.organization != nil && m.level <= tx.state.Level() {
			m.organization(tx, o)
		}
	}
}
