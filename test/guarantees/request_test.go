package guarantees

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"domicile/internal/api"
)

// operationPath returns the path of an operation, with the given IDs substituted for its parameters in order.
func operationPath(row api.Spec, ids ...string) string {
	segments := strings.Split(row.Path, "/")
	for i, segment := range segments {
		if strings.HasPrefix(segment, ":") {
			segments[i], ids = ids[0], ids[1:]
		}
	}
	return strings.Join(segments, "/")
}

func (o *organization) scimPath(rest string) string { return "/scim/v2/" + o.id + rest }

// send sends a request without checking the guarantees.
func (w *world) send(r *region, by *actor, method, path string, body any) response {
	var content io.Reader = http.NoBody
	if body != nil {
		content = strings.NewReader(mustEncodeJSON(body))
	}
	request := must(http.NewRequestWithContext(w.t.Context(), method, r.URL+path, content))
	request.Header.Set("Content-Type", "application/json")
	if by.browser != nil {
		request.Header.Set("Sec-Fetch-Site", "same-origin")
		return readResponse(by.browser.Do(request))
	}
	request.Header.Set("Authorization", "Bearer "+by.token)
	return readResponse(r.serve(request), nil)
}

func readResponse(received *http.Response, err error) response {
	must(0, err)
	defer received.Body.Close()
	return response{received.StatusCode, must(io.ReadAll(received.Body))}
}

// runAsOperator runs an operation as the operator without checking the guarantees. The operation must succeed.
func (w *world) runAsOperator(r *region, row api.Spec, body any, ids ...string) response {
	if row.Method != http.MethodGet {
		w.succeeded[row.ID]++
	}
	return w.requireSuccess(w.send(r, operator, row.Method, operationPath(row, ids...), body))
}

func (w *world) requireSuccess(r response) response {
	if !r.isSuccess() {
		w.fail(availability, "a valid request failed", "%d %s", r.status, r.body)
	}
	return r
}

// An action is a request, together with the changes that the caller intends it to make.
type action struct {
	operation string
	request   string // the method, path and body
	target    *organization
	actor     *actor
	response  response
	// chosen lists the changes that the caller explicitly requested: the IDs of users who may gain access,
	// and restrictions that may be lifted.
	chosen []string
	// removed is the ID of a user whom the identity provider deactivated or deleted.
	removed string
	// hasInvalidChange is set if the request has a fault that must not stop the removal.
	hasInvalidChange bool
	global           bool    // the action may change any organization
	about            *person // the person for whom any new user is created
	unlinked         account // whose links are deleted; one of the fields is empty for all connections or for all active users
	signIn           *signInAttempt
	// successor is the person whose values SCIM writes to the chosen user, who was somebody else's.
	successor *person
	ifFailed  *failure // what a SCIM request or an identity assertion leaves in a log if it fails
	ownersWord
	sentAgain []*marker // the markers of an erased person whom the identity provider still admits

	agentConnection string                  // through which an agent is connected
	endsAgents      func(agent object) bool // selects the agents that the caller revokes
	importedGroup   importedGroup

	backup *observation // the organization as it is in the backup that is restored

	run          *googleRun
	removedByRun []string // IDs of the users whom the run deactivated or deleted
	readmitted   string   // Google's ID of the account that the caller readmits
}

// ownersWord is what an action says about who somebody is.
type ownersWord struct {
	linked           map[string]*knownAccount // by user ID, or "" for a new user
	newcomer         *person                  // the person for whom the answer creates a user
	confirms         []string                 // IDs of unconfirmed users
	blocks, unblocks string                   // user IDs
	refuses          *assertion
	declines         *heldSignIn // an account that is none of its candidates'
	identifies       string      // the ID of a new user who is a blocked person
	separates        string      // Google's ID of an account that is none of its candidates'
	allows           string      // the ID of a refused account
	answersTwins     []twinPair
	separatesTwins   bool // the answer about these twins is "different person"
}

// A stepContext holds the state of a step while it runs.
type stepContext struct {
	*world
	*organization
	rng   *rand.Rand
	actor *actor // nil until the first request
	next  action // intended effect of the next request
}

func (w *world) newStepContext(seed uint64) *stepContext {
	sc := &stepContext{world: w, organization: w.organizations[0], rng: rand.New(rand.NewPCG(seed, 1))}
	if sc.randomBool(15) {
		sc.organization = w.organizations[1]
	}
	// The ledger compares times, for example of a user's deletion and another's creation, so each step needs its own.
	w.advanceClock(time.Millisecond)
	sc.checkUnchanged(sc.organization)
	if sc.deleted {
		sc.restoreDeletedOrganization()
	}
	return sc
}

