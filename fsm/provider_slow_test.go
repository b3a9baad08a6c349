//go:build slow

package fsm

import (
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// When the cache is full, unused issuers are evicted. If every issuer is used by a connection, the new issuer is
// rejected.
func TestPutProvider_evictsUnusedIssuersAtLimit(t *testing.T) {
	l := newLedger(t).withAcme(0).raiseToLevel2()
	put := func(issuer string) *command.PutProvider {
		return &command.PutProvider{Issuer: issuer, Document: directory.ProviderKeys, Text: "k", Fetched: testEpoch}
	}
	l.mustApply("", put(anIssuer))
	for i := range directory.MaxProviders - 1 {
		l.mustApply("", put(fmt.Sprint("https://", i)))
	}
	l.mustApply("", put("https://last"))
	if n := state.Providers.Count(l.fsm.View()); n != 2 {
		t.Errorf("%d providers are stored, want the connection's and the last one", n)
	}
	for i := range directory.MaxProviders - 1 {
		issuer := fmt.Sprint("https://", i)
		// Writing a connection reads all others of its organization, so each organization gets only a few.
		org := directory.OrganizationID(fmt.Sprint("org-", i/20))
		if i%20 == 0 {
			l.mustApply(org, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: string(org), Name: "Other"}})
		}
		l.mustApply(org, &command.PutConnection{ID: directory.ConnectionID(issuer), Issuer: issuer, ClientID: "client"})
		l.mustApply("", put(issuer))
	}
	l.mustReject("", put("https://more"), directory.KindTooLarge)
	l.mustApply("", l.newPutProviderCommand(directory.ProviderMetadata, "m", testEpoch))
}

// From v0.41 on, the ledger evicts nothing, and only an issuer without a connection can be rejected.
func TestPutProvider_alwaysHasRoomForIssuersInUse(t *testing.T) {
	l := newLedger(t).withAcme(0)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_41})
	put := func(issuer string) *command.PutProvider {
		return &command.PutProvider{Issuer: issuer, Document: directory.ProviderKeys, Text: "k", Fetched: testEpoch}
	}
	for i := range directory.MaxProviders + 1 { // acme's connection adds room for one
		l.mustApply("", put(fmt.Sprint("https://", i)))
	}
	l.mustReject("", put("https://more"), directory.KindTooLarge)
	l.mustApply("", put(anIssuer))
	view := cloneViaSnapshot(t, l.fsm).View()
	if n, err := state.Providers.Count(view), view.Check(); n != directory.MaxProviders+2 || err != nil {
		t.Errorf("%d providers are stored: %v", n, err)
	}
}
