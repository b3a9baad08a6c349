package admin

import (
	"context"
	"errors"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"domicile/admin/input"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

const (
	// maxUsersMoved keeps a request within its timeout, and its audit rows and emails well within their limits.
	maxUsersMoved      = 5000
	maxMovesListed     = 1000
	maxConcurrentMoves = 64
)

// An addressChange is the new address of one user, or the reason why the user keeps the old one.
type addressChange struct {
	user    *directory.User
	address string          // case-folded
	payload command.Payload // nil if the user is skipped
	skipped string
	deleted bool
}

// moveUsersToDomain gives the just-in-time and invited users of one domain the same address in another. Each user has a command of
// their own, the same as for an owner's edit, so a request that fails halfway can be repeated. The change is recorded even if it moves
// nobody, so that sign-ins recognize the leavers who keep their former addresses.
func (s *Service) moveUsersToDomain(ctx context.Context, call api.Call, in api.DomainChange) (api.DomainChangeResult, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.DomainChangeResult{}, err
	}
	from, to := call.ID, input.FoldDomain(in.To)
	if err := checkDomainChange(o, from, to); err != nil {
		return api.DomainChangeResult{}, err
	}
	result := api.DomainChangeResult{
		DryRun: in.DryRun, Moved: []api.MovedUser{}, Skipped: []api.MovedUser{}, ChangesConnection: changesConnection(o, from, to),
	}
	var changes []addressChange
	planned := 0
	for user := range o.AllUsers() {
		switch {
		case !isInDomain(user, from):
		case user.Source == directory.SourceSCIM:
			result.Provisioned++
		case planned == maxUsersMoved:
			result.Remaining++
		default:
			var change addressChange
			if change, view, err = s.planAddressChange(view, call, user, to); err != nil {
				return api.DomainChangeResult{}, err
			}
			if changes = append(changes, change); change.payload != nil {
				planned++
			}
		}
	}
	for deleted := range o.DeletedUsers() {
		switch user := deleted.User; {
		case !isInDomain(user, from), user.Source == directory.SourceSCIM, !needsNewAddress(o, user, to):
		case planned == maxUsersMoved:
			result.Remaining++
		default:
			change := s.planDeletedUserChange(view, o, deleted, to)
			if changes = append(changes, change); change.payload != nil {
				planned++
			}
		}
	}
	record := &command.RecordDomainChange{DomainChange: directory.DomainChange{From: from, To: to}}
	if in.DryRun {
		_, err = s.Preview(view, call, record)
	} else if _, err = s.Propose(ctx, call, record); err == nil {
		err = s.applyAddressChanges(ctx, call, changes)
	}
	if err != nil {
		return api.DomainChangeResult{}, err
	}
	for _, change := range changes {
		change.addTo(&result)
	}
	return result, nil
}

func isInDomain(user *directory.User, domain string) bool {
	return user.Source != directory.SourceRoot && strings.HasSuffix(user.Email(), "@"+domain)
}

func checkDomainChange(o *state.Organization, from, to string) error {
	switch domains := o.Record().Domains; {
	case !slices.Contains(domains, from):
		return ledger.NotFoundError("domain", from)
	case !slices.Contains(domains, to):
		return directory.Errorf(directory.KindConflict, "to", "%q is not one of the organization's verified domains", to)
	case from == to:
		return directory.Errorf(directory.KindInvalid, "to", "choose two different domains")
	case trustedConnection(o, from) != "" && trustedConnection(o, to) == "":
		return directory.Errorf(directory.KindConflict, "to",
			"the users could no longer sign in, because no connection serves %q; add the domain to a connection first", to)
	}
	return nil
}

// trustedConnection returns the connection through which a domain's users sign in, or "" if it is not trusted for their addresses.
func trustedConnection(o *state.Organization, domain string) directory.ConnectionID {
	if connection, ok := o.ConnectionForDomain(domain); ok && o.IsAuthoritative(connection, domain) {
		return connection.ID
	}
	return ""
}

