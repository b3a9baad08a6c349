package guarantees

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"domicile/internal/api"
	"domicile/test/tier"
)

var (
	onlySeed        = flag.Uint64("seed", 0, "run only this seed")
	firstSeed       = flag.Uint64("first", 1, "the first seed")
	shortenFailures = flag.Bool("shorten", true, "shorten failing sequences")
	stepsPerRun     = flag.Int("steps", 80, "the number of steps for each seed")
	duration        = flag.Duration("duration", 0, "keep running more seeds for this long")
)

// coveringSeeds is about the number of seeds after which every operation has succeeded.
const coveringSeeds = 70

// step is one randomly generated step of a test run.
type step struct {
	kind *stepKind
	seed uint64
}

// A stepKind generates one kind of request. Its weight is its relative frequency.
type stepKind struct {
	weight int
	run    func(*stepContext)
}

var stepKinds = slices.Concat(providerSteps, profileSteps, peopleSteps, settingSteps, credentialSteps, previewSteps, restoreSteps,
	transferSteps, tokenSteps, sessionSteps, groupSteps, teamSteps, samlSteps, identitySteps, requestSteps, legacySteps, holdSteps,
	assertionSteps, replacementSteps, agentSteps, policySteps, breakGlassSteps, domainSteps, localCredentialSteps, vouchingSteps,
	staffSteps)

// identityKinds lists the kinds of steps that decide who a sign-in ends as.
var identityKinds = slices.Concat(identitySteps, identitySteps, requestSteps, samlSteps, groupSteps, holdSteps)

// generateSteps returns the sequence of steps for a seed. Each seed favors a few kinds of steps, because many bugs
// appear only when those operations run in close succession. Every third seed also favors identityKinds.
// Only the seeds that use Google have googleSteps.
func generateSteps(seed uint64) []step {
	rng := rand.New(rand.NewPCG(seed, 0))
	kinds := stepKinds
	if seed%3 == 0 {
		kinds = slices.Concat(kinds, identityKinds, identityKinds, identityKinds)
	}
	if usesGoogle(seed) {
		kinds = slices.Concat(kinds, googleSteps)
	}
	var pool []*stepKind
	for i := range kinds {
		factor := 1
		if rng.IntN(4) == 0 {
			factor = 6
		}
		pool = append(pool, slices.Repeat([]*stepKind{&kinds[i]}, factor*kinds[i].weight)...)
	}
	steps := make([]step, *stepsPerRun)
	for i := range steps {
		steps[i] = step{pool[rng.IntN(len(pool))], rng.Uint64()}
	}
	return steps
}

// A violation is a broken guarantee. Checks panic with a violation to end the run from any call depth.
type violation struct {
	guarantee string
	operation string
	rule      string // identifies the cause, so that repeated violations can be recognized
	detail    string
}

func (v *violation) summary() string { return v.guarantee + ", " + v.operation + ": " + v.rule }

// runResult is the outcome of a run.
type runResult struct {
	violation *violation // nil if all guarantees held
	steps     int        // number of steps started
	trace     []string
	succeeded map[string]int // number of successful requests for each operation
	excuses   map[cause]int
}

func runSequence(t *testing.T, seed uint64, steps []step) (r runResult) {
	w := newWorld(t, usesGoogle(seed))
	defer w.close()
	defer func() {
		r.trace, r.succeeded, r.excuses = w.trace, w.succeeded, w.excuses
		switch p := recover().(type) {
		case nil:
		case *violation:
			r.violation = p
		default:
			panic(fmt.Sprintf("seed %d: %v", seed, p))
		}
	}()
	w.populate(seed)
	for _, s := range steps {
		r.steps++
		s.kind.run(w.newStepContext(s.seed))
	}
	for _, o := range w.organizations {
		w.checkUnchanged(o)
	}
	w.compareMirrors()
	return r
}

// runScript checks the guarantees during a fixed history, which starts with the organizations of a seed.
func runScript(t *testing.T, seed uint64, history func(*stepContext)) {
	t.Helper()
	if r := runSequence(t, seed, []step{{&stepKind{run: history}, 1}}); r.violation != nil || t.Failed() {
		t.Errorf("%+v\n  %s", r.violation, strings.Join(r.trace, "\n  "))
	}
}

// mustRun runs an operation of a script as the operator, and requires it to succeed.
func (sc *stepContext) mustRun(row api.Spec, body any, ids ...string) {
	sc.requireSuccess(sc.withActor(operator).runOperation(row, body, ids...))
}

