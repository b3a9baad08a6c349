package oidc

import (
	"encoding/binary"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

func (f *flow) setSignInPolicy(policy directory.SignInPolicy) {
	f.t.Helper()
	f.mustApply(&command.UpdateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "acme", Name: "Acme", Domains: []string{"acme.example", "acme.test"}, RootEmail: "root@acme.example",
		Profile: directory.ProfileInterop, SignIn: policy,
	}})
}

const minute = directory.Time(60_000_000)

// A session lasts for the organization's session lifetime, unless the IdP's session_expiry claim is earlier.
func TestSession_usesEarliestExpiry(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	if session := f.mustSignIn("alice@acme.example"); session.Idle != 0 ||
		session.Expires-session.Created != directory.DefaultSessionLifetime {
		t.Errorf("by default %+v", session)
	}
	f.setSignInPolicy(directory.SignInPolicy{SessionLifetime: 90 * minute, SessionIdle: 20 * minute})
	result, err := f.signIn("alice@acme.example")
	if err != nil || result.Lifetime != 90*time.Minute {
		t.Errorf("%v, %v", result.Lifetime, err)
	}
	session, _ := f.FSM.View().Session(seal.HashToken(result.SessionToken.Reveal()))
	if session.Idle != 20*minute || session.Expires-session.Created != 90*minute {
		t.Errorf("%+v", session)
	}
	f.addAlice(map[string]any{"session_expiry": f.Now().Add(10 * time.Minute).Unix()})
	if session := f.mustSignIn("alice@acme.example"); session.Expires-session.Created > 10*minute {
		t.Errorf("session_expiry was ignored: %+v", session)
	}
	f.addAlice(map[string]any{"session_expiry": f.Now().Add(1000 * time.Hour).Unix()})
	if session := f.mustSignIn("alice@acme.example"); session.Expires-session.Created != 90*minute {
		t.Errorf("session_expiry extended the session: %+v", session)
	}
	for _, past := range []any{f.Now().Add(-time.Second).Unix(), 0, "tomorrow", nil} {
		f.addAlice(map[string]any{"session_expiry": past})
		f.assertSignInRefused("alice@acme.example", ReasonTokenTime)
	}
}

// An active session stays open, and an idle one expires. Activity is written in batches, not on every request.
func TestSession_expiresWhenIdle(t *testing.T) {
	for _, idle := range []directory.Time{minute, 20 * minute} {
		f := newFlow(t)
		f.addAlice(nil)
		f.setSignInPolicy(directory.SignInPolicy{SessionIdle: idle})
		result, err := f.signIn("alice@acme.example")
		if err != nil {
			t.Fatal(err)
		}
		cookie := result.SessionToken.Reveal()
		writes := f.FSM.View().Seq()
		step := time.Duration(idle/3) * time.Microsecond
		for range 6 { // twice the idle timeout in total
			f.Advance(step)
			for range 5 {
				if _, err := f.service.ResolveSession(t.Context(), cookie); err != nil {
					t.Fatal(err)
				}
			}
			f.service.flushSessionActivity(t.Context())
		}
		if got := f.FSM.View().Seq() - writes; got != 6 {
			t.Errorf("%d writes", got)
		}
		session, _ := f.FSM.View().SessionByID(result.Session)
		if at := directory.Time(f.Now().UnixMicro()); at-session.Seen > minute {
			t.Errorf("seen %v", session.Seen)
		}
		f.Advance(3 * step)
		if _, err := f.service.ResolveSession(t.Context(), cookie); directory.KindOf(err) != directory.KindUnauthenticated {
			t.Errorf("after the idle timeout: %v", err)
		}
		f.service.flushSessionActivity(t.Context())
		if got := f.FSM.View().Seq() - writes; got != 6 {
			t.Errorf("activity was recorded for an expired session: %d writes", got)
		}
	}
}

// A partitioned node keeps session activity buffered and writes it after reconnecting.
func TestSessionActivity_survivesPartition(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	result, err := f.signIn("alice@acme.example")
	if err != nil {
		t.Fatal(err)
	}
	f.Advance(2 * time.Minute)
	if _, err := f.service.ResolveSession(t.Context(), result.SessionToken.Reveal()); err != nil {
		t.Fatal(err)
	}
	f.SetUnavailable(true)
	f.service.flushSessionActivity(t.Context())
	f.SetUnavailable(false)
	f.service.flushSessionActivity(t.Context())
	if session, _ := f.FSM.View().SessionByID(result.Session); session.Seen == 0 {
		t.Error("the session activity was not recorded")
	}
	if f.counterValue("domicile_session_uses_total") != 1 {
		t.Error("the session activity was not counted")
	}
}