func (sc *stepContext) randomBool(percent int) bool { return sc.rng.IntN(100) < percent }

func pick[T any](sc *stepContext, from ...T) T {
	if len(from) == 0 {
		return *new(T)
	}
	return from[sc.rng.IntN(len(from))]
}

// pickResource returns a random resource of the given kind that meets all conditions, or nil if there is none.
// Occasionally, the resource belongs to another organization.
func (sc *stepContext) pickResource(kind string, conditions ...func(object) bool) object {
	from := sc.organization
	if sc.randomBool(3) {
		from = pick(sc, sc.organizations...)
	}
	return pick(sc, from.now.filterResources(kind, conditions...)...)
}

// withRandomExpiry sometimes lets what a request body creates expire after 36 hours.
func (sc *stepContext) withRandomExpiry(body object) object {
	if sc.randomBool(25) {
		body["expires_at"] = sc.clock.Now().Add(36 * time.Hour)
	}
	return body
}

func (sc *stepContext) withActor(by *actor) *stepContext {
	sc.actor = by
	return sc
}

func (sc *stepContext) withExplicitChoices(chosen ...string) *stepContext {
	sc.next.chosen = chosen
	return sc
}

// runOperation runs an operation and checks the guarantees. It fills in the organization ID if the path needs one, and uses the
// given IDs for the remaining path parameters. If any ID is empty, because the step found no suitable resource, it
// sends no request.
func (sc *stepContext) runOperation(row api.Spec, body any, ids ...string) response {
	return sc.runOperationWithQuery(row, "", body, ids...)
}

// ensureActor chooses an actor for an operation, unless the step has one.
func (sc *stepContext) ensureActor(row api.Spec) {
	if sc.actor == nil {
		intent := sc.next
		sc.next = action{}
		sc.actor, sc.next = sc.chooseActor(row), intent
	}
}

func (sc *stepContext) runOperationWithQuery(row api.Spec, query string, body any, ids ...string) response {
	if slices.Contains(ids, "") {
		sc.next = action{}
		return response{}
	}
	if strings.HasPrefix(row.Path, api.OrganizationsPath+"/:id") {
		ids = append([]string{sc.id}, ids...)
	}
	sc.ensureActor(row)
	path := operationPath(row, ids...) + query
	return sc.sendAndCheck(row.ID, row.Method+" "+path, body, func() response {
		return sc.send(sc.region, sc.actor, row.Method, path, body)
	})
}

// sendAndCheck calls the send function, records the action in the trace, and checks the guarantees.
func (sc *stepContext) sendAndCheck(operation, description string, body any, send func() response) response {
	for _, o := range sc.organizations {
		if o == sc.organization || sc.next.global {
			sc.checkUnchanged(o)
		}
	}
	sc.advanceClock(11 * time.Second) // Let earlier commands expire, so that the ledger drops their cached results.
	a := sc.next
	sc.next = action{}
	sc.operation = operation
	a.operation = operation
	a.target = sc.organization
	a.actor = sc.actor
	if body != nil {
		description += " " + mustEncodeJSON(body)
	}
	a.request = description
	line := len(sc.trace)
	sc.trace = append(sc.trace, fmt.Sprintf("%s, %s: %.400s", sc.slug, a.actor.name, sc.replaceIDsWithNames(description)))
	a.response = send()
	sc.operation = operation // The request may have been overtaken by others.
	sc.trace[line] += fmt.Sprint(" → ", a.response.status)
	if a.response.isSuccess() {
		sc.succeeded[operation]++
	} else {
		a.chosen, a.unlinked, a.successor, a.ownersWord = nil, account{}, nil, ownersWord{}
		if !a.hasInvalidChange || a.response.status != http.StatusBadRequest {
			a.removed = ""
		}
		sc.trace[line] += fmt.Sprintf(" %.100s", a.response.decodeJSON().getString("detail"))
	}
	sc.checkGuarantees(&a)
	return a.response
}

var uuid = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// replaceIDsWithNames replaces the IDs in the text with names. Unlike IDs, names are the same in every run with the same seed.
func (w *world) replaceIDsWithNames(text string) string {
	return uuid.ReplaceAllStringFunc(text, func(id string) string {
		for _, o := range w.organizations {
			if name, ok := o.names[id]; ok {
				return "<" + name + ">"
			}
		}
		return id
	})
}

func (w *world) fail(guarantee, rule, format string, args ...any) {
	panic(&violation{guarantee, w.operation, rule, w.replaceIDsWithNames(fmt.Sprintf(format, args...))})
}
