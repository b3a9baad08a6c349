package fsm

import (
	"cmp"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func createOrganization(tx *txn, o *command.CreateOrganization) (command.Result, *directory.Error) {
	if refusal := tx.checkOrganizationAbsent(); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := checkOrganizationUnique(tx, &o.OrganizationFields); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := validateOrganizationFields(&o.OrganizationFields, nil); refusal != nil {
		return command.Result{}, refusal
	}
	org := newOrganizationRecord(tx, &o.OrganizationFields, tx.now)
	writeOrganization(tx, new(directory.Organization), org)
	if created, _ := tx.writableOrganization(); tx.state.Level() >= levels.V0_19 {
		created.MarkNeverConnected()
		tx.state.StartCountingActivity(created)
		tx.state.CoverAllSignIns(created)
	}
	tx.audit(eventCreated, o.Slug, o.Name, auditDiff(tx, nil, org, organizationAuditValues)...)
	return tx.resultForChange(tx.now), nil
}

func updateOrganization(tx *txn, o *state.Organization, u *command.UpdateOrganization) (command.Result, *directory.Error) {
	old := o.Record()
	if refusal := checkVersion(u.ExpectVersion, old.Version); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := checkOrganizationUnique(tx, &u.OrganizationFields); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := validateOrganizationFields(&u.OrganizationFields, old.BreakGlass); refusal != nil {
		return command.Result{}, refusal
	}
	if u.SCIM != old.SCIM && !old.SCIM.CanTransitionTo(u.SCIM) {
		return command.Result{}, directory.Errorf(directory.KindConflict, "scim",
			"cannot change the SCIM state from %s to %s", old.SCIM, u.SCIM)
	}
	next := newOrganizationRecord(tx, &u.OrganizationFields, old.Created)
	next.SCIMSince, next.SCIMNote = old.SCIMSince, old.SCIMNote
	next.RolesUnchecked = old.RolesUnchecked && next.Suspended
	if next.SCIM != old.SCIM && tx.state.Level() >= levels.V0_5 {
		next.SCIMSince, next.SCIMNote = tx.now, ""
		if old.SCIM == directory.SCIMRequested {
			tx.notifyProvisioningState(next.SCIM)
		}
	}
	if next.RootEmail == old.RootEmail {
		// Keep the history of root email addresses, since the address is unchanged. If the operator changes the
		// address, the history is dropped so that the change cannot be reverted.
		next.RootMoves = old.RootMoves
	}
	changed := changedOrganizationFields(old, next)
	if len(changed) == 0 {
		return command.Result{Version: old.Version, Created: old.Created, Modified: old.Modified}, nil
	}
	if next.RootEmail != old.RootEmail {
		tx.disownRootUser(o)
	}
	dropDomainClaims(o, old.Domains, next.Domains)
	writeOrganization(tx, old, next)
	event := "organization.changed"
	switch {
	case next.Suspended && !old.Suspended:
		event = "organization.suspended"
		tx.state.DeleteAllSessions(o)
		tx.enqueueMessage(directory.Message{Kind: directory.MessageSuspended})
	case old.Suspended && !next.Suspended:
		event = "organization.resumed"
		tx.enqueueMessage(directory.Message{Kind: directory.MessageSuspended, Detail: directory.DetailResumed})
	}
	tx.state.EnforceAgentRules(o.AgentGrants())
	tx.audit(event, u.Slug, strings.Join(changed, ", "), auditDiff(tx, old, next, organizationAuditValues)...)
	return tx.resultForChange(old.Created), nil
}

func deleteOrganization(tx *txn, o *state.Organization, d *command.DeleteOrganization) (command.Result, *directory.Error) {
	if refusal := tx.checkFreezeNotExpired(d); refusal != nil {
		return command.Result{}, refusal
	}
	if tx.state.Level() >= levels.V0_11 {
		tx.state.PutTombstone(o, tx.findRoster(o), d.Copy, d.Frozen)
	}
	tx.usePreparedPlaceholders(o)
	tx.state.DeleteOrganization(o)
	tx.auditManual(directory.AuditOrganizationDeleted, o.Record().Slug, "")
	return tx.resultForChange(o.Record().Created), nil
}

// checkOrganizationUnique checks that the slug, reference ID and domains are not used by another organization.
func checkOrganizationUnique(tx *txn, f *command.OrganizationFields) *directory.Error {
	if holder, taken := tx.state.OrganizationBySlug(f.Slug); taken && holder.Record().ID != tx.organizationID {
		return directory.Errorf(directory.KindConflict, "slug",
			"the short name %q is already used by another organization", f.Slug)
	}
	if holder, taken := tx.state.OrganizationByReferenceID(f.ReferenceID); taken && holder.Record().ID != tx.organizationID {
		return directory.Errorf(directory.KindConflict, "reference_id",
			"another organization already has the reference ID %q", f.ReferenceID)
	}
	for _, domain := range f.Domains {
		if holder, taken := tx.state.OrganizationByDomain(domain); taken && holder.Record().ID != tx.organizationID {
			return directory.Errorf(directory.KindConflict, "domains", "domain %q belongs to another organization", domain)
		}
	}
	return nil
}

// writeOrganization replaces the organization's record and applies the side effects. It emits feed events, ends
// sessions and sends enrollment links as needed. It also sends a notification if the break-glass addresses changed.
func writeOrganization(tx *txn, old, next *directory.Organization) {
	tx.endOrphanedSubdomains(next)
	tx.state.PutOrganization(next)
	if !slices.Equal(old.Domains, next.Domains) {
		tx.noteChangedDomains(old, next)
	}
	tx.usePreparedUpdates(old, next)
	emitEventsForAffectedUsers(tx, old, next)
	endSessionsForRemovedEmails(tx, old, next)
	if tightensSignInPolicy(old, next) {
		tx.enforceSignInPolicy()
	}
	sendEnrollmentLinks(tx, old, next)
	if !slices.Equal(old.BreakGlass, next.BreakGlass) {
		tx.enqueueMessage(directory.Message{
			Kind: directory.MessageBreakGlassList, Detail: strings.Join(old.BreakGlass, ", "),
		})
	}
}

// emitEventsForAffectedUsers emits feed events for users whose data has changed from an application's point of view.
// That happens if the list of withheld attributes changes, or if an email address becomes verified or unverified.
func emitEventsForAffectedUsers(tx *txn, old, next *directory.Organization) {
	affectsRecipient := tx.affectsRecipient(old, next)
	// Republish regardless of who currently receives the feed. An application may have copied the data with an API key
	// or webhook that has since been replaced.
	withheldChanged := tx.state.Level() >= levels.V0_19 && !slices.Equal(old.Withheld, next.Withheld)
	if tx.state.Level() < levels.V0_11 ||
		!affectsRecipient && !withheldChanged && slices.Equal(old.Domains, next.Domains) {
		return
	}
	o, _ := tx.state.WritableOrganization(next.ID)
	for user := range o.UsersWithoutPreparedUpdates() {
		if affectsRecipient || old.IsEmailVerified(user) != next.IsEmailVerified(user) ||
			withheldChanged && haveDisclosedAttributesChanged(user, old, next) {
			o.RepublishUser(user)
		}
	}
}

// affectsRecipient reports whether a reader of the feed lists an attribute that is newly withheld or disclosed.
func (tx *txn) affectsRecipient(old, next *directory.Organization) bool {
	return !slices.Equal(old.Withheld, next.Withheld) &&
		slices.ContainsFunc(tx.state.Recipients(next.ID), func(r state.Recipient) bool {
			return r.FollowsFeed && slices.ContainsFunc(slices.Concat(old.Withheld, next.Withheld), func(name string) bool {
				return directory.ContainsAttribute(old.Withheld, name) != directory.ContainsAttribute(next.Withheld, name) &&
					directory.AttributesOverlap(r.Attributes, name)
			})
		})
}

// haveDisclosedAttributesChanged reports whether an update to the organization changes which of the user's attributes are
// withheld.
func haveDisclosedAttributesChanged(user *directory.User, old, next *directory.Organization) bool {
	for name := range user.AllAttributes() {
		if directory.ContainsAttribute(old.Withheld, name) != directory.ContainsAttribute(next.Withheld, name) {
			return true
		}
	}
	return false
}

// sendEnrollmentLinks emails an enrollment link to the root user if their email address has changed, and to each new
// break-glass address.
func sendEnrollmentLinks(tx *txn, old, next *directory.Organization) {
	if tx.state.Level() < levels.V0_2 {
		return
	}
	if next.RootEmail != "" && next.RootEmail != old.RootEmail {
		tx.enqueueMessage(directory.Message{Kind: directory.MessageSetup, Subject: next.RootEmail})
	}
	for _, address := range next.BreakGlass {
		if !slices.Contains(old.BreakGlass, address) {
			tx.enqueueMessage(directory.Message{Kind: directory.MessageSetup, Subject: address})
		}
	}
}

// endSessionsForRemovedEmails handles email addresses that no longer belong to the root user or a break-glass account. It
// ends their sessions and deletes their credentials.
func endSessionsForRemovedEmails(tx *txn, old, next *directory.Organization) {
	if old.RootEmail == next.RootEmail && slices.Equal(old.BreakGlass, next.BreakGlass) {
		return
	}
	o, refusal := tx.writableOrganization()
	if refusal != nil {
		return
	}
	for _, address := range append(slices.Clone(old.BreakGlass), old.RootEmail) {
		tx.state.DeleteStaleCredentials(o, address)
	}
	dropMarksOfRemovedAccounts(o, old, next)
	root, ok := o.RootUser()
	if !ok {
		return
	}
	tx.state.DeleteSessionsOf(o, root.Number, func(session *directory.Session) bool {
		if session.Kind == directory.SessionBreakGlass {
			return next.AccountKind(session.Email) != directory.AccountBreakGlass
		}
		return old.RootEmail != next.RootEmail
	})
}

// validateOrganizationFields rejects values that are unknown to this release. If the break-glass addresses have
// changed, they must be in the organization's domains. An unchanged list is always accepted, even if the organization
// has lost one of those domains or has not verified it yet.
func validateOrganizationFields(f *command.OrganizationFields, oldBreakGlass []string) *directory.Error {
	if !f.SCIM.Valid() {
		return directory.Errorf(directory.KindInvalid, "scim", "unknown SCIM state %d", f.SCIM)
	}
	if !f.DeletePolicy.Valid() {
		return directory.Errorf(directory.KindInvalid, "delete_policy", "unknown delete policy %d", f.DeletePolicy)
	}
	if refusal := asRefusal(cmp.Or(f.SignIn.Validate(), (*directory.OrganizationFields)(f).ValidateAgentFields())); refusal != nil {
		return refusal
	}
	if slices.Equal(f.BreakGlass, oldBreakGlass) {
		return nil
	}
	return asRefusal(directory.ValidateBreakGlass(f.BreakGlass, f.Domains))
}

func newOrganizationRecord(tx *txn, f *command.OrganizationFields, created directory.Time) *directory.Organization {
	return &directory.Organization{
		ID:                 tx.organizationID,
		OrganizationFields: directory.OrganizationFields(*f),
		Created:            created,
		Modified:           tx.now,
		Version:            tx.seq,
	}
}

func equalOrganizations(a, b *directory.Organization) bool {
	return len(changedOrganizationFields(a, b)) == 0
}

// changedOrganizationFields returns the names of the changed fields, for use in an audit row. A nested field is reported
// under the name of its parent object.
func changedOrganizationFields(a, b *directory.Organization) (names []string) {
	before := organizationAuditValues(a)
	for i, v := range organizationAuditValues(b) {
		if !slices.Equal(before[i].items, v.items) {
			object, _, _ := strings.Cut(v.field, ".")
			names = append(names, cmp.Or(legacyAuditNames[v.field], object))
		}
	}
	return slices.Compact(names)
}

// legacyAuditNames holds the field names that do not follow the naming rule in changedOrganizationFields. Earlier releases
// wrote these names to audit rows, so they cannot change.
var legacyAuditNames = map[string]string{"root.email": "root.email", "scim_principal": "principal"}
