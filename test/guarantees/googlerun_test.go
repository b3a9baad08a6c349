package guarantees

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"

	"domicile/fsm/directory"
	"domicile/internal/google/googletest"
)

const googleRunOperation = "Google run"

var googleActor = &actor{name: "Google sync", mayChangeOwners: true}

// googleFault says how Google misbehaves during a run. A response depends only on its request, so that the order of parallel
// requests does not affect the outcome.
type googleFault struct {
	pageSize int
	failing  []string // the methods that fail
	fromPage int      // the first page of a list that fails
	subject  string   // if set, requests about other users and groups succeed
	failure  googletest.Fault
	omitting []string // the methods whose lists are incomplete
	omitted  []string
}

func (f *googleFault) isHarmless() bool { return len(f.failing)+len(f.omitting) == 0 }

func (f *googleFault) String() string {
	text := fmt.Sprint("pages of ", f.pageSize)
	if len(f.failing) > 0 {
		text += fmt.Sprintf(", %v fails for %q from page %d with %d%s", f.failing, f.subject, f.fromPage, f.failure.Status, f.failure.Body)
	}
	if len(f.omitting) > 0 {
		text += fmt.Sprintf(", %v omits %v", f.omitting, f.omitted)
	}
	return text
}

func (f *googleFault) respond(r *googletest.Request) googletest.Fault {
	isSubject := f.subject == "" || r.User+r.Group == "" || r.User == f.subject || r.Group == f.subject
	if slices.Contains(f.failing, r.Method) && isSubject && (r.Page >= f.fromPage || !strings.HasSuffix(r.Method, ".list")) {
		return f.failure
	}
	fault := googletest.Fault{PageSize: f.pageSize}
	if slices.Contains(f.omitting, r.Method) {
		fault.Omit = func(id string) bool { return slices.Contains(f.omitted, id) }
	}
	return fault
}

// googleFailures lists errors that prove nothing about a resource. The 404 comes from a proxy, and the last response is cut off.
var googleFailures = []googletest.Fault{
	googletest.Down, googletest.Down, googletest.RateLimited, googletest.TooMany, googletest.Forbidden,
	{Status: http.StatusNotFound, Body: "<h1>Not Found</h1>"}, {Body: `{"users":[{"id":`},
}

func (sc *stepContext) pickHarmlessFault() *googleFault {
	return &googleFault{pageSize: pick(sc, 3, 100, 100)}
}

func (sc *stepContext) pickGoogleFault() *googleFault {
	f := &googleFault{pageSize: pick(sc, 2, 3, 100), failure: pick(sc, googleFailures...)}
	ids := slices.Concat(slices.Sorted(maps.Keys(sc.publishAccounts().accounts)), sc.googleGroupIDs())
	switch roll := sc.rng.IntN(100); {
	case roll < 25:
		f.failing, f.pageSize, f.fromPage = []string{"users.list"}, pick(sc, 2, 3), pick(sc, 0, 1, 2, 2)
	case roll < 40:
		f.failing, f.fromPage = []string{pick(sc, "groups.list", "members.list", "members.list")}, sc.rng.IntN(2)
		f.subject = pick(sc, "", pick(sc, sc.googleGroupIDs()...))
	case roll < 50: // Google's count of members does not reveal this fault, because it leaves out nested groups.
		f.omitting, f.omitted = []string{"members.list"}, sc.googleGroupIDs()
	default:
		f.omitting = pick(sc, []string{"users.list"}, []string{"users.list"}, []string{"members.list"}, []string{"members.list"},
			[]string{"groups.list"}, []string{"users.list", "groups.list", "members.list"})
		share := pick(sc, 30, 60, 100)
		ids = append(ids, sc.googleAdminID(), sc.googleGuestID())
		f.omitted = slices.DeleteFunc(ids, func(string) bool { return !sc.randomBool(share) })
		if sc.randomBool(50) {
			f.failing, f.subject = []string{"users.get", "groups.get", "members.hasMember"}, pick(sc, "", "", pick(sc, f.omitted...))
		}
	}
	return f
}

