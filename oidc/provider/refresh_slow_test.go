//go:build slow

package provider

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/test/fakeclock"
)

func TestRefresh_needsFewCommandsFor24000Issuers(t *testing.T) {
	testRefreshOfUnchangedProviders(t, command.Level17, 24_000, 100)
}

func TestRefresh_isNotDelayedBy24000HangingProviders(t *testing.T) {
	testRefreshDuringOutage(t, 24_000)
}

// Below level 17, each rejected issuer costs the ledger a search. The issuers are stored as soon as the level rises.
func TestRefresh_rarelyWritesToFullLedgerBelowLevel17(t *testing.T) {
	fakeclock.Test(t, func(t *testing.T) {
		f := newFleet(t, command.Level16, directory.MaxProviders+200)
		if commands, _ := f.mustRefresh(); commands > 2*directory.MaxProviders+storeConcurrency {
			t.Errorf("%d commands for %d documents", commands, 2*directory.MaxProviders)
		}
		time.Sleep(time.Minute)
		f.MustApply("", &command.RaiseLevel{Level: command.Level17})
		if commands, fetches := f.mustRefresh(); commands != 400 || fetches != 0 {
			t.Errorf("%d commands and %d fetches after the level rose, want 400 and none", commands, fetches)
		}
		f.assertKnowsKey(f.startNode(), "first")
	})
}
