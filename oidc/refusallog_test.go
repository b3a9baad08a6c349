package oidc

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// flushAndListRefusals flushes the buffered refusals and returns those in acme's log, oldest first.
func (f *flow) flushAndListRefusals() []*directory.SignIn {
	f.t.Helper()
	f.service.flushRefusals(f.t.Context())
	rows := slices.Collect(f.organization().Refusals())
	slices.Reverse(rows)
	return rows
}

// unsolicitedCallback returns a callback for acme's connection. Its state parameter does not belong to any sign-in.
func unsolicitedCallback() Callback {
	return Callback{
		Connection: connection, Values: url.Values{"state": {"x"}, "code": {"y"}}, UserAgent: flowAgent, Address: "192.0.2.7",
	}
}

// Each refusal appears in the organization's sign-in log, with the reference code that the error page shows. The entry
// contains only the details that are known.
func TestRefusalLog_recordsReferenceAndDetails(t *testing.T) {
	f := newFlow(t)
	f.addAccount("sub-nobody", "nobody@acme.example", nil)
	f.addAccount("sub-gone", "gone@acme.example", nil)
	f.addUser(directory.SourceSCIM, "gone@acme.example", "", false, "gone@acme.example")
	want := make(map[string]string) // keyed by reference code
	wantRefusal := func(err error, reason Reason, details string) {
		t.Helper()
		f.assertRefusal(err, reason)
		if refusal, ok := err.(*Refusal); ok {
			want[refusal.Reference] = string(reason) + " " + details
		}
	}
	_, err := f.signIn("nobody@acme.example")
	wantRefusal(err, ReasonNotProvisioned, "provider connection  nobody@acme.example Firefox on Linux 192.0.2.7")
	_, err = f.signIn("gone@acme.example")
	wantRefusal(err, ReasonInactive, "provider connection gone@acme.example gone@acme.example Firefox on Linux 192.0.2.7")
	_, err = f.service.FinishSignIn(t.Context(), unsolicitedCallback())
	wantRefusal(err, ReasonTransactionMissing, "provider connection   Firefox on Linux 192.0.2.7")
	_, late := f.runUntilCallback(StartRequest{Connection: connection}, "nobody@acme.example")
	f.Advance(transactionLifetime)
	late.Connection = "" // with the shared redirect URI, only the transaction cookie identifies the connection
	_, err = f.service.FinishSignIn(t.Context(), late)
	wantRefusal(err, ReasonTransactionExpired, "provider connection   Firefox on Linux 192.0.2.7")
	first := f.flushAndListRefusals()
	f.restart()
	f.provider.Close()
	_, err = f.service.StartSignIn(t.Context(), StartRequest{
		Email: "nobody@acme.example", UserAgent: "curl", Address: "198.51.100.9",
	})
	wantRefusal(err, ReasonProviderDown, "provider connection  nobody@acme.example  198.51.100.9")

	// These refusals do not belong to any organization.
	other := unsolicitedCallback()
	other.Connection = "unknown"
	if _, err := f.service.FinishSignIn(t.Context(), other); err == nil {
		t.Error("a callback for an unknown connection succeeded")
	}
	if _, err := f.service.StartSignIn(t.Context(), StartRequest{Email: "nobody@nowhere.example"}); err == nil {
		t.Error("a sign-in started for an unknown domain")
	}
	if err := f.service.BackchannelLogout(t.Context(), connection, "junk"); err == nil {
		t.Error("an invalid logout token was accepted")
	}
	rows := f.flushAndListRefusals()
	if len(first) != 4 || len(rows) != 5 || len(want) != 5 {
		t.Fatalf("%d and %d rows", len(first), len(rows))
	}
	for _, row := range rows {
		got := fmt.Sprint(row.Reason, " ", row.Method, " ", row.Connection, " ", row.User, " ", row.Email, " ", row.Agent, " ", row.Address)
		if got != want[row.Reference] || row.At == 0 {
			t.Errorf("%q: %q, want %q", row.Reference, got, want[row.Reference])
		}
	}
}

