package recovery

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"domicile/admin/events"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
)

func TestRecover_safetyChangesReturnOnlyIfChosen(t *testing.T) {
	for _, deleted := range []bool{false, true} {
		w := newWorld(t)
		before, name := w.has(), w.backup()
		w.secure()
		secured := w.has()
		if deleted {
			w.delete()
		}
		done := w.restore(api.Recovery{Backup: name})
		w.waits(done, "cat", "entra", "hook:secret", "sign_in.require_sso", "token", "withheld_attributes:title")
		w.same(secured)
		if text := fmt.Sprint(done); strings.Contains(text, "rotated") || strings.Contains(text, "sealed") {
			t.Errorf("a secret is shown in %s", text)
		}
		for _, id := range waiting(done) {
			if got := fieldsIn(done, id); !strings.HasSuffix(got, "; widens") {
				t.Errorf("%s shows %q", id, got)
			}
		}
		done = w.restore(api.Recovery{Backup: name, Also: waiting(done)})
		w.same(before)
		w.undo(done)
		w.same(secured)
	}
}

func TestRecover_enablingAConnectionIsASeparateChoice(t *testing.T) {
	w := newWorld(t)
	name := w.backup()
	w.changeConnection(func(c *command.PutConnection) {
		c.Enabled, c.MaxAge, c.Prompt, c.Scopes, c.ClientSecret = false, 300, "consent", []string{"groups"}, seal.Sealed("rotated")
	})
	done := w.restore(api.Recovery{Backup: name, Also: []string{"entra:max_age"}})
	for id, want := range map[string]string{
		"entra":               "scopes groups>; prompt consent>; enabled false>true; widens",
		"entra:max_age":       "max_age 300>0; widens",
		"entra:client_secret": "client_secret >; widens",
	} {
		if got := fieldsIn(done, id); got != want {
			t.Errorf("%s shows %q, want %q", id, got, want)
		}
	}
	w.waits(done, "entra", "entra:client_secret")
	if c := w.connection(); c.Enabled || c.MaxAge != 0 || c.Prompt != "" || len(c.Scopes) != 0 || string(c.ClientSecret) != "rotated" {
		t.Errorf("the connection is %+v", c)
	}
}

func TestRecover_resealedSecretIsNoChange(t *testing.T) {
	w := newWorld(t)
	name := w.backup()
	w.Must(acme, &command.Reseal{Secrets: []directory.Resealed{{Old: seal.Sealed("sealed"), New: seal.Sealed("resealed")}}})
	if done := w.restore(api.Recovery{Backup: name}); len(done.Steps) != 0 || string(w.webhook().Secret) != "resealed" {
		t.Errorf("it did %+v", done)
	}
}

func TestRecover_deletedResourceWithAReplacedSecretWaits(t *testing.T) {
	w := newWorld(t)
	name := w.backup()
	w.changeConnection(func(c *command.PutConnection) { c.ClientSecret = seal.Sealed("rotated") })
	w.changeWebhook(func(h *command.PutWebhook) { h.Secret = []byte("rotated") })
	w.Must(acme, &command.DeleteConnection{ID: "entra"})
	w.Must(acme, &command.DeleteWebhook{ID: "hook"})
	deleted := w.has()
	w.waits(w.restore(api.Recovery{Backup: name}), "entra", "hook")
	w.same(deleted)
}

// The undo of a restore that tightened or revoked something names what it needs.
func TestRecover_undoReturnsWhatTheRestoreRevoked(t *testing.T) {
	w := newWorld(t)
	w.changeSettings(func(s *settings) { s.SingleToken, s.SignIn.RequireSSO, s.Withheld = true, true, []string{"title"} })
	name := w.backup()
	w.changeSettings(func(s *settings) { s.SignIn.RequireSSO, s.Withheld = false, []string{"manager"} })
	w.Must(acme, &command.CreateToken{Tokens: []command.NewToken{{ID: "newer", Hash: directory.Hash{7}, Name: "Okta"}}})
	before := w.has()
	done := w.restore(api.Recovery{Backup: name, Also: []string{"token"}})
	if got, want := fieldsIn(done, "token"), "tokens Okta (newer)>Entra (token); widens"; got != want {
		t.Errorf("the step shows %q, want %q", got, want)
	}
	w.undo(done)
	w.same(before)
}

func TestRecover_restoredWebhookIsToldToReadASnapshot(t *testing.T) {
	w := newWorld(t)
	name := w.backup()
	w.Must(acme, &command.DeleteWebhook{ID: "hook"})
	w.byProvider(&command.ReplaceUser{ID: "bob", UserFields: titled("bob", "Chef", false)})
	w.restore(api.Recovery{Backup: name})
	_, err := events.New(w.Ledger).After(t.Context(), asOperator, w.webhook().Cursor, events.Want{Size: 1})
	if w.webhook().Version == 0 || directory.KindOf(err) != directory.KindGone { // The sender turns this error into snapshot.needed.
		t.Errorf("the webhook is %+v, and reading on gives %v", w.webhook(), err)
	}
}

func TestRecover_removedDomainIsOffered(t *testing.T) {
	w := newWorld(t)
	before, name := w.has(), w.backup()
	w.changeSettings(func(s *settings) { s.Domains = nil })
	removed := w.has()
	w.waits(w.restore(api.Recovery{Backup: name}), "acme.example")
	done := w.restore(api.Recovery{Backup: name, Also: []string{"acme.example"}})
	w.same(before)
	w.undo(done)
	w.same(removed)
}

func TestRecover_schemaDoesNotShrink(t *testing.T) {
	for _, level := range []uint64{command.NinthLevel, command.TenthLevel} {
		w := newWorldAt(t, level)
		name := w.backup()
		old, _ := w.organization().Schema("urn:acme:badge")
		w.Must(acme, &command.PutSchema{
			URN: old.URN, ExpectVersion: old.Version, Resource: "User", Document: `{"id":"urn:acme:badge","attributes":[{"name":"floor","type":"string"}]}`,
		})
		grown := w.has()
		done := w.restore(api.Recovery{Backup: name, Exactly: true})
		if w.same(grown); len(done.Steps) != 1 || done.Steps[0].Outcome != outcomeSkipped {
			t.Errorf("level %d: %+v", level, done)
		}
	}
}

func TestPreview_listsWhatItHadNoTimeFor(t *testing.T) {
	w := newWorld(t)
	name := w.backup()
	w.ruin()
	now := w.Clock.Now()
	w.Service.Now = func() time.Time { now = now.Add(requestTimeout / 8); return now }
	preview, untried := w.run(w.preview, api.Recovery{Backup: name}), 0
	for _, step := range preview.Steps {
		if step.Outcome == outcomeUntried {
			untried++
		}
	}
	if untried == 0 || untried != preview.Left || preview.Done == 0 {
		t.Errorf("%d steps are untried in %+v", untried, preview)
	}
}
