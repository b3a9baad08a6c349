package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/fsm/wire"
)

func (l *ledger) retiredCredentials() string {
	var list []string
	for c := range l.organization("acme").RetiredCredentials() {
		list = append(list, fmt.Sprint(c.ID, " ", c.Kind, " ", c.End))
	}
	slices.Sort(list)
	l.assertConsistent()
	return strings.Join(list, ", ")
}

func (l *ledger) recordRejection(credential directory.Hash) {
	l.now++
	l.mustApply("", &command.RecordRejections{Rejections: []command.Rejection{
		{Organization: "gone", Credential: credential, At: l.now, Count: 2},
		{Organization: "acme", Credential: credential, At: l.now + 5_000_000, Count: 2},
	}})
}

func TestRetiredCredentials_areKeptForThirtyDaysFromV0_41(t *testing.T) {
	for level, want := range map[uint64]string{
		levels.V0_19: "",
		levels.V0_41: "client client_secret revoked, expiring bearer_token expired, refresh-5 refresh_token revoked, " +
			"revoked bearer_token revoked",
	} {
		l := newLedgerAt(t, level)
		expiring := bearerTokenCommand("expiring", 2)
		expiring.Tokens[0].Expires = l.now + 10_000_000
		for _, p := range []command.Payload{
			bearerTokenCommand("revoked", 1), expiring, &command.CreateSCIMClient{ID: "client", Name: "Okta", SecretHash: testHash(3)},
			tokenPairCommand(5), tokenPairCommand(6), &command.RevokeToken{ID: "revoked"}, &command.RevokeToken{ID: "access-5"},
			&command.RevokeToken{ID: "refresh-5"}, &command.DeleteSCIMClient{ID: "client"},
		} {
			l.mustApply("acme", p)
		}
		l.now += 20_000_000
		l.mustApply("", &command.TouchTokens{})
		if got := l.retiredCredentials(); got != want {
			t.Errorf("level %d: retired %q, want %q", level, got, want)
		}
		for n := range 14 {
			if _, ok := l.fsm.View().TokenByHash(testHash(n)); ok {
				t.Errorf("level %d: token %d still exists", level, n)
			}
		}
		l.now += directory.RetiredCredentialTTL
		l.mustApply("", &command.TouchTokens{})
		if got := l.retiredCredentials(); got != "" {
			t.Errorf("level %d: %q is left after 30 days", level, got)
		}
	}
}

func TestRetiredCredentials_evictOnlyTheOldestOfTheirKind(t *testing.T) {
	l := newLedgerAt(t, levels.V0_41)
	l.mustApply("acme", &command.CreateSCIMClient{ID: "client", Name: "Okta", SecretHash: testHash(9000)})
	for n := 1; n <= directory.MaxRetiredCredentialsPerKind+1; n++ {
		l.now++
		l.mustApply("acme", bearerTokenCommand("a", n))
		l.mustApply("acme", &command.RevokeToken{ID: "a"})
	}
	for n := range 2 * directory.MaxRetiredCredentialsPerKind {
		l.mustApply("acme", tokenPairCommand(1000+n))
	}
	_, first := l.organization("acme").RetiredCredential(testHash(1))
	_, second := l.organization("acme").RetiredCredential(testHash(2))
	if all := l.retiredCredentials(); first || !second || strings.Count(all, "bearer_token") != 100 ||
		strings.Count(all, "refresh_token replaced") != 100 {
		t.Errorf("first token kept: %t, second: %t, of %s", first, second, all)
	}
}