// An interruption stops a run halfway, as a change of the leader or a slow response does.
type interruption struct {
	atWrite bool // before a write to the ledger, and otherwise after Google has sent a page of users or groups
	skip    int  // the number of such points that the run passes first
	isCrash bool // the run never continues
	// meanwhile runs while the run is stopped.
	meanwhile func()
}

// googleRun is what the model knows about a run.
type googleRun struct {
	fault    *googleFault
	settings object          // the sync when the run started
	read     googleDirectory // the truth when the run started
	hasRead  atomic.Bool     // Google got a request for its users

	interruption  *interruption // nil once it has happened
	stop          func()
	stoppedAtRead bool
	isPartOfRun   bool // the transition shows only what happened before or after an interruption
	isOutdated    bool // another run or an owner has overtaken the run, which may change nothing more
}

type googleRunKey struct{}

// reachCheckpoint interrupts the run that a context belongs to, if that is due. A run reaches its checkpoints on the test's own
// goroutine and with no request in progress, so the outcome does not depend on timing.
func reachCheckpoint(ctx context.Context, isWrite bool) {
	run, _ := ctx.Value(googleRunKey{}).(*googleRun)
	if run == nil || run.interruption == nil || run.interruption.atWrite != isWrite {
		return
	}
	if run.interruption.skip--; run.interruption.skip < 0 {
		run.interruption, run.stoppedAtRead = nil, !isWrite
		run.stop()
	}
}

// newGoogleClient returns a client that records client secrets, and can delay a page that Google has already sent.
func (w *world) newGoogleClient(next http.RoundTripper) *http.Client {
	return &http.Client{Transport: roundTripper(func(request *http.Request) (*http.Response, error) {
		if request.GetBody != nil {
			w.recordClientSecret(must(url.ParseQuery(string(must(io.ReadAll(must(request.GetBody())))))).Get("client_secret"))
		}
		received, err := next.RoundTrip(request)
		if err == nil && request.URL.Query().Has("customer") {
			received.Body = io.NopCloser(bytes.NewReader(readResponse(received, nil).body))
			reachCheckpoint(request.Context(), false)
		}
		return received, err
	})}
}

// runGoogleSync runs the organization's sync as the leader would, and checks the guarantees. The interruption may be nil.
func (sc *stepContext) runGoogleSync(fault *googleFault, stop *interruption) *googleRun {
	s := sc.newSubstep().withActor(googleActor)
	run := &googleRun{fault: fault, settings: sc.now.sync, read: sc.publishAccounts(), interruption: stop}
	ctx, cancel := context.WithCancel(context.WithValue(sc.t.Context(), googleRunKey{}, run))
	defer cancel()
	var failure any // A failed check panics, and the run would recover from that.
	run.stop = func() {
		defer func() {
			if failure = recover(); failure != nil {
				cancel()
			}
		}()
		s.interrupt(run, stop)
		if stop.isCrash {
			cancel()
		}
	}
	s.next.run = run
	s.sendAndCheck(googleRunOperation, fmt.Sprint("run with ", fault), nil, func() response {
		region := sc.region
		run.setFault(sc.workspace.standIn)
		defer sc.workspace.standIn.SetFault(nil)
		err := region.services.GoogleSync.Sync(ctx, directory.OrganizationID(sc.id))
		if failure != nil {
			panic(failure)
		}
		region.services.Recorder.Flush(sc.t.Context())
		if err != nil && !run.isPartOfRun {
			return response{http.StatusInternalServerError, []byte(err.Error())}
		}
		return response{status: http.StatusOK}
	})
	if report := sc.now.sync; run.hasRead.Load() && report != nil {
		sc.trace = append(sc.trace, sc.replaceIDsWithNames(fmt.Sprintf("  failure %s, applied %s, waiting %s, findings %s",
			report["failure"], mustEncodeJSON(report["applied"]), mustEncodeJSON(report["waiting"]), mustEncodeJSON(report["findings"]))))
	}
	return run
}