// minimizeSteps shortens a failing sequence by removing steps for as long as the same violation still occurs.
func minimizeSteps(t *testing.T, seed uint64, steps []step, failed runResult) runResult {
	steps = steps[:failed.steps]
	for size := len(steps) / 2; size > 0; size /= 2 {
		for i := 0; i+size <= len(steps); {
			fewer := slices.Delete(slices.Clone(steps), i, i+size)
			if r := runSequence(t, seed, fewer); r.violation != nil &&
				r.violation.summary() == failed.violation.summary() {
				steps, failed = fewer[:r.steps], r
			} else {
				i += size
			}
		}
	}
	return failed
}

// resultTotals adds up the results of concurrent runs.
type resultTotals struct {
	mu        sync.Mutex
	runs      int
	requests  int
	succeeded map[string]int
	excuses   map[cause]int
	reported  map[string]bool // signatures of the violations that have already been reported
}

// add records a result and reports whether it contains a new violation.
func (totals *resultTotals) add(r runResult) bool {
	totals.mu.Lock()
	defer totals.mu.Unlock()
	totals.runs++
	totals.requests += len(r.trace)
	for operation, n := range r.succeeded {
		totals.succeeded[operation] += n
	}
	for e, n := range r.excuses {
		totals.excuses[e] += n
	}
	if *duration > 0 && totals.runs%200 == 0 {
		fmt.Printf("%d seeds, %d requests, %d different violations\n", totals.runs, totals.requests, len(totals.reported))
	}
	if r.violation == nil || totals.reported[r.violation.summary()] {
		return false
	}
	totals.reported[r.violation.summary()] = true
	return true
}

func TestGuarantees(t *testing.T) {
	t.Parallel()
	first, count := *firstSeed, tier.Count[uint64](6, coveringSeeds)
	if *onlySeed != 0 {
		first, count = *onlySeed, 1
	}
	mustCover := count == coveringSeeds
	total := &resultTotals{succeeded: map[string]int{}, excuses: map[cause]int{}, reported: map[string]bool{}}
	end := time.Now().Add(*duration)
	more := func(n uint64) bool { // Run a few extra seeds if a rare operation has not succeeded yet.
		return n <= count || time.Now().Before(end) || mustCover && n <= 4*count && len(total.uncoveredOperations()) > 0
	}
	var started atomic.Uint64
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for n := started.Add(1); more(n); n = started.Add(1) {
				seed := first + n - 1
				steps := generateSteps(seed)
				if r := runSequence(t, seed, steps); total.add(r) {
					if *shortenFailures {
						r = minimizeSteps(t, seed, steps, r)
					}
					t.Errorf("seed %d breaks the guarantee %s\n%s\n  %s", seed, r.violation.summary(),
						r.violation.detail, strings.Join(r.trace, "\n  "))
				} else if r.violation != nil {
					t.Errorf("seed %d also breaks the guarantee %s", seed, r.violation.summary())
				}
			}
		})
	}
	workers.Wait()
	t.Logf("%d seeds from %d, %d checked requests", total.runs, first, total.requests)
	t.Logf("%d times, unread events expired and the mirror got 410", total.succeeded["410 after idle expiry"])
	t.Logf("%d sign-ins ended as the person's own user, and %d as a new user; %d were held. What no rule can know:\n%s",
		total.succeeded["sign-in as the person's own user"], total.succeeded["sign-in as a new user"],
		total.succeeded["held sign-in"], formatExcuses(total.excuses))
	if mustCover {
		for _, operation := range total.uncoveredOperations() {
			t.Errorf("%s never succeeded: add a step for it, or list it in notGenerated", operation)
		}
	}
	for operation := range total.succeeded {
		if isExcludedOperation(operation) {
			t.Errorf("%s is generated: remove it from notGenerated", operation)
		}
	}
}

// uncoveredOperations returns the write operations that have not succeeded yet and are not listed in notGenerated.
func (totals *resultTotals) uncoveredOperations() (operations []string) {
	totals.mu.Lock()
	defer totals.mu.Unlock()
	for _, row := range api.Specs() {
		if row.Method != http.MethodGet && totals.succeeded[row.ID] == 0 && !isExcludedOperation(row.ID) {
			operations = append(operations, row.ID)
		}
	}
	for _, operation := range slices.Concat(otherOperations, slices.Sorted(maps.Values(holdings))) {
		if totals.succeeded[operation] == 0 {
			operations = append(operations, operation)
		}
	}
	return operations
}