// Once the limit is reached, similar refusals are merged into the first matching row. A refusal with a different reason
// still gets its own row.
func TestRefusalLog_mergesSimilarRefusals(t *testing.T) {
	f := newFlow(t)
	const many = maxUnmergedRefusals + 10
	for range many {
		_, err := f.service.FinishSignIn(t.Context(), unsolicitedCallback())
		f.assertRefusal(err, ReasonTransactionMissing)
	}
	malformed := unsolicitedCallback()
	malformed.Values.Set("id_token", "x")
	for range 2 {
		_, err := f.service.FinishSignIn(t.Context(), malformed)
		f.assertRefusal(err, ReasonRequest)
	}
	writes := f.FSM.View().Seq()
	counts := make(map[string][]int)
	for _, row := range f.flushAndListRefusals() {
		counts[row.Reason] = append(counts[row.Reason], row.More)
	}
	if got := f.FSM.View().Seq() - writes; got != 1 {
		t.Errorf("%d commands", got)
	}
	missing := counts[string(ReasonTransactionMissing)]
	if len(missing) != maxUnmergedRefusals || missing[0] != many-maxUnmergedRefusals || slices.Max(missing[1:]) != 0 {
		t.Errorf("rows %v", missing)
	}
	if got := fmt.Sprint(counts[string(ReasonRequest)]); got != "[1]" {
		t.Errorf("other rows %s", got)
	}
	if got := f.counterValue("domicile_signin_refusals_recorded_total"); got != many+2 {
		t.Errorf("%v refusals counted", got)
	}
	for range 3 {
		_, _ = f.service.FinishSignIn(t.Context(), unsolicitedCallback())
	}
	if rows := f.flushAndListRefusals(); len(rows) != maxUnmergedRefusals+1+3 || rows[len(rows)-1].More != 0 {
		t.Errorf("%d rows after the next flush", len(rows))
	}
}

// A failed write is retried. The retry creates no duplicates, even if the first write was applied and only its response
// was lost. Refusals that arrive in the meantime are written afterward.
func TestRefusalLog_retriesFailedWrite(t *testing.T) {
	f := newFlow(t)
	lost := func(command.Command) error { return directory.Unavailable(time.Second, nil, "no answer") }
	for i, fail := range []func(func(command.Command) error){f.SetBeforeApplyHook, f.SetAfterApplyHook} {
		_, _ = f.service.FinishSignIn(t.Context(), unsolicitedCallback())
		fail(lost)
		f.service.flushRefusals(t.Context())
		_, _ = f.service.FinishSignIn(t.Context(), unsolicitedCallback())
		f.service.flushRefusals(t.Context())
		fail(nil)
		if rows := f.flushAndListRefusals(); len(rows) != 2*(i+1) {
			t.Errorf("%d rows after %d failures", len(rows), i+1)
		}
	}
	if got := f.counterValue("domicile_signin_refusals_recorded_total"); got != 4 || f.service.refusals.rows != 0 {
		t.Errorf("%v refusals counted, %d still buffered", got, f.service.refusals.rows)
	}
}

