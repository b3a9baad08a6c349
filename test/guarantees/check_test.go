package guarantees

import (
	"bytes"
	"slices"
	"time"

	"domicile/fsm/state/statetest"
)

// Names of the guarantees, as used in the tables of invariants.
const (
	rightPerson      = "right person"
	noLockOut        = "no lock-out"
	retiredProviders = "retired providers"
	leavers          = "leavers"
	owners           = "owners"
	isolation        = "isolation"
	revocations      = "revocations"
	erasure          = "erasure"
	staffLimits      = "staff"
	withholding      = "withholding"
	previews         = "previews"
	feed             = "feed"
	signInGroups     = "groups"
	restoredAccess   = "restored access"
	googleSync       = "Google sync"
	availability     = "availability" // A valid request succeeds, and no request causes an internal error.
)

// model records the history of an organization.
type model struct {
	names          map[string]string   // resource names by ID, for traces
	leavers        map[string]*leaver  // by the ID of the removed user
	inactiveOwners map[string]bool     // IDs of owners who are deactivated or deleted
	revoked        map[string]bool     // IDs of revoked credentials and disabled connections
	secrets        map[string][]string // valid secrets of each webhook and connection, newest last
	retired        map[string]string   // maps each retired secret to the ID of its webhook or connection
	// markerHolders maps each marker string to the IDs of all users whose data has ever contained it.
	markerHolders    map[string]map[string]bool
	erased           map[string]bool       // IDs of erased users
	erasedMarkers    []string              // marker strings that identified the test data of erased people
	failures         []*failure            // refused sign-ins and failed requests that no erasure has found
	overrides        map[membership]string // team roles that must stay overridden
	endedOverrides   map[membership]bool   // overrides whose user has left the team
	agentConnections map[string]string     // the connection through which each agent was connected
	senders          map[string]actor      // who answers for each pending invitation, by the ID of the invited user
	returned         map[string]bool       // users whom the identity provider has reactivated, and who have not signed in since
	identityModel
	holdModel
	decisionModel
	twinModel
	connectionModel
	groupModel
}

func newModel() model {
	return model{
		names: map[string]string{}, leavers: map[string]*leaver{}, inactiveOwners: map[string]bool{},
		revoked: map[string]bool{}, agentConnections: map[string]string{}, senders: map[string]actor{}, returned: map[string]bool{},
		secrets: map[string][]string{},
		retired: map[string]string{}, markerHolders: map[string]map[string]bool{}, erased: map[string]bool{},
		overrides: map[membership]string{}, endedOverrides: map[membership]bool{}, identityModel: newIdentityModel(),
		holdModel:       newHoldModel(),
		decisionModel:   newDecisionModel(),
		twinModel:       newTwinModel(),
		connectionModel: connectionModel{backedUp: map[string]*observation{}},
		groupModel: groupModel{
			namedGroups: map[account][]string{}, confirmedAt: map[account]time.Time{}, claimArrived: map[string]string{},
			hasSignedIn: map[account]bool{},
		},
	}
}

// transition is the effect of an action on one organization.
type transition struct {
	*world
	*organization
	*action
	before, after *observation
	wasDeleted    bool // before shows the organization as it was when it was deleted
}

// origin returns the state that the action started from. An organization that has no copy starts from the backup.
func (t *transition) origin() *observation {
	if t.deletedWithoutCopy {
		return t.backup
	}
	return t.before
}

func (t *transition) wasExplicitlyRequested(name string) bool { return slices.Contains(t.chosen, name) }

// checkGuarantees observes the organizations that an action may change, checks the guarantees, and updates the model.
func (w *world) checkGuarantees(a *action) {
	if a.response.status >= 500 {
		w.fail(availability, "a request caused an internal error", "%s", a.response.body)
	}
	w.checkResponse(a)
	if a.target != nil && a.target.deleted {
		w.removeExpiredRecords() // The organization may have been restored with records that have since expired.
	}
	var changed []*region
	for _, r := range w.regions {
		if seq := r.ledger.FSM.View().Seq(); seq != r.checked {
			changed, r.checked = append(changed, r), seq
		}
	}
	for _, o := range w.organizations {
		t := &transition{w, o, a, o.now, o.now, o.deleted}
		switch isChanged := slices.Contains(changed, o.region); {
		case isChanged && o != a.target && !a.global:
			o.unverified = true
			continue
		case isChanged:
			t.after = w.observe(o)
		case o.deleted:
			t.after = nil
		}
		if o != a.target && !a.global {
			continue
		}
		t.checkAccessTokens()
		if o.deleted = t.after == nil; o.deleted {
			continue
		}
		o.now = t.after
		o.isLocked = (o.isLocked || o.deletedWithoutCopy) && t.after.organizationRecord().getBool("suspended")
		t.checkGoogleSync()
		t.checkSignIn()
		t.recordHold()
		t.checkTakeover()
		t.recordDeletionsBySCIM()
		t.recordTakenBack()
		t.checkOwnerChanges()
		t.checkTypedNames()
		t.updateIdentities()
		t.checkTwins()
		t.checkRestrictions()
		t.checkLeavers()
		t.checkSubdomains()
		t.checkLegacyValues()
		t.checkProviders()
		t.checkRevocations()
		t.recordReturns()
		t.checkKeysAndLinks()
		t.checkSetupLinkTokens()
		t.checkInvitations()
		t.checkErasure()
		t.recordErasureTimes()
		t.checkAgents()
		t.checkSignInPolicy()
		t.checkSignInGroups()
		t.checkOverrides()
		t.checkRestrictingOverrides()
		t.checkGroupTeams()
		t.checkRestoredAccess()
		o.deletedWithoutCopy = false
	}
	w.checkClientSecrets()
	w.checkLegacyConflicts()
	for _, r := range changed {
		w.checkLedgerAndLog(r)
	}
}