// otherOperations lists additional operations, such as SCIM requests and sign-ins, that must also succeed at least
// once. If one of them never succeeded, its checks would pass without testing anything.
var otherOperations = []string{
	"sign-in", "move", "test copy", "erasure in a copy", "SCIM POST Users", "SCIM PUT Users", "SCIM PATCH Users",
	"SCIM DELETE Users",
	"SCIM POST Groups", "SCIM PATCH Groups", "SCIM DELETE Groups",
	"disclosure to an application", "disclosure to a key", "disclosure to a webhook", "disclosure to the feed",
	"active user token", "active machine token", "token revocation",
	"sign-in of the same user", "sign-in of another user", "sign-out", "session that a stricter policy ends",
	"new SAML connection", "switch to SAML", "switch to OpenID Connect", "SAML sign-in",
	"sign-in with changed groups", "sign-in with unchanged groups", "sign-in with missing groups",
	"sign-in that keeps groups", "sign-in with groups that SCIM manages", "role from a sign-in", "expiry of memberships",
	"sign-in that gives a SCIM user groups", "preview of the groups of SCIM users",
	"sign-in as the person's own user", "sign-in as a new user", "rehire",
	"held sign-in", "answer: same person", "answer: different person", "answer: refuse", "bulk answer", "sign-in after an answer",
	"confirmation of a user", "split of a reused record", "link ahead of time", "move of an account", "takeover by SCIM",
	"takeover of an invited user", "return by SCIM", "inherited block", "twin of a leaver", "answer about a twin", "SCIM request for a restricted user",
	"sign-in at a replaced provider", "rejection of an outdated request", "restore of a deleted connection", "tested switch",
	"override after a change of the connection", "refresh", "refresh after the session", "change after a preparation",
	"restore of an override", "override without a membership", "removal of a restored member",
	vouchedLeaver,
	"user in another domain", "subdomain that ends with its parent",
	"kept team", "imported membership", "import of a group after a sign-in",
	agentConsent, agentAssertion, "agent after sign-out", "agent after " + do.RecoverOrganization.Spec.ID,
	"agent that ends with its revocation", "agent that ends with its connection",
	"agent that ends with its organization's deletion or move",
	"forwarded SAML sign-in", "forwarded sign-in at an own redirect URI", "forwarded sign-in at a shared redirect URI",
	"sign-in with a legacy key", "legacy values that two organizations share", "rejection of conflicting legacy values",
	"refusal of another organization's response", "move with legacy values", "test copy with legacy values",
	"restore of legacy values", "restore without a copy",
	googleConsentOperation, "Google run that equals the selection", "second Google run", "outdated Google run",
	"Google run that reports unavailable", "Google run that reports empty", "Google run that reports partial",
	"Google run that holds removals", "suspension despite a failed page", "takeover by a Google run", "deletion by a Google run",
	"reactivation by a Google run", "membership ended by a Google run", "user whom a Google run keeps out",
	"test copy with a Google sync", "plain match", "question of a Google run", "bulk answer: google_account",
	"suspended account with an unbound user", "group that a pattern selects",
}

func isExcludedOperation(operation string) bool {
	for _, group := range notGenerated {
		if slices.ContainsFunc(group.operations, func(row api.Spec) bool { return row.ID == operation }) {
			return true
		}
	}
	return false
}

// notGenerated lists the write operations that no step runs.
var notGenerated = []struct {
	reason     string
	operations []api.Spec
}{
	{"It needs a raft cluster, and changes no organization. See ./cluster and make chaos.", []api.Spec{
		do.RemoveMember.Spec, do.AllowMember.Spec, do.KeepMember.Spec, do.TransferLeader.Spec, do.Reseal.Spec,
	}},
	{"It needs the clocks of a raft cluster. See ./fsm and ./test/e2e.", []api.Spec{do.RepairTime.Spec}},
	{
		"It follows the restore of a whole region, which needs a raft cluster. See ./cluster and ./test/e2e.",
		[]api.Spec{do.EndQuiet.Spec},
	},
	{"It needs a code or link from an email or a text message, or a passkey. See ./oidc/local and ./admin/phone.", []api.Spec{
		do.MailSetup.Spec, do.DeleteCredentials.Spec, do.SendPhoneCode.Spec, do.ConfirmOwnPhone.Spec,
	}},
	{"The region's webhooks run the same methods as an organization's, which are generated.", []api.Spec{
		do.Region.CreateWebhook.Spec, do.Region.UpdateWebhook.Spec, do.Region.DeleteWebhook.Spec,
		do.Region.RotateWebhookSecret.Spec,
		do.Region.FinishWebhookRotation.Spec, do.Region.ReplayWebhook.Spec, do.Region.TestWebhook.Spec,
	}},
	{
		"It needs a provider that has changed its signing algorithm, and grants nothing. See ./oidc.",
		[]api.Spec{do.PinAlgorithm.Spec},
	},
}
