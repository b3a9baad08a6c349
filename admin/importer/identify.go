package importer

import (
	"fmt"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/oidc/match"
)

// This file asks the rules of a sign-in about a row that none of our own IDs has matched. What only an import knows can put their
// result in doubt. It never chooses another user.

// decision says who the person in a row is.
type decision struct {
	match.RowResult
	// user is the existing user whom the row's names point to, or nil. If there is a reason too, the row must not change that user.
	user   *directory.User
	reason string // why the row cannot be imported as it is; empty if it can
}

func inDoubt(reason string, candidates ...*directory.User) decision {
	return decision{RowResult: match.RowResult{Kind: match.RowInDoubt, Users: candidates}, reason: reason}
}

func leaver(reason string) decision {
	return decision{RowResult: match.RowResult{Kind: match.RowLeaver}, reason: reason}
}

const (
	returnHint   = ". If the person has returned or is somebody else, reactivate or invite them, and give that user's ID in the column same_as"
	erasedReason = "a user with this ID, linked account or external ID was erased or is kept out; remove the row, or that value from it"
)

// identify decides about a row by its names and the identity provider's IDs.
func (p *Part) identify(r *personRow, ids []providerID) decision {
	// Check for an erased person first. Otherwise, a new user with the same email address would get that person's roles.
	if p.findErasedName(r) != "" {
		return leaver("a user with this email address or user name was erased" + returnHint)
	}
	switch holders := p.findNameHolders(r); len(holders) {
	case 0:
		return p.identifyStranger(r, ids)
	case 1:
		if reason := p.findWeakName(holders[0], r); reason != "" {
			return inDoubt(reason, holders[0])
		}
		return p.confirmUser(holders[0], r, ids)
	default:
		return inDoubt("several existing users have this email address", holders...)
	}
}

func (p *Part) askRules(r *personRow, address string, ids []providerID) match.RowResult {
	rowIDs := collections.Map(ids, func(id providerID) match.RowID { return id.RowID })
	if collections.Count(p.currentOrg().UsersByEmail(address)) > maxHolders {
		address = "" // Such a placeholder identifies nobody, and the rules would compare all of its holders for each row.
	}
	// No step of an import erases anybody, so the base view can stand in for the fork, which is costly to publish.
	return match.DecideRow(p.Draft.base, p.currentOrg(), r.UserName, address, rowIDs)
}

// confirmUser decides whether a row describes the user who has or had its name.
func (p *Part) confirmUser(user *directory.User, r *personRow, ids []providerID) decision {
	o, address := p.currentOrg(), r.email()
	if user.UserNameKey == r.UserNameKey && directory.EmailDomain(r.UserNameKey) != "" {
		address = r.UserNameKey
	}
	// An unknown ID may be an erased holder's, because some accounts are never linked.
	hadErasedHolder := slices.ContainsFunc(r.names(), func(name string) bool { return p.Draft.fork.WasNameErased(p.Organization, name) })
	var asked []providerID
	var others []directory.ResourceID
	isContradicted := false
	for _, id := range ids {
		if !slices.Contains(id.holders, user.ID) {
			if id.removed {
				d := leaver(erasedReason)
				d.user = user
				return d
			}
			rivals := slices.DeleteFunc(slices.Clone(id.holders), func(holder directory.ResourceID) bool { return p.isTwin(holder, user, r) })
			isContradicted = isContradicted || hadErasedHolder || id.isBesideOtherAccount(o, user)
			if others = append(others, rivals...); len(rivals) < len(id.holders) {
				continue // The rules would take the other record for another person.
			}
		}
		asked = append(asked, id)
	}
	result := p.askRules(r, address, asked)
	// No sign-in gets the root user, or a user by an unverified address. findWeakName has checked the latter.
	isAgreed := result.Is(user) || user.Source == directory.SourceRoot || user.EmailUnverified
	if isAgreed && !isContradicted && len(others) == 0 {
		return decision{RowResult: result, user: user}
	}
	d := inDoubt("the row's names and its linked account or external ID do not point to one user",
		slices.Concat([]*directory.User{user}, result.Users, p.findUsers(others))...)
	d.user = user
	return d
}

// identifyStranger decides about a row whose names no user has.
func (p *Part) identifyStranger(r *personRow, ids []providerID) decision {
	if r.Active && slices.ContainsFunc(ids, providerID.isRemoved) {
		return leaver(erasedReason)
	}
	var holders []directory.ResourceID
	for _, id := range ids {
		holders = append(holders, id.holders...)
	}
	related := append(p.findRenamedUsers(r, holders), p.findLeaversByName(r)...)
	if user := p.findRenamedAccount(r, related); user != nil {
		return p.confirmUser(user, r, ids)
	}
	var result match.RowResult
	if r.Active { // A new inactive user has no access, so it is harmless beside another user of the same account.
		result = p.askRules(r, r.email(), ids)
		if result.Kind != match.RowNew && len(result.Users) == 0 {
			return leaver("an owner has refused this account, or the Google sync keeps it out")
		}
		found := append(collections.Map(result.Users, func(user *directory.User) directory.ResourceID { return user.ID }), holders...)
		related = append(related, slices.DeleteFunc(found, func(id directory.ResourceID) bool { return p.isOtherRecord(id, r) })...)
	}
	if len(related) == 0 {
		return decision{}
	}
	if result.Kind == match.RowLeaver {
		if reason := p.findCertainLeaver(result.Users[0], holders); reason != "" {
			return leaver(reason + returnHint)
		}
	}
	return inDoubt("another user has or had the row's email address, linked account or external ID", p.findUsers(related)...)
}