func changesConnection(o *state.Organization, from, to string) bool {
	return trustedConnection(o, from) != trustedConnection(o, to)
}

// planAddressChange decides about one user, and tries the command on a copy of the view. It returns the view for the next user.
func (s *Service) planAddressChange(
	view *state.View, call api.Call, user *directory.User, domain string,
) (addressChange, *state.View, error) {
	o, _ := view.Organization(directory.OrganizationID(call.Organization))
	change := addressChange{user: user, address: directory.WithDomain(user.Email(), domain)}
	if change.skipped = s.findReasonToSkip(view, o, call, user, change.address); change.skipped != "" {
		return change, view, nil
	}
	payload := newAddressCommand(user, domain)
	after, err := s.Preview(view, call, payload)
	if err != nil {
		return change, view, err
	}
	change.payload = payload
	return change, after, nil
}

// newAddressCommand also moves a deactivated or blocked user. Otherwise that person's account would get a new just-in-time user as
// soon as it sends the new address. MoveUser rejects such users.
func newAddressCommand(user *directory.User, domain string) command.Payload {
	fields := fieldsInDomain(user, domain)
	if !user.Active {
		return &command.ReplaceUser{ID: user.ID, ExpectVersion: user.Version, UserFields: fields}
	}
	// The caller does not vouch for each invitation, so one that has stopped with its sender stays stopped.
	return &command.MoveUser{ID: user.ID, ExpectVersion: user.Version, UserFields: fields, KeepSender: true}
}

// needsNewAddress reports whether a deleted user's account would look like a new hire in another domain. It would not if an existing
// user has either address: the old one has then changed hands, and the new one is not the leaver's to get.
func needsNewAddress(o *state.Organization, deleted *directory.User, domain string) bool {
	address := directory.WithDomain(deleted.Email(), domain)
	return !o.IsPrimaryName(deleted.Email()) && !o.IsPrimaryName(address) &&
		o.Record().AccountKind(address) == directory.AccountNone && validateEmail(address) == nil
}

// isOwnerOrAdministrator also counts the role that a user would have after a reactivation or a
// restore. Their new address may be a namesake's, so each of them needs an owner's own edit.
func (s *Service) isOwnerOrAdministrator(view *state.View, o *state.Organization, user *directory.User) bool {
	return o.OwnerStatus(user.ID, view.Timestamp()).Owner ||
		s.accessIfActive(o, user).Role.Rank() >= directory.RoleAdministrator.Rank()
}

func (s *Service) planDeletedUserChange(
	view *state.View, o *state.Organization, deleted *directory.DeletedUser, domain string,
) addressChange {
	user := deleted.User
	change := addressChange{user: user, address: directory.WithDomain(user.Email(), domain), deleted: true}
	if s.isOwnerOrAdministrator(view, o, user) {
		change.skipped = api.SkipProtected
	} else {
		change.payload = &command.MoveUser{ID: user.ID, ExpectVersion: deleted.Seq, UserFields: fieldsInDomain(user, domain)}
	}
	return change
}

func fieldsInDomain(user *directory.User, domain string) command.UserFields {
	spelling := user.Email()
	if user.UserNameKey == spelling && directory.IsASCII(user.UserName) {
		spelling = user.UserName
	}
	address := directory.WithDomain(spelling, domain)
	fields := withNewAddress(command.UserFieldsOf(user), user, address)
	if directory.Fold(user.DisplayName) == user.Email() {
		fields.DisplayName, fields.Attributes = address, directory.WithDisplayName(fields.Attributes, address)
	}
	return fields
}