func TestRetiredCredentials_forgetCredentialThatIsCreatedAgain(t *testing.T) {
	l := newLedgerAt(t, levels.V0_41)
	client := &command.CreateSCIMClient{ID: "client", Name: "Okta", SecretHash: testHash(3)}
	l.mustApply("other", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "other"}})
	for _, org := range []directory.OrganizationID{"other", "acme"} {
		for _, p := range []command.Payload{
			bearerTokenCommand("a", 1), client, &command.RevokeToken{ID: "a"}, &command.DeleteSCIMClient{ID: "client"},
		} {
			l.mustApply(org, p)
		}
	}
	l.mustApply("acme", bearerTokenCommand("a", 1))
	l.mustApply("acme", client)
	if _, ok := l.organization("other").RetiredCredential(testHash(1)); !ok || l.retiredCredentials() != "" {
		t.Errorf("acme has %q, and the other organization has its record: %t", l.retiredCredentials(), ok)
	}
}

func TestRecordRejections_sendsOneEmailAndIsResolvedByValidRequest(t *testing.T) {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_41})
	l.mustApply("acme", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "acme", SCIM: directory.SCIMActive}})
	l.mustApply("acme", bearerTokenCommand("old", 1))
	l.mustApply("acme", bearerTokenCommand("new", 2))
	l.mustApply("acme", &command.RevokeToken{ID: "old"})
	l.recordRejection(testHash(2))
	for range 2 {
		if l.organization("acme").SyncContact().IsRejected() {
			t.Error("the contact is rejected after a valid token")
		}
		l.recordRejection(testHash(1))
		if !l.organization("acme").SyncContact().IsRejected() {
			t.Error("the rejection was not recorded")
		}
		l.now++
		l.mustApply("", &command.TouchTokens{Uses: []command.TokenUse{{Organization: "acme", ID: "new", At: l.now}}})
	}
	if got := l.formatMessages(directory.MessageRetiredCredential); got != "acme  n (…h) bearer_token" {
		t.Errorf("messages = %q, want one about the token", got)
	}
	l.mustReject("", &command.RecordRejections{Rejections: make([]command.Rejection, command.MaxTokenUses+1)}, directory.KindTooLarge)
}

func TestRecordRejections_countsUnknownTokensOnlyUntilTheFirstRequest(t *testing.T) {
	l := newLedgerAt(t, levels.V0_41)
	want := func(when string, count uint32) {
		t.Helper()
		l.recordRejection(directory.Hash{})
		if got := l.organization("acme").SyncContact().RejectedRequests; got != count {
			t.Errorf("%s: %d requests, want %d", when, got, count)
		}
	}
	want("without a token", 0)
	l.mustApply("acme", bearerTokenCommand("a", 1))
	want("with an unused token", 2)
	want("again", 4)
	l.mustApply("acme", bearerTokenCommand("b", 2))
	want("with a new token", 2)
	l.mustApply("", &command.TouchTokens{Uses: []command.TokenUse{{Organization: "acme", ID: "b", At: l.now}}})
	want("after a valid request", 0)
	l.mustApply("acme", &command.RevokeToken{ID: "b"})
	want("after the used token is gone", 0)
}

// During an upgrade, a node of the older release would reject such an archive, and the nodes would diverge.
func TestReadArchive_acceptsRetiredCredentialsOnlyFromV0_41(t *testing.T) {
	l := newLedgerAt(t, levels.V0_41)
	l.mustApply("acme", bearerTokenCommand("a", 1))
	l.mustApply("acme", &command.RevokeToken{ID: "a"})
	archive := encodeArchive(t, l.fsm.View(), l.organization("acme"))
	arriving, err := state.ReadArchive(bytes.NewReader(archive), "acme", levels.V0_41)
	if err != nil {
		t.Fatal(err)
	}
	if _, ok := arriving.Organization.RetiredCredential(testHash(1)); !ok {
		t.Error("the retired token did not move with its organization")
	}
	archive[bytes.Index(archive, []byte(testIdentity.Cluster))+len(testIdentity.Cluster)] = levels.V0_19
	if _, err := state.ReadArchive(bytes.NewReader(archive), "acme", levels.V0_41); !errors.Is(err, wire.ErrMalformed) {
		t.Errorf("an archive of v0.19: %v", err)
	}
}
