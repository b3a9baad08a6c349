package fsm

import (
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// bearerTokenCommand returns a command that creates a bearer token whose hash is derived from n.
func bearerTokenCommand(id directory.TokenID, n int) *command.CreateToken {
	return &command.CreateToken{Tokens: []command.NewToken{{ID: id, Hash: testHash(n), Name: "n", Hint: "h"}}}
}

// tokenPairCommand returns a command that creates an access token and a refresh token for the OAuth client with the ID
// "client".
func tokenPairCommand(n int) *command.CreateToken {
	id := func(prefix string) directory.TokenID { return directory.TokenID(fmt.Sprintf("%s-%d", prefix, n)) }
	return &command.CreateToken{Tokens: []command.NewToken{
		{ID: id("access"), Hash: testHash(2 * n), Kind: directory.TokenAccess, Client: "client"},
		{ID: id("refresh"), Hash: testHash(2*n + 1), Kind: directory.TokenRefresh, Client: "client"},
	}}
}

// newSCIMClientLedger returns a ledger in which acme has an OAuth client.
func newSCIMClientLedger(t *testing.T) *ledger {
	l := newLedger(t).withAcme(0)
	l.mustApply("acme", &command.CreateSCIMClient{ID: "client", Name: "Okta", SecretHash: testHash(9)})
	return l
}

func (l *ledger) tokenIDs(kind directory.TokenKind, client directory.SCIMClientID) (ids []directory.TokenID) {
	for token := range l.organization("acme").TokensOf(kind, client) {
		ids = append(ids, token.ID)
	}
	return ids
}

// assertConsistent fails the test if the ledger's state is inconsistent.
func (l *ledger) assertConsistent() {
	l.Helper()
	if err := l.fsm.View().Check(); err != nil {
		l.Error(err)
	}
}

func TestTokens(t *testing.T) {
	l := newLedger(t).withAcme(0)
	l.mustApply("acme", bearerTokenCommand("a", 1))
	l.mustReject("acme", bearerTokenCommand("b", 1), directory.KindConflict)
	l.mustReject("acme", bearerTokenCommand("a", 2), directory.KindConflict)
	l.mustReject("nowhere", bearerTokenCommand("b", 2), directory.KindNotFound)
	if _, ok := l.fsm.View().TokenByHash(testHash(1)); !ok {
		t.Fatal("the token was not stored")
	}
	l.mustApply("acme", &command.RevokeToken{ID: "a"})
	if _, ok := l.fsm.View().TokenByHash(testHash(1)); ok {
		t.Error("the revoked token still exists")
	}
	l.mustReject("acme", &command.RevokeToken{ID: "a"}, directory.KindNotFound)
}

func TestCreateToken_rejectsInvalidCombinations(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*command.CreateToken)
		want   directory.Kind
	}{
		"none": {func(cmd *command.CreateToken) { cmd.Tokens = nil }, directory.KindInvalid},
		"three": {
			func(cmd *command.CreateToken) { cmd.Tokens = append(cmd.Tokens, bearerTokenCommand("a", 1).Tokens[0]) },
			directory.KindInvalid,
		},
		"bearers": {func(cmd *command.CreateToken) {
			cmd.Tokens = append(bearerTokenCommand("a", 1).Tokens, bearerTokenCommand("b", 2).Tokens...)
		}, directory.KindInvalid},
		"refresh first": {
			func(cmd *command.CreateToken) { cmd.Tokens[0], cmd.Tokens[1] = cmd.Tokens[1], cmd.Tokens[0] },
			directory.KindInvalid,
		},
		"unknown kind": {func(cmd *command.CreateToken) { cmd.Tokens[1].Kind = 3 }, directory.KindInvalid},
		"two clients":  {func(cmd *command.CreateToken) { cmd.Tokens[1].Client = "other" }, directory.KindInvalid},
		"same ID":      {func(cmd *command.CreateToken) { cmd.Tokens[1].ID = cmd.Tokens[0].ID }, directory.KindConflict},
		"same hash":    {func(cmd *command.CreateToken) { cmd.Tokens[1].Hash = cmd.Tokens[0].Hash }, directory.KindConflict},
		"bearer's client": {func(cmd *command.CreateToken) {
			cmd.Tokens = cmd.Tokens[:1]
			cmd.Tokens[0].Kind = 0
		}, directory.KindInvalid},
		"without a client": {func(cmd *command.CreateToken) {
			cmd.Tokens = cmd.Tokens[:1]
			cmd.Tokens[0].Client = ""
		}, directory.KindNotFound},
		"unknown client": {func(cmd *command.CreateToken) {
			cmd.Tokens = cmd.Tokens[:1]
			cmd.Tokens[0].Client = "other"
		}, directory.KindNotFound},
	} {
		t.Run(name, func(t *testing.T) {
			l := newSCIMClientLedger(t)
			cmd := tokenPairCommand(1)
			c.change(cmd)
			l.mustReject("acme", cmd, c.want)
			if len(l.tokenIDs(directory.TokenAccess, "client")) != 0 {
				t.Error("a rejected command created a token")
			}
			l.mustApply("acme", tokenPairCommand(1))
			l.assertConsistent()
		})
	}
}