// findReasonToSkip returns why a user cannot get a case-folded address without an owner's closer look, or "".
func (s *Service) findReasonToSkip(view *state.View, o *state.Organization, call api.Call, user *directory.User, address string) string {
	isReserved := func(address string) bool { return o.Record().AccountKind(address) != directory.AccountNone }
	isOther := func(id directory.ResourceID) bool { return id != user.ID }
	holders := slices.DeleteFunc(findHoldersOfAddress(o, address), func(id directory.ResourceID) bool { return !isOther(id) })
	hasLeft := func(id directory.ResourceID) bool {
		holder, exists := o.User(id)
		return !exists || !holder.IsActiveAtSource()
	}
	blocked := o.BlockedPersonsLike(&directory.User{UserNameKey: address, Emails: []string{address}})
	switch {
	case string(user.ID) == call.User:
		return api.SkipSelf // Somebody must stay signed in, in case the identity provider does not send the new addresses yet.
	case validateEmail(address) != nil:
		return api.SkipInvalid
	case isReserved(address), isReserved(user.Email()):
		return api.SkipReserved
	case slices.ContainsFunc(holders, o.HasBlock), slices.ContainsFunc(blocked, isOther):
		return api.SkipBlocked
	case slices.ContainsFunc(holders, hasLeft), view.WasNameErased(o.Record().ID, address):
		return api.SkipLeaver
	case len(holders) > 0:
		return api.SkipTaken
	case sharesAddress(o, user):
		return api.SkipShared
	case user.EmailUnverified:
		return api.SkipUnverified // The new address would count as verified.
	case s.isOwnerOrAdministrator(view, o, user):
		return api.SkipProtected
	}
	return ""
}

// findHoldersOfAddress returns the existing and deleted users who have or had an address, or whose account has sent it. That
// person's next sign-in could otherwise end as the moved user.
func findHoldersOfAddress(o *state.Organization, address string) (ids []directory.ResourceID) {
	if user, ok := o.UserByName(address); ok {
		ids = append(ids, user.ID)
	}
	for user := range o.UsersByEmail(address) {
		ids = append(ids, user.ID)
	}
	for deleted := range o.DeletedUsersByName(address) {
		ids = append(ids, deleted.User.ID)
	}
	for former := range o.FormerHolders(address) {
		ids = append(ids, former.User)
	}
	for link := range o.LinksByNewAddress(address) {
		ids = append(ids, link.User)
	}
	for retired := range o.RetiredLinksByEmail(address) {
		if !retired.IsContradicted() {
			ids = append(ids, retired.User)
		}
	}
	for connection := range o.Connections() {
		if link, ok := o.Link(connection.ID, connection.Issuer, directory.SubjectAddress+address); ok {
			ids = append(ids, link.User)
		}
	}
	return ids
}

// sharesAddress reports whether another user has a user's current address. A move would hide that the two may be one person.
func sharesAddress(o *state.Organization, user *directory.User) bool {
	for other := range o.UsersByEmail(user.Email()) {
		if other.ID != user.ID && other.HasEmailAddress(user.Email()) {
			return true
		}
	}
	return false
}

// applyAddressChanges proposes several commands at a time, so that they share log entries. It skips the users who have changed
// since the plan.
func (s *Service) applyAddressChanges(ctx context.Context, call api.Call, changes []addressChange) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxConcurrentMoves)
	for i := range changes {
		if change := &changes[i]; change.payload != nil {
			group.Go(func() error {
				_, err := s.Propose(ctx, call, change.payload)
				if isOvertaken(err) {
					change.skipped, err = api.SkipChanged, nil
				}
				return err
			})
		}
	}
	return group.Wait()
}

// isOvertaken reports whether a command that passed its dry run was rejected because of its user or its address.
func isOvertaken(err error) bool {
	refusal, ok := errors.AsType[*directory.Error](err)
	if !ok {
		return false
	}
	isTaken := refusal.Kind == directory.KindConflict && refusal.Field != ""
	return isTaken || slices.Contains([]directory.Kind{directory.KindStale, directory.KindNotFound, directory.KindForbidden}, refusal.Kind)
}

func (c *addressChange) addTo(result *api.DomainChangeResult) {
	list, count := &result.Moved, &result.Count
	if c.skipped != "" {
		list, count = &result.Skipped, &result.SkippedCount
	}
	if *count++; len(*list) < maxMovesListed {
		*list = append(*list, api.MovedUser{ID: string(c.user.ID), From: c.user.Email(), To: c.address, Deleted: c.deleted, Reason: c.skipped})
	}
}