func (run *googleRun) setFault(standIn *googletest.Customer) {
	standIn.SetFault(func(r *googletest.Request) googletest.Fault {
		if r.Method == "users.list" {
			run.hasRead.Store(true)
		}
		return run.fault.respond(r)
	})
}

// interrupt checks what a run has done so far, and lets other steps overtake it.
func (sc *stepContext) interrupt(run *googleRun, stop *interruption) {
	run.isPartOfRun = true
	sc.trace = append(sc.trace, fmt.Sprintf("the run stops; at a write: %t, for good: %t", stop.atWrite, stop.isCrash))
	sc.checkGuarantees(&action{operation: googleRunOperation, target: sc.organization, actor: googleActor, run: run})
	ws := sc.workspace
	ws.standIn.SetFault(nil)
	overtakings := ws.overtakings
	ws.stoppedRun = run
	stop.meanwhile()
	ws.stoppedRun = nil
	if run.isOutdated = ws.overtakings != overtakings; run.isOutdated && !stop.isCrash {
		sc.succeeded["outdated Google run"]++
	}
	sc.publishAccounts()
	run.setFault(ws.standIn)
	sc.trace = append(sc.trace, "the run goes on")
}

// arrived reports whether an account was on a page of users that the run received.
func (run *googleRun) arrived(o *organization, id string) bool {
	f, listed := run.fault, []string{o.googleAdminID(), o.googleGuestID()}
	for other, account := range run.read.accounts {
		if account.status != accountDeleted {
			listed = append(listed, other)
		}
	}
	slices.Sort(listed)
	i := slices.Index(listed, id)
	return run.hasRead.Load() && i >= 0 && !(slices.Contains(f.omitting, "users.list") && slices.Contains(f.omitted, id)) &&
		!(slices.Contains(f.failing, "users.list") && i/f.pageSize >= f.fromPage)
}

// isFaultFree reports whether a run read the true directory and ran to its end, after the first plan was approved.
func (run *googleRun) isFaultFree() bool {
	return run.hasRead.Load() && run.fault.isHarmless() && !run.isPartOfRun && run.settings.getBool("started")
}

// isKnownAsSelected reports whether a run can learn that the selection includes an account. A pattern finds a group that has not
// been provisioned only if Google lists it.
func (t *transition) isKnownAsSelected(d googleDirectory, account string) bool {
	d = t.withoutHiddenGroups(d, account)
	return t.run.settings.getBool("everybody") || slices.ContainsFunc(t.googleGroupIDs(), func(id string) bool {
		isListed := !slices.Contains(t.run.fault.omitting, "groups.list") || !slices.Contains(t.run.fault.omitted, id)
		isNamed := slices.Contains(t.run.settings.getStrings("groups"), id) || len(t.before.filterResources("group", fieldIs("external_id", id))) > 0
		return (isListed || isNamed) && d.isGroupSelected(t.run.settings, id) && d.hasMember(id, account)
	})
}

// withoutHiddenGroups returns what a run can learn about an account's groups. Google does not answer by ID for a nested member in
// another domain, so nothing reveals that the lists lack both the account and its nested group.
func (t *transition) withoutHiddenGroups(d googleDirectory, account string) googleDirectory {
	f := t.run.fault
	if !slices.Contains(f.omitting, "members.list") || !slices.Contains(f.omitted, account) ||
		strings.HasSuffix(d.accounts[account].email, "@"+t.domains()[0]) {
		return d
	}
	d = d.clone()
	for id, g := range d.groups {
		g.members = slices.DeleteFunc(slices.Clone(g.members), func(member string) bool {
			return member != account && slices.Contains(f.omitted, member)
		})
		d.groups[id] = g
	}
	return d
}
