package scim

import (
	"context"
	"io"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

const (
	// maxRejectedBody is how much of a rejected request is read to recognize a deactivation.
	maxRejectedBody = 64 << 10
	// maxFailuresForRejected leaves room in the log, so that the holder of a revoked token cannot push other failures out of it.
	maxFailuresForRejected = directory.MaxSyncFailures * 4 / 5
	// maxFailuresForDeactivations is higher, so that other writes with such a token cannot hide that a leaver still has access.
	maxFailuresForDeactivations = directory.MaxSyncFailures * 9 / 10
)

// RecordRejectedWrite adds a write that was sent with one of the organization's former bearer tokens to the sync log. Some identity
// providers never repeat a request after a 401, so a valid token alone does not make up for it. The sender is not authenticated, so
// the row has no text from the request. The path is relative to the base URL.
func (e *Engine) RecordRejectedWrite(ctx context.Context, org directory.OrganizationID, c Caller, path string, body io.Reader) {
	method, isKnown := directory.ParseSyncMethod(c.Method)
	kind, id, _ := splitPath(path)
	if !isKnown || method == directory.SyncGet || id == searchPath || path == "/"+searchPath {
		return
	}
	view, err := e.Viewer.View(ctx, state.Local())
	if err != nil {
		return
	}
	o, exists := view.Organization(org)
	if !exists || !view.Settings().AcceptsSCIMTokens(o.Record()) || o.KeptSyncFailures() >= maxFailuresForDeactivations {
		return
	}
	token, isFormer := e.findFormerToken(view, o, seal.HashToken(parseBearer(c.Authorization)))
	if !isFormer {
		return
	}
	r := e.newRequest(Actor{Organization: org, Token: token}, method, "", kind)
	r.id, r.lastOrganization = id, o
	r.body.raw, _ = io.ReadAll(io.LimitReader(body, maxRejectedBody))
	if row := r.newSyncRowForFormerToken(); o.KeptSyncFailures() < maxFailuresForRejected || isUnreportedDeactivation(o, &row) {
		e.Recorder.Add(org, row)
	}
}

// isUnreportedDeactivation reports whether a row is a failed deactivation, unless the newest row about its user is one too.
func isUnreportedDeactivation(o *state.Organization, row *directory.SyncRow) bool {
	if !row.IsFailedDeactivation() {
		return false
	}
	for earlier := range o.FindSyncRows(state.LogQuery{Keys: state.TextKeys(string(row.ID))}) {
		if earlier.ID == row.ID {
			return !earlier.IsFailedDeactivation()
		}
	}
	return true
}

// findFormerToken returns the ID of a bearer token that has ended, unless an owner has marked it as retired.
func (e *Engine) findFormerToken(view *state.View, o *state.Organization, hash directory.Hash) (directory.TokenID, bool) {
	if c, ok := o.RetiredCredential(hash); ok {
		return directory.TokenID(c.ID), c.Kind == directory.CredentialBearerToken && !c.IsMarked && e.now() < c.Expires()
	}
	token, ok := view.TokenByHash(hash) // An expired token has no record until the ledger's next entry.
	if !ok {
		return "", false
	}
	return token.ID, token.Organization == o.Record().ID && token.Kind == directory.TokenBearer && token.Expired(e.now())
}

func (r *request) newSyncRowForFormerToken() directory.SyncRow {
	row := directory.SyncRow{
		At: r.now(), Actor: r.actorName(), Resource: r.kind.String(), SyncNote: r.note, Status: statusUnauthorized,
		Detail: directory.Errorf(directory.KindUnauthenticated, "",
			"the request used a token that no longer works; send the change again from the identity provider").Detail,
	}
	if r.kind == kinds {
		return row
	}
	switch found, isVisible := findRecord(r.lastOrganization, r.kind, r.id); {
	case !isVisible:
	case r.kind == Users:
		row.ID, row.Name = found.user.ID, found.user.UserName
	default:
		row.ID, row.Name = found.group.ID, found.group.DisplayName
	}
	if _, ok := r.findStillActiveUser(); ok {
		row.Detail = directory.NotDeactivated + row.Detail
	}
	return row
}