// A partitioned node keeps its refusals buffered. The refusals are dropped if the ledger rejects the write or if the
// ledger is still at level 1.
func TestRefusalLog_buffersWhilePartitioned(t *testing.T) {
	f := newFlow(t)
	f.Stop(time.Now())
	f.addAlice(nil)
	_, callback := f.runUntilCallback(StartRequest{Connection: connection}, "alice@acme.example")
	at := directory.Time(f.Now().UnixMicro())
	f.SetUnavailable(true)
	_, err := f.service.FinishSignIn(t.Context(), callback)
	f.assertRefusal(err, ReasonUnavailable)
	// This refusal is not recorded, because its organization cannot be determined during the partition.
	_, err = f.service.FinishSignIn(t.Context(), unsolicitedCallback())
	f.assertRefusal(err, ReasonTransactionMissing)
	f.service.flushRefusals(t.Context())
	f.Advance(time.Minute)
	f.SetUnavailable(false)
	rows := f.flushAndListRefusals()
	if len(rows) != 1 || rows[0].Reason != string(ReasonUnavailable) || rows[0].At != at {
		t.Errorf("rows %v", rows)
	}
	_, _ = f.service.FinishSignIn(t.Context(), unsolicitedCallback())
	f.SetBeforeApplyHook(func(command.Command) error { return directory.Errorf(directory.KindInvalid, "", "not these") })
	f.service.flushRefusals(t.Context())
	f.SetBeforeApplyHook(nil)
	if rows := f.flushAndListRefusals(); len(rows) != 1 {
		t.Errorf("%d rows after a rejected write", len(rows))
	}
	if got := f.counterValue("domicile_signin_refusals_recorded_total"); got != 2 {
		t.Errorf("%v refusals counted", got)
	}
	if !strings.Contains(f.logs.String(), "refused sign-ins to the sign-in log; dropping the entries") {
		t.Error("the dropped refusals were not logged")
	}
}

// A node's buffer has a size limit. Rows that do not fit are reported as dropped.
func TestRefusalBuffer_dropsRowsAboveLimit(t *testing.T) {
	buffer := newRefusalBuffer()
	add := func(log, reason int) string {
		key := logKey{organization: directory.OrganizationID(fmt.Sprint(log))}
		return buffer.add(key, directory.SignIn{Method: directory.SignInLocal, Reason: fmt.Sprint(reason)})
	}
	for reason := range directory.MaxRefusalBatch + 1 {
		if outcome := add(0, reason); (outcome == "") != (reason < directory.MaxRefusalBatch) {
			t.Fatalf("reason %d: %q", reason, outcome)
		}
	}
	buffered := directory.MaxRefusalBatch
	for log := 1; log <= maxBufferedRefusals; log++ {
		if add(log, 0) == "" {
			buffered++
		}
	}
	if buffered != maxBufferedRefusals || len(buffer.logs) != maxBufferedRefusals-directory.MaxRefusalBatch+1 {
		t.Errorf("%d rows of %d logs", buffered, len(buffer.logs))
	}
	if got := add(1, 0); got != recordDropped {
		t.Errorf("over the limit: %q", got)
	}
	buffer.drain()
	if got := add(1, 0); got != recordDropped {
		t.Errorf("while all are being written: %q", got)
	}
	buffer.release(1)
	if got := add(1, 0); got != "" || len(buffer.drain()) != 1 {
		t.Errorf("after one was written: %q", got)
	}
}

// No refusal is lost when add and drain run concurrently.
func TestRefusalBuffer_isSafeForConcurrentUse(t *testing.T) {
	buffer, total := newRefusalBuffer(), 0
	count := func(logs map[logKey]*refusalLog) {
		for _, log := range logs {
			for _, row := range log.rows {
				total += 1 + row.More
			}
		}
	}
	var group sync.WaitGroup
	for range 4 {
		group.Go(func() {
			for range 500 {
				buffer.add(logKey{organization: acme}, directory.SignIn{Method: directory.SignInLocal, Reason: "x"})
			}
		})
	}
	for range 50 {
		count(buffer.drain())
	}
	group.Wait()
	count(buffer.drain())
	if total != 2000 {
		t.Errorf("%d refusals of 2000", total)
	}
}

// A refusal is recorded, with the user's email address, even if its connection is deleted before the flush.
func TestRefusalLog_survivesConnectionDeletion(t *testing.T) {
	f := newFlow(t)
	f.addAccount("sub-nobody", "Nobody@acme.example", nil)
	_, err := f.signIn("nobody@acme.example")
	f.assertRefusal(err, ReasonNotProvisioned)
	f.MustApply(f.organization().Record().ID, &command.DeleteConnection{ID: connection})
	rows := f.flushAndListRefusals()
	if len(rows) != 1 || rows[0].Reason != string(ReasonNotProvisioned) || rows[0].Email != "nobody@acme.example" {
		t.Errorf("rows %+v", rows)
	}
}
