package guarantees

import (
	"slices"

	"domicile/fsm/command"
)

// checkLookupDuring checks what a sign-in's lookup at Google writes, before that sign-in goes on. The lookup must meet the guarantees
// of a run, and the rest must meet those of any other sign-in.
func (sc *stepContext) checkLookupDuring(p *person, signIn func()) {
	var hasBegun bool
	var failure any // A failed check panics, and the HTTP handler would recover from that.
	proposer := sc.region.proposer
	proposer.watch = func(c command.Command) {
		switch kind := c.Payload.Kind(); {
		case kind == command.KindBeginGoogleRun:
			hasBegun = true
		case hasBegun && (kind == command.KindOpenSession || kind == command.KindHoldSignIn):
			defer func() { failure = recover() }()
			hasBegun = false
			sc.checkLookup(p)
		}
	}
	signIn()
	if proposer.watch = nil; failure != nil {
		panic(failure)
	}
	if hasBegun {
		sc.checkLookup(p)
	}
}

func (sc *stepContext) checkLookup(p *person) {
	before := sc.now
	run := &googleRun{fault: &googleFault{}, settings: before.sync, read: sc.workspace.truth.clone(), isPartOfRun: true}
	a := &action{operation: googleRunOperation, target: sc.organization, actor: googleActor, run: run}
	sc.trace = append(sc.trace, "  the sign-in's lookup at Google has written")
	sc.checkGuarantees(a)
	sc.workspace.overtakings++
	isAnothers := func(b binding) bool { return b.account != p.accountID() && !slices.Contains(before.storedBindings, b) }
	if len(a.removedByRun) > 0 || slices.ContainsFunc(sc.now.storedBindings, isAnothers) {
		sc.fail(googleSync, "a lookup removed or bound another user", "%v %v", a.removedByRun, sc.now.storedBindings)
	}
}

// hireAndSignIn lets a new hire sign in before a run has seen their account. Sometimes a run is in progress.
func (sc *stepContext) hireAndSignIn() {
	p := sc.hireAtGoogle(pick(sc, sc.domains()...))
	if sc.randomBool(70) {
		sc.signIn(p)
		return
	}
	sc.runGoogleSync(sc.pickHarmlessFault(), &interruption{atWrite: sc.randomBool(50), meanwhile: func() { sc.newSubstep().signIn(p) }})
}
