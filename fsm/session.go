package fsm

import (
	"cmp"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func openSession(tx *txn, o *state.Organization, cmd *command.OpenSession) (command.Result, *directory.Error) {
	if refusal := tx.checkSingleUse(cmd.Transaction, cmd.TransactionExpiry, cmd.Era, "sign-in"); refusal != nil {
		return command.Result{}, refusal
	}
	hasAssertion := cmd.Assertion != directory.Hash{}
	if hasAssertion {
		if refusal := tx.checkSingleUse(cmd.Assertion, cmd.AssertionExpiry, cmd.Era, "sign-in"); refusal != nil {
			return command.Result{}, refusal
		}
	}
	if refusal := tx.checkSessionHashUnused(cmd.Hash); refusal != nil {
		return command.Result{}, refusal
	}
	connection, ok := o.Connection(cmd.Connection)
	if !ok || !connection.Enabled || connection.Version != cmd.ConnectionVersion {
		return command.Result{}, directory.Errorf(directory.KindForbidden, "connection",
			"the connection changed during the sign-in")
	}
	user, ok := o.User(cmd.User)
	if !ok || !user.Active || user.Source == directory.SourceRoot || !o.CanAcceptInvitation(user, tx.now) {
		return command.Result{}, directory.Errorf(directory.KindForbidden, "user", "the user is not allowed to sign in")
	}
	if o.IsLockedOut(user, tx.now) {
		return command.Result{}, suspendedError()
	}
	if isAccountRefused(o, cmd) {
		return command.Result{}, directory.Errorf(directory.KindForbidden, "connection", "the connection changed during the sign-in")
	}
	if refusal := checkSignInGroups(o, user, cmd); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := tx.checkSignInLink(o, connection, user, cmd); refusal != nil {
		return command.Result{}, refusal
	}
	row := directory.SignIn{Measures: cmd.Measures, Rule: cmd.Rule, Linked: tx.applySignInLink(o, cmd)}
	settleHold(o, cmd.Connection, cmd.Subject)
	tx.bindSignedInAccount(o, user, cmd)
	if row.Linked {
		row.Evidence, row.Details = cmd.Link.Evidence, cmd.Details
	}
	if cmd.Link.Profile != nil {
		user = tx.followProvider(o, user, cmd.Link.Profile)
	}
	tx.state.MarkTransactionUsed(cmd.Transaction, cmd.TransactionExpiry)
	if hasAssertion {
		tx.state.MarkTransactionUsed(cmd.Assertion, cmd.AssertionExpiry)
	}
	pinSignInAlgorithm(tx, o, connection, cmd.Algorithm)
	tx.applySignInGroups(o, user, cmd)
	session := directory.Session{
		ID: cmd.ID, Hash: cmd.Hash, Connection: cmd.Connection, Expires: tx.now + directory.Time(cmd.Lifetime),
	}
	if tx.state.Level() >= levels.V0_2 {
		setSessionDetails(&session, &cmd.SessionDetails)
		session.Subject = cmd.Subject
		session.ProviderSID = cmd.ProviderSID
		session.Context = cmd.Context
		session.AuthTime = cmd.AuthTime
	}
	tx.logSignIn(o, tx.createSession(o, user, session, cmd.Previous), row)
	return tx.resultForChange(tx.now), nil
}

// isAccountRefused catches a refusal or the answer "different person" that an owner gave after the service had decided the sign-in.
func isAccountRefused(o *state.Organization, cmd *command.OpenSession) bool {
	if o.RefusedAccountCount()+o.DeclinedAccountCount() == 0 {
		return false
	}
	account := &cmd.Link.Account
	if link, ok := o.Link(cmd.Connection, cmd.Issuer, cmd.Subject); ok && !account.Recorded {
		account = &link.Account
	}
	return o.IsAccountRefused(directory.RefusedAccountID(cmd.Issuer, cmd.Subject, account)) ||
		o.IsDifferentPerson(cmd.Issuer, cmd.Subject, account, cmd.User)
}

// suspendedError returns the refusal for a sign-in to a suspended organization. Services recognize this error by its
// field name, "suspended".
func suspendedError() *directory.Error {
	return directory.Errorf(directory.KindForbidden, "suspended", "the organization is suspended")
}

// checkSingleUse rejects a single-use value that has already been used or has expired. The error message refers to the
// value by the given noun, such as "sign-in".
func (tx *txn) checkSingleUse(hash directory.Hash, expires directory.Time, era directory.Era, noun string) *directory.Error {
	if tx.state.IsTransactionUsed(hash) {
		return directory.Errorf(directory.KindReplayed, "", "this %s has already been used", noun)
	}
	if tx.hasSingleUseExpired(expires, era) {
		return directory.Errorf(directory.KindUnauthenticated, "", "the %s has expired; start again", noun)
	}
	return nil
}

func (tx *txn) hasSingleUseExpired(expires directory.Time, era directory.Era) bool {
	return expires < tx.now || era != tx.state.Era()
}

func (tx *txn) checkSessionHashUnused(hash directory.Hash) *directory.Error {
	if _, taken := tx.state.Session(hash); taken {
		return directory.Errorf(directory.KindConflict, "session", "the session already exists")
	}
	return nil
}

func setSessionDetails(session *directory.Session, details *command.SessionDetails) {
	session.Idle, session.Methods = details.Idle, details.Methods
	session.Agent, session.Address = details.Agent, details.Address
}

// createSession stores and returns a new session for a user. It replaces the browser's previous session, if that is the
// same user's. If the user is at the session limit, an old session ends. A pending invitation is marked as accepted.
func (tx *txn) createSession(
	o *state.Organization, user *directory.User, session directory.Session, previous directory.Hash,
) *directory.Session {
	session.Lineage = tx.replaceSession(o, user, session.Kind, previous)
	for {
		sessions := slices.Collect(o.BrowserSessionsOf(user.Number))
		if len(sessions) < directory.MaxSessionsPerUser {
			break
		}
		tx.state.DeleteSession(chooseSessionToEvict(sessions))
	}
	session.Organization = tx.organizationID
	session.User = user.ID
	session.UserNumber = user.Number
	session.Created = tx.now
	if tx.state.Level() >= levels.V0_2 {
		session = session.Truncate()
		session.Seq = tx.seq
	}
	if tx.state.Level() >= levels.V0_43 {
		session = o.Record().SignIn.Limit(session) // The policy may have changed since the service read it.
	}
	state.Sessions.Put(o, &session)
	tx.state.DropInvitation(o, user.ID)
	o.EndAbsence(user.ID)
	o.EndReturn(user.ID)
	return &session
}

func closeSession(tx *txn, s *command.CloseSession) (command.Result, *directory.Error) {
	session, ok := tx.state.Session(s.Hash)
	if !ok || session.Organization != tx.organizationID {
		return command.Result{}, nil
	}
	tx.state.DeleteSessionLineage(session)
	return tx.resultForChange(session.Created), nil
}

func endSessions(tx *txn, o *state.Organization, e *command.EndSessions) (command.Result, *directory.Error) {
	once := e.Once != directory.Hash{}
	if once {
		// A logout only ends access, so it is valid in any era.
		if refusal := tx.checkSingleUse(e.Once, e.OnceExpiry, tx.state.Era(), "logout"); refusal != nil {
			return command.Result{}, refusal
		}
	}
	if refusal := validateSessionSelector(e); refusal != nil {
		return command.Result{}, refusal
	}
	if once {
		tx.state.MarkTransactionUsed(e.Once, e.OnceExpiry)
	}
	tx.auditEndedSessions(e)
	ended := deleteSelectedSessions(tx, o, e)
	voided := tx.voidPendingVouching(o, e)
	if !once && ended == 0 && !voided {
		return command.Result{}, nil
	}
	return tx.resultForChange(tx.now), nil
}

// auditEndedSessions prepares an audit row that says whose sessions were ended and why. No row is written when users sign
// out on their own, whether in Domicile or at their identity provider. Such rows would flood the audit log.
func (tx *txn) auditEndedSessions(e *command.EndSessions) {
	subject := "all"
	switch {
	case e.ID != "" && e.User != "", e.Subject != "", e.ProviderSID != "":
		return
	case e.ID != "":
		if session, ok := tx.state.SessionByID(e.ID); ok && session.IsAgentGrant() {
			tx.audit("user.agent_revoked", string(session.User), tx.describeAgentClient(session.Grant))
			return
		}
		subject = string(e.ID)
	case e.User != "":
		subject = string(e.User)
	case e.Connection != "":
		subject = string(e.Connection)
	}
	tx.audit("sessions.ended", subject, e.Cause)
}

// validateSessionSelector checks that the command selects either all sessions or specific ones, but not both.
func validateSessionSelector(e *command.EndSessions) *directory.Error {
	hasFilter := e.ID != "" || e.User != "" || e.Connection != ""
	switch {
	case e.Connection == "" && (e.Subject != "" || e.ProviderSID != ""):
		return directory.Errorf(directory.KindInvalid, "connection",
			"a connection is required to select sessions by subject or by the identity provider's session ID")
	case e.All == hasFilter:
		return directory.Errorf(directory.KindInvalid, "",
			"specify a session, a user or a connection, or select all sessions")
	}
	return nil
}

// deleteSelectedSessions ends the sessions that the command selects, and returns how many it ended.
func deleteSelectedSessions(tx *txn, o *state.Organization, e *command.EndSessions) int {
	if e.All {
		return tx.state.DeleteAllSessions(o)
	}
	ended := findMatchingSessions(tx, o, e)
	for _, session := range ended {
		if e.ID != "" {
			tx.state.DeleteSessionLineage(session)
		} else {
			// An identity provider may end its old session when the user signs in again. That must not end the new one.
			tx.state.DeleteSession(session)
		}
	}
	return len(ended)
}

// findMatchingSessions returns the sessions that match every field that is set in the command. It uses the most
// selective index.
func findMatchingSessions(tx *txn, o *state.Organization, e *command.EndSessions) []*directory.Session {
	var candidates []*directory.Session
	switch {
	case e.ID != "":
		if session, ok := tx.state.SessionByID(e.ID); ok {
			candidates = append(candidates, session)
		}
	case e.User != "":
		if user, ok := o.User(e.User); ok {
			candidates = slices.Collect(o.SessionsOf(user.Number))
		}
	case e.Subject != "" || e.ProviderSID != "":
		return o.SessionsForLogout(e.Connection, e.Subject, e.ProviderSID)
	default:
		return o.ConnectionSessions(e.Connection, "", "")
	}
	differs := func(want, got string) bool {
		return want != "" && directory.Truncate(want, directory.MaxSessionText) != got
	}
	return slices.DeleteFunc(candidates, func(s *directory.Session) bool {
		if s.Organization != tx.organizationID {
			return true
		}
		hasOtherUser := e.User != "" && s.User != e.User
		hasOtherConnection := e.Connection != "" && s.Connection != e.Connection
		return hasOtherUser || hasOtherConnection || differs(e.Subject, s.Subject) || differs(e.ProviderSID, s.ProviderSID)
	})
}

func touchSessions(tx *txn, s *command.TouchSessions) (command.Result, *directory.Error) {
	if len(s.Uses) > command.MaxSessionUses {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "", "at most %d usage records can be written at once",
			command.MaxSessionUses)
	}
	changed := false
	for i := range s.Uses {
		changed = touchSession(tx, &s.Uses[i]) || changed
	}
	return command.Result{Changed: changed}, nil
}