// Activity that could not be written during a leader election is written by the next flush.
func TestSessionActivity_isWrittenAfterElection(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	result, err := f.signIn("alice@acme.example")
	if err != nil {
		t.Fatal(err)
	}
	f.Advance(2 * time.Minute)
	if _, err := f.service.ResolveSession(t.Context(), result.SessionToken.Reveal()); err != nil {
		t.Fatal(err)
	}
	f.SetBeforeApplyHook(func(command.Command) error { return directory.Errorf(directory.KindUnavailable, "", "no leader") })
	f.service.flushSessionActivity(t.Context())
	f.SetBeforeApplyHook(nil)
	f.service.flushSessionActivity(t.Context())
	if session, _ := f.FSM.View().SessionByID(result.Session); session.Seen == 0 {
		t.Error("the session activity was not recorded")
	}
}

func TestActivityBuffer_limitsCapacityAndBatchSize(t *testing.T) {
	touches := newActivityBuffer()
	for i := range uint32(2 * maxTouches) {
		var hash directory.Hash
		binary.BigEndian.PutUint32(hash[:], i%(maxTouches+100))
		if known := i%(maxTouches+100) < maxTouches; touches.add(hash, directory.Time(i)) != known {
			t.Fatalf("use %d", i)
		}
	}
	sum := 0
	for _, batch := range touches.drain() {
		if len(batch.Uses) > command.MaxSessionUses {
			t.Fatalf("%d uses in one command", len(batch.Uses))
		}
		sum += len(batch.Uses)
	}
	if sum != maxTouches || len(touches.drain()) != 0 {
		t.Errorf("%d uses", sum)
	}
}

func TestSessions_usersManageOnlyTheirOwn(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	f.addAccount("sub-bob", "bob@acme.example", nil)
	f.addUser(directory.SourceSCIM, "bob@acme.example", "", true, "bob@acme.example")
	var cookies []string
	var ids []directory.SessionID
	for range 4 {
		result, err := f.signIn("alice@acme.example")
		if err != nil {
			t.Fatal(err)
		}
		cookies, ids = append(cookies, result.SessionToken.Reveal()), append(ids, result.Session)
	}
	f.provider.RemoveUser("sub-alice")
	bob := f.mustSignIn("bob@acme.example")
	principal, err := f.service.ResolveSession(t.Context(), cookies[0])
	if err != nil || principal.Kind != directory.SessionSSO {
		t.Fatalf("%+v, %v", principal, err)
	}
	list, err := f.service.ListSessions(t.Context(), principal)
	if err != nil || len(list) != 4 {
		t.Fatalf("%d sessions, %v", len(list), err)
	}
	for _, id := range []directory.SessionID{bob.ID, "nothing", ""} {
		if err := f.service.EndSession(t.Context(), principal, id); directory.KindOf(err) != directory.KindNotFound {
			t.Errorf("%q: %v", id, err)
		}
	}
	if err := f.service.EndSession(t.Context(), principal, ids[1]); err != nil {
		t.Error(err)
	}
	if _, err := f.service.ResolveSession(t.Context(), cookies[1]); directory.KindOf(err) != directory.KindUnauthenticated {
		t.Errorf("the ended session: %v", err)
	}
	if n, err := f.service.EndOtherSessions(t.Context(), principal); n != 2 || err != nil {
		t.Errorf("%d ended, %v", n, err)
	}
	if list, _ := f.service.ListSessions(t.Context(), principal); len(list) != 1 || list[0].ID != ids[0] {
		t.Errorf("remaining sessions: %v", list)
	}
	if _, ok := f.FSM.View().SessionByID(bob.ID); !ok {
		t.Error("another user's session was ended")
	}
	principal.Kind = directory.SessionBreakGlass
	if _, err := f.service.ListSessions(t.Context(), principal); directory.KindOf(err) != directory.KindForbidden {
		t.Errorf("break glass: %v", err)
	}
	if err := f.service.EndSession(t.Context(), principal, ids[0]); directory.KindOf(err) != directory.KindForbidden {
		t.Errorf("break glass: %v", err)
	}
}

func TestBrowserFamily(t *testing.T) {
	for header, want := range map[string]string{
		"Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36 Edg/140.0":  "Edge on Windows",
		"Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36":            "Chrome on Windows",
		"Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/18.0 Safari/605.1.15":      "Safari on macOS",
		"Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) CriOS/140.0 Safari/604.1":   "Chrome on iOS",
		"Mozilla/5.0 (Linux; Android 15; SM-S921B) AppleWebKit/537.36 (KHTML, like Gecko) SamsungBrowser/27.0 Chrome/125.0 Safari/1": "Samsung Internet on Android",
		flowAgent: "Firefox on Linux", "curl/8.5.0": "", "": "", "Linux": "Linux", "Firefox/1": "Firefox",
		"<script>alert('Firefox/1')</script> Windows": "Firefox on Windows",
	} {
		if got := BrowserFamily(header); got != want {
			t.Errorf("%q is %q, want %q", header, got, want)
		}
	}
}