// An authorization code can be consumed only once, either to create a token or to sign in. A rejected command does not
// consume the code.
func TestCreateToken_consumesCodeOnce(t *testing.T) {
	l := newSCIMClientLedger(t)
	l.mustApply("acme", createUserCommand(0))
	code := func(n int, transaction directory.Hash) *command.CreateToken {
		cmd := tokenPairCommand(n)
		cmd.Consume, cmd.ConsumeExpiry = transaction, l.now+1000
		return cmd
	}
	taken := code(1, testHash(1))
	taken.Tokens[0].Client, taken.Tokens[1].Client = "other", "other"
	l.mustReject("acme", taken, directory.KindNotFound)
	late := code(1, testHash(1))
	late.ConsumeExpiry = l.now - 1
	l.mustReject("acme", late, directory.KindUnauthenticated)
	l.mustApply("acme", code(1, testHash(1)))
	l.mustReject("acme", code(2, testHash(1)), directory.KindReplayed)
	replayedSignIn := l.signInCommand(0, 1) // this sign-in uses the same hash as the authorization code
	l.mustReject("acme", replayedSignIn, directory.KindReplayed)
	l.mustApply("acme", l.signInCommand(0, 2))
	l.mustReject("acme", code(2, testHash(2)), directory.KindReplayed)
	l.mustApply("acme", code(2, directory.Hash{}))
	l.mustApply("acme", code(3, directory.Hash{}))
	l.assertConsistent()
}

func TestCreateToken_enforcesLimits(t *testing.T) {
	l := newSCIMClientLedger(t)
	for n := range directory.MaxTokens {
		l.mustApply("acme", bearerTokenCommand(directory.TokenID(fmt.Sprint("bearer-", n)), 1000+n))
	}
	l.mustReject("acme", bearerTokenCommand("one-more", 5000), directory.KindTooLarge)
	for n := range directory.MaxSCIMClientTokens + 2 {
		l.now++
		l.mustApply("acme", tokenPairCommand(n))
	}
	for _, kind := range []directory.TokenKind{directory.TokenAccess, directory.TokenRefresh} {
		stored := l.tokenIDs(kind, "client")
		if len(stored) != directory.MaxSCIMClientTokens {
			t.Errorf("%d tokens of kind %d", len(stored), kind)
		}
	}
	if _, ok := l.organization("acme").Token("access-1"); ok {
		t.Error("the second oldest access token was not evicted")
	}
	if _, ok := l.organization("acme").Token("refresh-2"); !ok {
		t.Error("the oldest refresh token within the limit was evicted")
	}
	l.assertConsistent()
}

// With SingleToken set, each new bearer token replaces all earlier ones, even if the organization is at its token
// limit.
func TestCreateToken_replacesOldTokensInSingleTokenMode(t *testing.T) {
	l := newSCIMClientLedger(t)
	for n := range directory.MaxTokens {
		l.mustApply("acme", bearerTokenCommand(directory.TokenID(fmt.Sprint("bearer-", n)), 1000+n))
	}
	l.mustApply("acme", tokenPairCommand(1))
	l.mustApply("acme", &command.UpdateOrganization{
		OrganizationFields: command.OrganizationFields{Slug: "acme", SingleToken: true},
	})
	if n := len(l.tokenIDs(directory.TokenBearer, "")); n != directory.MaxTokens {
		t.Errorf("%d tokens before the first rotation", n)
	}
	for n := range 2 {
		id := directory.TokenID(fmt.Sprint("rotated-", n))
		l.mustApply("acme", bearerTokenCommand(id, 5000+n))
		if stored := l.tokenIDs(directory.TokenBearer, ""); len(stored) != 1 || stored[0] != id {
			t.Errorf("after rotation %d: %v", n, stored)
		}
	}
	if len(l.tokenIDs(directory.TokenAccess, "client")) != 1 || len(l.tokenIDs(directory.TokenRefresh, "client")) != 1 {
		t.Error("a rotation revoked a client's tokens")
	}
	l.assertConsistent()
}

// Later log entries remove expired tokens from all indexes. Each entry removes only a limited number of tokens.
func TestTokens_areRemovedAfterExpiry(t *testing.T) {
	l := newLedger(t).withAcme(0)
	l.mustApply("acme", bearerTokenCommand("forever", 9000))
	for o := range 4 {
		org := directory.OrganizationID(fmt.Sprint("org-", o))
		l.mustApply(org, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: string(org)}})
		for n := range 80 {
			cmd := bearerTokenCommand(directory.TokenID(fmt.Sprint("t", n)), 100*o+n)
			cmd.Tokens[0].Expires = l.now + 5_000_000
			l.mustApply(org, cmd)
		}
	}
	left := func() (byHash, byID int) {
		view := l.fsm.View()
		for o := range 4 {
			d, _ := view.Organization(directory.OrganizationID(fmt.Sprint("org-", o)))
			for n := range 80 {
				if _, ok := view.TokenByHash(testHash(100*o + n)); ok {
					byHash++
				}
				if _, ok := d.Token(directory.TokenID(fmt.Sprint("t", n))); ok {
					byID++
				}
			}
		}
		return byHash, byID
	}
	for _, c := range []struct {
		after directory.Time
		want  int
	}{{4_999_999, 320}, {1, 320 - 256}, {0, 0}} {
		l.now += c.after
		l.mustApply("acme", &command.CloseSession{})
		if byHash, byID := left(); byHash != c.want || byID != c.want {
			t.Errorf("%d tokens by hash and %d by ID, want %d", byHash, byID, c.want)
		}
		l.assertConsistent()
	}
	if _, ok := l.fsm.View().TokenByHash(testHash(9000)); !ok {
		t.Error("a token without an expiry was removed")
	}
}

