package oidc

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"domicile/fsm/directory"
)

func TestResolveSession(t *testing.T) {
	l := newLedger(t)
	l.addUser(directory.SourceSCIM, "alice", "", true)
	cookie := l.openSession("alice", "sub-alice")
	s := l.newService()
	principal, err := s.ResolveSession(t.Context(), cookie)
	if err != nil || principal.User.ID != "alice" || principal.Organization.ID != acme ||
		principal.Session.Connection != connection {
		t.Fatalf("%+v, %v", principal, err)
	}
	for _, bad := range []string{"", "x", cookie + "x", cookie[:len(cookie)-1]} {
		if _, err := s.ResolveSession(t.Context(), bad); directory.KindOf(err) != directory.KindUnauthenticated {
			t.Errorf("%q: %v", bad, err)
		}
	}
	s.deps.Now = func() time.Time { return time.Now().Add(12*time.Hour + time.Minute) }
	if _, err := s.ResolveSession(t.Context(), cookie); directory.KindOf(err) != directory.KindUnauthenticated {
		t.Errorf("expired: %v", err)
	}
	s.deps.Now = time.Now
	l.SetUnavailable(true)
	if _, err := s.ResolveSession(t.Context(), cookie); directory.KindOf(err) != directory.KindUnavailable {
		t.Errorf("cut off: %v", err)
	}
	l.SetUnavailable(false)
	if err := s.Close(t.Context(), cookie); err != nil {
		t.Fatal(err)
	}
	if _, err := s.ResolveSession(t.Context(), cookie); directory.KindOf(err) != directory.KindUnauthenticated {
		t.Errorf("closed: %v", err)
	}
	if err := s.Close(t.Context(), cookie); err != nil {
		t.Errorf("closed twice: %v", err)
	}
}

func TestRedirectURI(t *testing.T) {
	if got := newLedger(t).newService().deps.Region.DedicatedRedirectURI("7f"); got != "https://eu.example.com/signin-oidc/7f" {
		t.Error(got)
	}
}

func TestReasonClass_hidesWhetherUserExists(t *testing.T) {
	for _, reason := range []Reason{ReasonNotProvisioned, ReasonInactive, ReasonLinkConflict, ReasonForeignAccount} {
		if reason.Class() != ClassNotProvisioned {
			t.Errorf("%s reveals whether the user exists", reason)
		}
	}
	refusal := newRefusal(ReasonUnavailable, nil)
	if directory.KindOf(refusal) != directory.KindUnavailable || len(refusal.Reference) != 8 {
		t.Errorf("%v", refusal)
	}
}

func TestLedgerErrorReason(t *testing.T) {
	for _, test := range []struct {
		err  error
		want Reason
	}{
		{directory.Errorf(directory.KindReplayed, "", ""), ReasonReplayed},
		{directory.Errorf(directory.KindUnauthenticated, "", ""), ReasonTransactionExpired},
		{directory.Errorf(directory.KindConflict, "subject", ""), ReasonLinkConflict},
		{directory.Errorf(directory.KindForbidden, "user", ""), ReasonInactive},
		{directory.Errorf(directory.KindForbidden, "connection", ""), ReasonConnectionChanged},
		{directory.Errorf(directory.KindNotFound, "", ""), ReasonConnectionChanged},
		{directory.Errorf(directory.KindUnavailable, "", ""), ReasonUnavailable},
		{directory.Errorf(directory.KindExpired, "", ""), ReasonUnavailable},
		{directory.Errorf(directory.KindInvalid, "", ""), ReasonInternal},
		{errors.New("a fault"), ReasonInternal},
	} {
		if got := ledgerErrorReason(test.err); got != test.want {
			t.Errorf("%v is %s, want %s", test.err, got, test.want)
		}
	}
}

// BenchmarkResolve resolves sessions in random order, so that lookups in a large table miss the CPU cache as they do
// with real traffic.
func BenchmarkResolve(b *testing.B) {
	for _, users := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint(users), func(b *testing.B) {
			l := newLedger(b)
			cookies := make([]string, users)
			for i := range cookies {
				name := fmt.Sprint("user-", i)
				l.addUser(directory.SourceSCIM, name, "", true)
				cookies[i] = l.openSession(name, name)
			}
			s := l.newService()
			rand.Shuffle(users, func(i, j int) { cookies[i], cookies[j] = cookies[j], cookies[i] })
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				if _, err := s.ResolveSession(b.Context(), cookies[i%users]); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func BenchmarkResolve_parallel(b *testing.B) {
	l := newLedger(b)
	l.addUser(directory.SourceSCIM, "alice", "", true)
	cookie := l.openSession("alice", "sub")
	s := l.newService()
	b.ReportAllocs()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			if _, err := s.ResolveSession(b.Context(), cookie); err != nil {
				b.Error(err)
				return
			}
		}
	})
}
