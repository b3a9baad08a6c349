package google

import (
	"fmt"
	"sync/atomic"
	"testing"

	"domicile/fsm/command"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/test/product/regiontest"
)

// wantGoogleError checks the state, and the log of the last run.
func (w *workspace) wantGoogleError(sync api.GoogleSync, want api.GoogleError) {
	w.t.Helper()
	if sync.Error == nil || *sync.Error != want {
		w.t.Errorf("the error is %+v, want %+v", sync.Error, want)
	}
	line := w.Logs.LastEntry("Google Workspace sync failed")
	if fmt.Sprint(line["google_status"]) != fmt.Sprint(want.Status) || line["google_reason"] != want.Reason || line["cause"] != want.Cause {
		w.t.Errorf("the log has %v, want %+v", line, want)
	}
}

func TestError_namesGooglesStatusReasonAndRepair(t *testing.T) {
	failWith := func(fault googletest.Fault) func(*workspace) { return func(w *workspace) { w.failAt("", fault) } }
	for cause, test := range map[string]struct {
		fail            func(*workspace)
		status          int
		reason, failure string
		repair          string
	}{
		"api_disabled":   {failWith(googletest.APIDisabled), 403, "accessNotConfigured", "denied", "(403 accessNotConfigured). Enable the Admin SDK"},
		"missing_rights": {failWith(googletest.Forbidden), 403, "forbidden", "denied", "(403 forbidden). Consent to both scopes"},
		"quota":          {failWith(googletest.QuotaUsedUp), 403, "quotaExceeded", "unavailable", "used up (403 quotaExceeded)"},
		"bad_request":    {failWith(googletest.Invalid), 400, "invalid", "unavailable", "rejected the request (400 invalid)"},
		"outage":         {failWith(googletest.Down), 503, "backendError", "unavailable", "(503 backendError); try again"},
		"consent_revoked": {
			func(w *workspace) { w.Customer.RevokeConsents() }, 400, "invalid_grant", "denied", "(400 invalid_grant). Connect Google",
		},
		"reauthentication": {
			func(w *workspace) { w.Customer.SetTokenFault(googletest.ReauthenticationRequired) },
			400, "invalid_rapt", "denied", "(400 invalid_rapt). Exempt the OAuth client",
		},
		"wrong_client": {
			func(w *workspace) { w.Google.SetClient("client-acme", "reset") }, 401, "invalid_client", "denied", "its current secret",
		},
		"no_consent": {
			func(w *workspace) { w.Propose(&command.DeleteConnection{ID: w.Connection}) }, 0, "no_consent", "denied", "no longer exists",
		},
	} {
		t.Run(cause, func(t *testing.T) {
			w := newWorkspace(t, "ann")
			w.Start(true)
			test.fail(w)
			sync := w.Sync()
			if w.wantGoogleError(sync, api.GoogleError{Status: test.status, Reason: test.reason, Cause: cause}); sync.Failure != test.failure {
				t.Errorf("the failure is %s, want %s", sync.Failure, test.failure)
			}
			_, err := regiontest.RunAs(w.Tenant, api.Owner, do.ListGoogleGroups, api.None{}, "")
			wantError(t, err, test.repair)
			_, err = regiontest.RunAs(w.Tenant, api.Owner, do.ReadmitGoogleUser, api.GoogleReadmission{Email: address("ann")}, "")
			wantError(t, err, test.repair)
		})
	}
}

func TestError_ofAPartialRunIsItsFirstUnexpectedOne(t *testing.T) {
	for _, method := range []string{"groups.list", "members.list", "members.hasMember"} {
		t.Run(method, func(t *testing.T) {
			w := newWorkspace(t, "ann", "bob", "cy")
			w.putGroup("staff", "ann", "bob", "cy")
			w.Start(true, id("staff"))
			w.change(remove, "cy") // The 412 for this account comes first, and is no failure.
			w.putGroup("staff", "ann", "cy")
			w.failAt(method, googletest.QuotaUsedUp)
			sync := w.Sync()
			w.wantOutcome(sync, "partial")
			w.wantGoogleError(sync, api.GoogleError{Status: 403, Reason: "quotaExceeded", Cause: "quota"})
			w.Customer.SetFault(nil)
			if sync := w.Sync(); sync.Error != nil {
				t.Errorf("after a complete run, the error is %+v", sync.Error)
			}
		})
	}
}

func TestError_aWaitingCallerOutlastsTwoFailures(t *testing.T) {
	w := newWorkspace(t)
	w.Connect()
	for failures, wantOK := range map[int32]bool{2: true, 3: false} {
		var requests atomic.Int32
		w.Customer.SetFault(func(*googletest.Request) googletest.Fault {
			if requests.Add(1) <= failures {
				return googletest.Down
			}
			return googletest.Fault{}
		})
		if _, err := regiontest.RunAs(w.Tenant, api.Owner, do.ListGoogleGroups, api.None{}, ""); (err == nil) != wantOK || requests.Load() != 3 {
			t.Errorf("with %d failures, the error is %v after %d requests", failures, err, requests.Load())
		}
	}
}

func TestDeletedUsers_proveADeletionIfTheLookupIsRefused(t *testing.T) {
	for name, test := range map[string]struct {
		lookup, list googletest.Fault
		lists        int32
		ann, bob     string
	}{
		"the usual 412":      {lists: 0, ann: "inactive", bob: "inactive"},
		"400":                {lookup: googletest.Invalid, lists: 1, ann: "inactive", bob: "inactive"},
		"403":                {lookup: googletest.Forbidden, lists: 1, ann: "inactive", bob: "inactive"},
		"an outage":          {lookup: googletest.Down, lists: 0, ann: "active", bob: "active"},
		"the list fails too": {lookup: googletest.Invalid, list: googletest.Invalid, lists: 1, ann: "active", bob: "active"},
		"the list lacks one": {
			lookup: googletest.Invalid, list: googletest.Fault{Omit: func(user string) bool { return user == id("bob") }},
			lists: 1, ann: "inactive", bob: "active",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, append(numbered(30), "ann", "bob")...)
			w.Start(true)
			w.change(remove, "ann", "bob")
			var lists atomic.Int32
			w.Customer.SetFault(func(r *googletest.Request) googletest.Fault {
				switch {
				case r.ShowDeleted:
					lists.Add(1)
					return test.list
				case r.Method == "users.get":
					return test.lookup
				}
				return googletest.Fault{}
			})
			sync := w.Sync()
			w.wantState(test.ann, "ann")
			w.wantState(test.bob, "bob")
			if lists.Load() != test.lists || (sync.Failure == "partial") != (test.bob == "active") {
				t.Errorf("%d lists of deleted users, and the failure %s", lists.Load(), sync.Failure)
			}
		})
	}
}