func TestTouchTokens(t *testing.T) {
	l := newLedger(t).withAcme(0)
	l.mustApply("other", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "other"}})
	expiring := bearerTokenCommand("a", 1)
	expiring.Tokens[0].Expires = l.now + 9_000_000
	l.mustApply("acme", expiring)
	l.mustApply("other", bearerTokenCommand("a", 2))
	touch := func(uses ...command.TokenUse) command.Result {
		t.Helper()
		return l.mustApply("", &command.TouchTokens{Uses: uses})
	}
	want := func(org directory.OrganizationID, at directory.Time, ip string) {
		t.Helper()
		o, _ := l.fsm.View().Organization(org)
		token, _ := o.Token("a")
		byHash, _ := l.fsm.View().TokenByHash(token.Hash)
		if token.LastUsed != at || token.LastIP != ip || byHash != token {
			t.Errorf("token of %s was used at %d from %q, want %d from %q", org, token.LastUsed, token.LastIP, at, ip)
		}
		l.assertConsistent()
	}
	first := touch(
		command.TokenUse{Organization: "acme", ID: "a", At: l.now - 5, IP: "192.0.2.1"},
		command.TokenUse{Organization: "other", ID: "a", At: l.now + 1_000_000, IP: "192.0.2.2"},
		command.TokenUse{Organization: "acme", ID: "gone", At: l.now, IP: "192.0.2.3"},
		command.TokenUse{Organization: "nowhere", ID: "a", At: l.now, IP: "192.0.2.4"},
	)
	if !first.Changed || first.Version != 0 {
		t.Errorf("result %+v", first)
	}
	want("acme", l.now-5, "192.0.2.1")
	want("other", l.now, "192.0.2.2") // a future time is clamped to the ledger's time
	older := touch(command.TokenUse{Organization: "acme", ID: "a", At: l.now - 6, IP: "192.0.2.9"})
	if older.Changed {
		t.Error("an older use reported a change")
	}
	want("acme", l.now-5, "192.0.2.1")
	l.mustReject("", &command.TouchTokens{Uses: make([]command.TokenUse, command.MaxTokenUses+1)}, directory.KindTooLarge)
	long := command.TokenUse{Organization: "acme", ID: "a", At: l.now, IP: string(make([]byte, 65))}
	l.mustReject("", &command.TouchTokens{Uses: []command.TokenUse{long}}, directory.KindInvalid)
	want("acme", l.now-5, "192.0.2.1")
	l.now += 9_000_000
	touch(command.TokenUse{Organization: "acme", ID: "a", At: l.now, IP: "192.0.2.1"})
	if _, ok := l.fsm.View().TokenByHash(testHash(1)); ok {
		t.Error("a touched token outlived its expiry")
	}
	l.assertConsistent()
}

// The largest possible command must fit in one entry. That command has the maximum number of TokenUse records, each of
// the maximum size.
func TestTouchTokens_largestCommandFitsInEntry(t *testing.T) {
	use := command.TokenUse{
		Organization: "2819c223-7f76-453a-919d-413861904646", ID: "2819c223-7f76-453a-919d-413861904646", At: testEpoch,
		IP: "2001:0db8:85a3:0000:0000:8a2e:0370:7334%en0",
	}
	cmd := new(command.TouchTokens)
	for range command.MaxTokenUses {
		cmd.Uses = append(cmd.Uses, use)
	}
	c := newLedger(t).newCommand("", cmd)
	if n := len(c.Encode()); n > command.MaxEntryBytes {
		t.Errorf("%d bytes", n)
	}
}

// A published view does not change when tokens are later used or revoked.
func TestTokens_publishedViewIsImmutable(t *testing.T) {
	l := newSCIMClientLedger(t)
	l.mustApply("acme", tokenPairCommand(1))
	view := l.fsm.View()
	digest := view.Digest()
	l.mustApply("", &command.TouchTokens{
		Uses: []command.TokenUse{{Organization: "acme", ID: "access-1", At: l.now, IP: "::1"}},
	})
	l.mustApply("acme", &command.DeleteSCIMClient{ID: "client"})
	if view.Digest() != digest || view.Check() != nil {
		t.Error("a published view changed")
	}
}
