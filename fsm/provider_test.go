package fsm

import (
	"fmt"
	"reflect"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

const (
	anHour  = directory.Time(3600 * 1_000_000)
	aMinute = anHour / 60
)

const anIssuer = "https://idp.example"

// newPutProviderCommand returns a command that stores an identity provider's discovery document or key set. The command
// includes the hash of the currently stored copy, as if a service had just read it.
func (l *ledger) newPutProviderCommand(
	document directory.ProviderDocument, text string, at directory.Time,
) *command.PutProvider {
	put := &command.PutProvider{Issuer: anIssuer, Document: document, Text: text, Fetched: at}
	if p, ok := l.fsm.View().Provider(anIssuer); ok {
		put.Seen = p.CachedCopy(document).Hash()
	}
	return put
}

func TestPutProvider(t *testing.T) {
	const metadata, keys = directory.ProviderMetadata, directory.ProviderKeys
	l := newLedger(t).withAcme(0).raiseToLevel2()
	for _, c := range []struct {
		name     string
		document directory.ProviderDocument
		text     string
		at       directory.Time
		want     string // stored documents, each with its age in minutes
	}{
		{"nothing yet", metadata, "", testEpoch - 9*aMinute, ""},
		{"first", metadata, "m", testEpoch - 9*aMinute, "m 9"},
		{"the other document", keys, "k", testEpoch - 9*aMinute, "m 9 k 9"},
		{"same keys, soon after", keys, "", testEpoch, "m 9 k 9"},
		{"the same text, soon after", keys, "k", testEpoch, "m 9 k 9"},
		{"other keys", keys, "k2", testEpoch - aMinute, "m 9 k2 1"},
		{"older keys", keys, "k3", testEpoch - 2*aMinute, "m 9 k2 1"},
		{"as old", metadata, "old", testEpoch - 9*aMinute, "m 9 k2 1"},
		{"from the future", metadata, "m2", testEpoch + anHour, "m2 0 k2 1"},
	} {
		before := l.fsm.View().Seq()
		r := l.mustApply("", l.newPutProviderCommand(c.document, c.text, c.at))
		if got := l.formatStoredDocuments(); got != c.want {
			t.Errorf("%s: stored %q, want %q", c.name, got, c.want)
		}
		if p, ok := l.fsm.View().Provider(anIssuer); ok && (r.Changed != (p.Version > before) || r.Version != p.Version) {
			t.Errorf("%s: result %+v, stored version %d", c.name, r, p.Version)
		}
		l.checkAndReloadFromSnapshot()
	}
	l.now += 10 * aMinute
	l.mustApply("", l.newPutProviderCommand(keys, "", l.now-aMinute))
	l.mustApply("", l.newPutProviderCommand(metadata, "", l.now))
	if got := l.formatStoredDocuments(); got != "m2 10 k2 1" {
		t.Errorf("after ten minutes, stored %q", got)
	}
	l.now += anHour
	short := l.newPutProviderCommand(metadata, "", l.now)
	short.TTL = 4 * aMinute
	l.mustApply("", short)
	l.now += 2 * aMinute
	l.mustApply("", l.newPutProviderCommand(metadata, "", l.now))
	if p, _ := l.fsm.View().Provider(anIssuer); l.formatStoredDocuments() != "m2 0 k2 63" || p.Metadata.TTL != 0 {
		t.Errorf("a short-lived document was not refreshed on every fetch: %q, %+v", l.formatStoredDocuments(), p.Metadata)
	}
}

// formatStoredDocuments returns the text of each stored document, followed by its age in minutes.
func (l *ledger) formatStoredDocuments() (text string) {
	p, ok := l.fsm.View().Provider(anIssuer)
	if !ok {
		return ""
	}
	for _, stored := range []directory.ProviderCopy{p.Metadata, p.Keys} {
		if stored.Text != "" {
			text += fmt.Sprint(stored.Text, " ", (l.now-stored.Fetched)/aMinute, " ")
		}
	}
	return text[:len(text)-1]
}

func TestPutProvider_rejectsInvalidCommands(t *testing.T) {
	l := newLedger(t).withAcme(0).raiseToLevel2()
	l.mustApply("", l.newPutProviderCommand(directory.ProviderKeys, "k", testEpoch-1))
	for name, c := range map[string]struct {
		change func(*command.PutProvider)
		want   directory.Kind
	}{
		"no issuer": {func(p *command.PutProvider) { p.Issuer = "" }, directory.KindInvalid},
		"long issuer": {
			func(p *command.PutProvider) { p.Issuer = string(make([]byte, directory.MaxIssuer+1)) }, directory.KindInvalid,
		},
		"another document": {func(p *command.PutProvider) { p.Document = 3 }, directory.KindInvalid},
		"large": {
			func(p *command.PutProvider) { p.Text = string(make([]byte, directory.MaxProviderDocument+1)) },
			directory.KindTooLarge,
		},
		"lifetime too long": {func(p *command.PutProvider) { p.TTL = directory.MaxProviderTTL + 1 }, directory.KindInvalid},
		"negative lifetime": {func(p *command.PutProvider) { p.TTL = -1 }, directory.KindInvalid},
		"many moves": {
			func(p *command.PutProvider) { p.Moves = make([]directory.EndpointMove, 11) }, directory.KindTooLarge,
		},
		"empty move": {
			func(p *command.PutProvider) { p.Moves = make([]directory.EndpointMove, 1) }, directory.KindTooLarge,
		},
		"no expected hash":    {func(p *command.PutProvider) { p.Seen = directory.Hash{} }, directory.KindStale},
		"wrong expected hash": {func(p *command.PutProvider) { p.Seen[0]++ }, directory.KindStale},
		"confirmation with the wrong hash": {func(p *command.PutProvider) {
			p.Seen[0]++
			p.Text = ""
		}, directory.KindStale},
	} {
		t.Run(name, func(t *testing.T) {
			put := l.newPutProviderCommand(directory.ProviderKeys, "k2", testEpoch)
			c.change(put)
			l.mustReject("", put, c.want)
		})
	}
	if got := l.formatStoredDocuments(); got != "k 0" {
		t.Errorf("stored %q after the rejected commands", got)
	}
}

// An endpoint change is recorded only once, even if several nodes report it. Only the ten most recent changes are kept.
func TestPutProvider_recordsEndpointChanges(t *testing.T) {
	l := newLedger(t).withAcme(0).raiseToLevel2()
	put := func(text, from, to string) *command.PutProvider {
		l.now += aMinute
		p := l.newPutProviderCommand(directory.ProviderMetadata, text, l.now)
		p.Moves = []directory.EndpointMove{{Endpoint: "jwks_uri", From: from, To: to, At: 7}}
		return p
	}
	l.mustApply("", l.newPutProviderCommand(directory.ProviderMetadata, "0", l.now))
	first, late := put("1", "a", "b"), put("1", "a", "b")
	l.mustApply("", first)
	l.mustReject("", late, directory.KindStale)
	late.Seen = (&directory.ProviderCopy{Text: "1"}).Hash()
	l.mustApply("", late) // retry with the current hash; unlike a real retry, this one reports the endpoint change again
	p, _ := l.fsm.View().Provider(anIssuer)
	want := []directory.EndpointMove{{Endpoint: "jwks_uri", From: "a", To: "b", At: l.now - aMinute}}
	if !reflect.DeepEqual(p.Moves, want) {
		t.Errorf("moves %+v", p.Moves)
	}
	for i := range 12 {
		l.mustApply("", put(fmt.Sprint("text", i), fmt.Sprint(i), fmt.Sprint(i+1)))
	}
	p, _ = l.fsm.View().Provider(anIssuer)
	if len(p.Moves) != directory.MaxProviderMoves || p.Moves[0].From != "2" || p.Moves[9].To != "12" || p.Moves[9].At != l.now {
		t.Errorf("moves %+v", p.Moves)
	}
	l.mustApply("", l.newPutProviderCommand(directory.ProviderKeys, "k", l.now))
	if after, _ := l.fsm.View().Provider(anIssuer); !reflect.DeepEqual(after.Moves, p.Moves) {
		t.Errorf("storing keys changed the moves: %+v", after.Moves)
	}
	l.checkAndReloadFromSnapshot()
}

func TestTouchProviders_advancesOnlyTheCopyThatWasSeen(t *testing.T) {
	const keys = directory.ProviderKeys
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_41})
	seen := testEpoch - anHour
	l.mustApply("", l.newPutProviderCommand(keys, "k", seen))
	touch := func(documents ...command.UnchangedDocument) *command.TouchProviders {
		return &command.TouchProviders{Documents: documents}
	}
	valid := command.UnchangedDocument{Issuer: anIssuer, Document: keys, Seen: seen, Fetched: testEpoch + anHour, TTL: anHour}
	before, _ := l.fsm.View().Provider(anIssuer)
	ignored := l.mustApply("", touch(
		command.UnchangedDocument{Issuer: "https://unknown", Document: keys, Fetched: testEpoch},
		command.UnchangedDocument{Issuer: anIssuer, Document: directory.ProviderMetadata, Fetched: testEpoch},
		command.UnchangedDocument{Issuer: anIssuer, Document: keys, Seen: seen - 1, Fetched: testEpoch},
		command.UnchangedDocument{Issuer: anIssuer, Document: keys, Seen: seen, Fetched: seen - 1},
	))
	l.mustReject("", touch(valid, command.UnchangedDocument{Issuer: anIssuer, Document: 3}), directory.KindInvalid)
	l.mustReject("", touch(valid, command.UnchangedDocument{Issuer: anIssuer, Document: keys, TTL: -1}), directory.KindInvalid)
	l.mustReject("", touch(make([]command.UnchangedDocument, command.MaxProvidersPerCommand+1)...), directory.KindTooLarge)
	if p, _ := l.fsm.View().Provider(anIssuer); p != before || ignored.Changed {
		t.Fatalf("the provider changed to %+v", p)
	}
	r := l.mustApply("", touch(valid))
	want := directory.ProviderCopy{Text: "k", Fetched: l.fsm.View().Timestamp(), TTL: anHour}
	if p, _ := l.fsm.View().Provider(anIssuer); p.Keys != want || p.Version != r.Seq || !r.Changed || before.Keys.Fetched != seen {
		t.Errorf("the provider is %+v, want the keys %+v", p, want)
	}
}

func TestDropProviders_keepsIssuersInUse(t *testing.T) {
	l := newLedger(t).withAcme(0)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_41})
	issuers := []string{anIssuer, "https://unused"}
	for _, issuer := range issuers {
		l.mustApply("", &command.PutProvider{Issuer: issuer, Document: directory.ProviderKeys, Text: "k", Fetched: testEpoch})
	}
	l.mustReject("", &command.DropProviders{Issuers: make([]string, command.MaxProvidersPerCommand+1)}, directory.KindTooLarge)
	l.mustApply("", &command.DropProviders{Issuers: issuers})
	for _, issuer := range issuers {
		if _, kept := l.fsm.View().Provider(issuer); kept != (issuer == anIssuer) {
			t.Errorf("%s is kept: %t", issuer, kept)
		}
	}
}