// checkResponse checks that the caller did not act in another organization or receive another organization's data.
func (w *world) checkResponse(a *action) {
	if own := a.actor.organization; own != nil && own != a.target && a.response.isSuccess() {
		w.fail(isolation, "a caller acted in another organization", "%s of %s", a.actor.name, own.slug)
	}
	for _, o := range w.organizations {
		if o != a.target && bytes.Contains(a.response.body, []byte(o.markerPrefix())) {
			w.fail(isolation, "a response names a person of another organization", "%s", a.response.body)
		}
	}
}

// checkUnchanged checks that the actions on other organizations have not changed this one. It runs only before the
// organization is used again, because observations take most of the test's time.
func (w *world) checkUnchanged(o *organization) {
	if !o.unverified {
		return
	}
	o.unverified, w.operation = false, "an earlier request"
	t := &transition{w, o, &action{}, o.now, w.observe(o), o.deleted}
	if t.deleted != (t.after == nil) {
		t.fail(isolation, "another organization was deleted or restored", "%s", t.slug)
	}
	if t.after != nil {
		if changed := slices.DeleteFunc(diffFacts(t.before.facts, t.after.facts), t.isPrunedByRetention); len(changed) > 0 {
			t.fail(isolation, "another organization changed", "%s: %v", t.slug, changed)
		}
		o.now = t.after
	}
	t.checkAccessTokens()
}

// isPrunedByRetention reports whether a change is the count of a log stream's entries that the region's shorter retention has removed.
func (t *transition) isPrunedByRetention(c factChange) bool {
	return c.kind == "webhook" && c.field == "pruned" && t.region.hadShortRetention
}

func emailIs(email string) func(object) bool {
	return func(user object) bool { return email != "" && primaryEmail(user) == email }
}

// ownerFields lists the fields of an owner that only certain callers may change.
var ownerFields = []string{"role", "active", "source", "user_name", "display_name", "emails", "blocked"}

// rolePreservingOperations lists the operations that do not change the role of an owner who is deactivated or deleted.
// The model needs this list because the API does not show the role of such an owner.
var rolePreservingOperations = []string{
	"sign-in", "SCIM PATCH Users", "SCIM DELETE Users", do.DeleteUser.Spec.ID, do.UpdateUser.Spec.ID, do.CreateOrganizationKey.Spec.ID,
	do.BlockUser.Spec.ID, do.UnblockUser.Spec.ID, do.MoveUsersToDomain.Spec.ID,
}

func (t *transition) checkOwnerChanges() {
	for _, c := range diffFacts(t.before.facts, t.after.facts) {
		id := c.id
		switch {
		case c.kind == "link" && c.after == "":
			id = t.before.findResource("link", c.id).getString("user")
		case c.kind == "link" && c.field == "user":
			id = t.after.findResource("link", c.id).getString("user")
		case c.kind != "user" && c.kind != "deleted user" || !slices.Contains(ownerFields, c.field):
			continue
		}
		wasOwner, isOwner := t.before.findResource("user", id)["role"] == "owner" ||
			t.inactiveOwners[id], t.after.findResource("user", id)["role"] == "owner"
		if wasOwner && !t.actor.mayChangeOwners && !t.isOwnChangeAtSignIn(c, id) {
			t.fail(owners, "an owner was changed without permission", "%s: %v", t.actor.name, c)
		}
		if isOwner && !wasOwner && !t.actor.mayChangeOwners {
			t.fail(owners, "a user became an owner without permission", "%s: %v", t.actor.name, c)
		}
	}
	if t.actor.mayChangeOwners && t.before != t.after && !slices.Contains(rolePreservingOperations, t.action.operation) {
		clear(t.inactiveOwners)
	}
	for _, user := range t.after.allUsers() {
		if user.getBool("active") && user["deleted"] == nil {
			delete(t.inactiveOwners, user.id())
		} else if t.before.findResource("user", user.id())["role"] == "owner" &&
			slices.Contains(rolePreservingOperations, t.action.operation) {
			t.inactiveOwners[user.id()] = true
		}
	}
	if t.action.operation == do.ConsentToMove.Spec.ID && t.response.isSuccess() && !t.actor.mayConsent {
		t.fail(owners, "consent to a move was given without an owner", "%s", t.actor.name)
	}
}

// checkLedgerAndLog checks a region's ledger and log. The ledger must not contain data about erased people or about another
// region's organizations. The log must not contain personal data.
func (w *world) checkLedgerAndLog(r *region) {
	state := statetest.Decoded(w.t, r.ledger.FSM.View())
	for _, o := range w.organizations {
		for _, marker := range o.erasedMarkers {
			if i := bytes.Index(state, []byte(marker)); i >= 0 {
				w.fail(erasure, "the ledger contains data of an erased person", "%s: %q", marker,
					state[max(0, i-120):min(len(state), i+120)])
			}
		}
		if i := bytes.Index(state, []byte(o.markerPrefix())); i >= 0 && o.region != r {
			w.fail(isolation, "another region has personal data", "%q", state[max(0, i-120):min(len(state), i+120)])
		}
		if bytes.Contains(r.log.Bytes(), []byte(o.markerPrefix())) {
			w.fail(erasure, "the node's log has personal data", "%s", &r.log)
		}
	}
	r.log.Reset()
}