// findCertainLeaver returns the reason why no answer may create a user beside a leaver, or "". That leaves two cases in doubt. An
// inactive user from an import may be the source's old record, and the address of a user whom an owner deleted may be in use again.
func (p *Part) findCertainLeaver(user *directory.User, idHolders []directory.ResourceID) string {
	deleted, isDeleted := p.currentOrg().DeletedUser(user.ID)
	isImported := p.currentOrg().IsImported(user.ID)
	switch {
	case !isDeleted && !isImported:
		return "this name, email address, linked account or external ID belongs to the deactivated user " + user.UserName
	case !isDeleted:
	case slices.Contains(idHolders, user.ID):
		return "a user with this linked account or external ID was deleted"
	case mayBeDeprovisioned(deleted):
		return "a user with this name or email address was deleted by the identity provider"
	}
	return ""
}

// mayBeDeprovisioned reports whether the identity provider may have deleted a user. The actor is unknown after a deleted
// organization is restored without its copy. An owner may also have converted a user whom the identity provider had deactivated.
func mayBeDeprovisioned(d *directory.DeletedUser) bool {
	return d.User.Source == directory.SourceSCIM || d.Actor == "" || (!d.User.IsActiveAtSource() && d.User.ExternalID != "")
}

// findRenamedAccount returns the only user who had the row's address, if one of the row's accounts is linked to that user. The file is
// then older than a rename.
func (p *Part) findRenamedAccount(r *personRow, related []directory.ResourceID) *directory.User {
	if len(related) != 1 || r.isUnverified() {
		return nil
	}
	user, exists := p.currentOrg().User(related[0])
	if !exists || user.EmailUnverified || !p.currentOrg().HadName(user.ID, r.email()) {
		return nil
	}
	if !slices.ContainsFunc(r.Accounts, func(account api.ImportAccount) bool { return p.isLinked(user, account) }) {
		return nil
	}
	return user
}

// isTwin reports whether the identity provider's own records say that an ID's holder is no rival of the user with the row's name.
// Okta, for example, renames a user by creating a second record with the same external ID. A short external ID can change hands.
func (p *Part) isTwin(id directory.ResourceID, user *directory.User, r *personRow) bool {
	holder := p.currentOrg().UserIncludingDeleted(id)
	wasRecreated := holder != nil && holder.ExternalID == user.ExternalID && match.IsLifelongID(user.ExternalID)
	return wasRecreated || p.isOtherSCIMRecord(id, r)
}

// isOtherSCIMRecord reports whether a user and a row are two records of the previous SCIM service, which nobody has changed since.
func (p *Part) isOtherSCIMRecord(id directory.ResourceID, r *personRow) bool {
	user, exists := p.currentOrg().User(id)
	if !exists || r.SCIMID == "" || user.Source != directory.SourceSCIM || user.Is(directory.Blocked) {
		return false
	}
	return p.currentOrg().LastSyncRequestTime() == 0 || p.isCreatedInDraft(user)
}

// isOtherRecord reports whether a user stands for another record of the source, which may share an ID or an alias with a new row.
func (p *Part) isOtherRecord(id directory.ResourceID, r *personRow) bool {
	user, exists := p.currentOrg().User(id)
	switch {
	case !exists:
		return false
	case user.Active:
		return p.currentOrg().IsImported(id) || (r.SCIMID != "" && user.Source == directory.SourceSCIM)
	case user.Source == directory.SourceSCIM:
		return p.isOtherSCIMRecord(id, r)
	}
	return p.isCreatedInDraft(user)
}

// findUsers returns those of the existing and deleted users whose records are still kept.
func (p *Part) findUsers(ids []directory.ResourceID) (users []*directory.User) {
	for _, id := range ids {
		if user := p.currentOrg().UserIncludingDeleted(id); user != nil {
			users = append(users, user)
		}
	}
	return users
}

// describeRefusal returns the outcome of a row that has a reason not to be imported.
func (p *Part) describeRefusal(d decision) api.ImportOutcome {
	row := api.ImportOutcome{Outcome: api.ImportRefused, InDoubt: d.Kind == match.RowInDoubt}
	if d.user != nil {
		row.ID = string(d.user.ID) // The command line uses dry runs to find the rows that concern leavers.
	}
	if !row.InDoubt {
		addNote(&row, "%s", d.reason)
		return row
	}
	var names []string
	for _, user := range d.Users {
		candidate := api.ImportCandidate{ID: string(user.ID), UserName: user.UserName, State: p.describeState(user)}
		if len(row.Candidates) < directory.MaxHoldCandidates && !slices.Contains(row.Candidates, candidate) {
			row.Candidates = append(row.Candidates, candidate)
			names = append(names, fmt.Sprintf("%s (%s, %s)", candidate.UserName, candidate.ID, candidate.State))
		}
	}
	if len(names) > 0 {
		d.reason += ". It may be " + strings.Join(names, " or ")
	}
	addNote(&row, "%s. Answer in the column same_as, with a user's ID or %s", d.reason, api.ImportAsNew)
	return row
}

func (p *Part) describeState(user *directory.User) string {
	switch _, exists := p.currentOrg().User(user.ID); {
	case !exists:
		return "deleted"
	case !user.Active:
		return "inactive"
	}
	return "active"
}