// touchSession records that a session was used, and reports whether the session's last-used time changed. The timestamp
// is capped at the ledger's time, because the service's clock may be ahead. Any use after the session has expired is
// ignored.
func touchSession(tx *txn, use *command.SessionUse) bool {
	session, ok := tx.state.Session(use.Hash)
	at := min(use.At, tx.now)
	if !ok || at <= max(session.Seen, session.Created) || session.Expired(at) {
		return false
	}
	o, ok := tx.state.WritableOrganization(session.Organization)
	return ok && touchLineage(o, session, at)
}

func addApplicationToSession(tx *txn, o *state.Organization, j *command.JoinSession) (command.Result, *directory.Error) {
	if refusal := tx.checkSingleUse(j.Code, j.CodeExpiry, j.Era, "authorization code"); refusal != nil {
		return command.Result{}, refusal
	}
	session, ok := tx.state.Session(j.Session)
	if !ok || session.Organization != tx.organizationID || session.Expired(tx.now) {
		return command.Result{}, directory.Errorf(directory.KindUnauthenticated, "session", "the session has ended")
	}
	application, ok := tx.state.Application(j.Application)
	if !ok || !application.AllowsOrganization(tx.organizationID) {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "application %q not found", j.Application)
	}
	tx.state.MarkCodeUsed(j.Code, j.CodeExpiry, tx.seq)
	if !slices.Contains(session.Applications, j.Application) {
		next := *session
		next.Applications = append(slices.Clone(session.Applications), application.ID)
		if excess := len(next.Applications) - directory.MaxSessionApplications; excess > 0 {
			next.Applications = next.Applications[excess:]
		}
		session = &next
		state.Sessions.Put(o, session)
	}
	if j.Chain {
		state.Sessions.Put(o, session.WithChain(directory.RefreshChain{ID: tx.seq, Application: application.ID}))
	}
	return tx.resultForChange(session.Created), nil
}

func rotateRefreshToken(tx *txn, o *state.Organization, r *command.RotateRefresh) (command.Result, *directory.Error) {
	session, ok := tx.state.Session(r.Session)
	if !ok || session.Organization != tx.organizationID || session.Expired(tx.now) {
		return command.Result{}, directory.Errorf(directory.KindUnauthenticated, "session", "the session has ended")
	}
	chain, ok := session.FindRefreshChain(r.Application, r.Chain)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindUnauthenticated, "chain",
			"the refresh token is no longer valid")
	}
	if used, ok := chain.FindRecentTokenUse(r.TokenIndex, tx.now); ok {
		return command.Result{Modified: used}, nil
	}
	if a, ok := tx.state.Application(r.Application); ok && a.ToleratesReuse(session, chain, r.TokenIndex, tx.now) {
		return command.Result{}, directory.Errorf(directory.KindReplayed, "chain", "the refresh token is no longer valid")
	}
	if r.TokenIndex != chain.TokenIndex {
		if session.IsAgentGrant() {
			tx.state.DeleteSession(session)
		} else {
			state.Sessions.Put(o, session.WithoutChain(chain.ID))
		}
		return command.Result{Changed: true}, nil
	}
	next := session.WithChain(chain.Rotate(tx.now))
	if session.IsAgentGrant() && session.ShouldUpdateLastUsed(tx.now) {
		next.Seen = tx.now
	}
	state.Sessions.Put(o, next)
	return tx.resultForChange(session.Created), nil
}

// describeAgentClient names a grant's client for the audit log. It uses the operator's pattern, because a client's URL can identify
// the person, and an erasure would not remove it. Gemini's URLs contain the ID of a Google account.
func (tx *txn) describeAgentClient(grant *directory.AgentGrant) string {
	application, _ := tx.state.Application(grant.Application) // Grants end with their application.
	client := grant.Client
	if client != "" && tx.state.Level() >= levels.V0_43 {
		client, _ = application.FindOverlappingPattern(client)
	}
	return cmp.Or(client, application.Name)
}
