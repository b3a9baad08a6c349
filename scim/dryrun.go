package scim

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/scim/patch"
	"domicile/scim/schema"
)

// Operations lists those of the API that the engine runs.
func (e *Engine) Operations() []api.Handler {
	return []api.Handler{api.Bind(api.Do.DryRunScim, e.DryRun), api.Bind(api.Do.ReplaySyncRow, e.Replay)}
}

// DryRun returns what a request of the organization's identity provider would do now, by running the same code and rules.
// Nothing is written, and no events or e-mails are sent. A request that would be refused is a result, not an error. Errors:
// KindNotFound if there is no such organization, KindUnavailable.
func (e *Engine) DryRun(ctx context.Context, call api.Call, t api.ScimTrial) (api.ScimRehearsal, error) {
	if e.Try == nil {
		return api.ScimRehearsal{}, errors.New("scim: no dry runs without Try")
	}
	v, o, err := e.loadOrganization(ctx, call)
	if err != nil {
		return api.ScimRehearsal{}, err
	}
	actor, err := e.newActor(o)
	if err != nil {
		return api.ScimRehearsal{}, err
	}
	tempLedger := &dryRunLedger{try: e.Try, view: v, organization: o.Record().ID, staged: make(map[directory.ChangeID]stagedMembers)}
	dry := Engine{e.Deps, e.sharedState, true}
	dry.Proposer, dry.Viewer, dry.Recorder, dry.Metrics = tempLedger, tempLedger, nil, nil
	response, err := dry.dispatch(ctx, actor, t)
	out := api.ScimRehearsal{Effects: tempLedger.effects}
	if err != nil {
		scimErr := ToError(err)
		if scimErr.Status >= statusInternal {
			return api.ScimRehearsal{}, err
		}
		out.Status, out.Body = scimErr.Status, scimErr.Body()
		return out, nil
	}
	out.Status = response.Status
	if json.Valid(response.Body) {
		out.Body = bytes.Clone(response.Body)
	}
	for _, quirk := range response.Quirks {
		out.Quirks = append(out.Quirks, quirk.Name())
	}
	response.Release()
	return out, nil
}

// loadOrganization returns a confirmed view and an organization in it. Errors: KindNotFound, KindUnavailable.
func (e *Engine) loadOrganization(ctx context.Context, call api.Call) (*state.View, *state.Organization, error) {
	v, err := e.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, nil, err
	}
	o, ok := v.Organization(directory.OrganizationID(call.Organization))
	if !ok {
		return nil, nil, directory.Errorf(directory.KindNotFound, "", "there is no such organization")
	}
	return v, o, nil
}

// dispatch is to a trial what the routes are to a request.
func (e *Engine) dispatch(ctx context.Context, a Actor, t api.ScimTrial) (Response, error) {
	path, query, _ := strings.Cut(t.Path, "?")
	q, err := ParseQuery(query)
	if err != nil {
		return Response{}, err
	}
	path, c := strings.Trim(path, "/"), Conditions{IfMatch: t.IfMatch}
	kind, id := kinds, path
	if path != "" && path != bulkPath && path != searchPath {
		if kind, id, err = splitPath(path); err != nil {
			return Response{}, err
		}
	}
	switch hasID := id != ""; {
	case t.Method == "POST" && path == bulkPath:
		return e.Bulk(ctx, a, t.Body)
	case t.Method == "POST" && id == searchPath:
		return e.Search(ctx, a, kind, t.Body)
	case t.Method == "GET" && !hasID:
		return e.List(ctx, a, kind, q)
	case kind == kinds:
	case t.Method == "GET":
		return e.Get(ctx, a, kind, id, q, c)
	case t.Method == "POST" && !hasID:
		return e.Create(ctx, a, kind, t.Body, q)
	case t.Method == "PUT" && hasID:
		return e.Replace(ctx, a, kind, id, t.Body, q, c)
	case t.Method == "PATCH" && hasID:
		return e.Patch(ctx, a, kind, id, t.Body, q, c)
	case t.Method == "DELETE" && hasID:
		return e.Delete(ctx, a, kind, id, c)
	}
	return Response{}, &Error{Status: statusMethodNotAllowed, Detail: schema.Quote(t.Method) + " is not possible on " + schema.Quote(t.Path)}
}

// bulkPath is the path of Bulk requests below the base URL.
const bulkPath = "Bulk"

// Replay is the dry run of a request that the sync log tells of: what would it do now? A PATCH is replayed as it was
// understood. Errors as of DryRun; KindNotFound without such a row, KindInvalid where the row is not of a request or does
// not have all of it any more.
func (e *Engine) Replay(ctx context.Context, call api.Call, _ api.None) (api.ScimRehearsal, error) {
	_, o, err := e.loadOrganization(ctx, call)
	if err != nil {
		return api.ScimRehearsal{}, err
	}
	seq, ordinal, ok := directory.ParsePair(call.ID)
	row, found := o.SyncRow(seq, ordinal)
	if !ok || !found {
		return api.ScimRehearsal{}, directory.Errorf(directory.KindNotFound, "", "there is no row %q in the sync log, or not any more", call.ID)
	}
	t, err := requestFromRow(row)
	if err != nil {
		return api.ScimRehearsal{}, err
	}
	return e.DryRun(ctx, call, t)
}

// requestFromRow makes the request again that a row tells of.
func requestFromRow(row *directory.SyncRow) (api.ScimTrial, error) {
	t := api.ScimTrial{Method: row.Method.String(), Body: []byte(row.Document)}
	for kind := range kinds {
		if kind.String() == row.Resource {
			t.Path = kind.endpoint()
		}
	}
	if row.Method != directory.SyncPost && row.ID != "" {
		t.Path += "/" + string(row.ID)
	}
	complete := len(t.Body) > 0
	switch row.Method {
	case directory.SyncGet:
		query := queryStringFromLog(row.Operations)
		t.Path, t.Body = t.Path+"?"+query, nil
		complete = query != "" || row.ID != "" // of a question it keeps what chooses and orders; of none of that, nothing
	case directory.SyncDelete:
		t.Body, complete = nil, true
	case directory.SyncPatch:
		if ops := row.Operations; strings.HasPrefix(ops, "[") && strings.HasSuffix(ops, "]") && !strings.Contains(ops, "…") {
			t.Body, complete = []byte(`{"schemas":["`+patch.URN+`"],"Operations":`+ops+`}`), true
		} else {
			complete = complete && row.Failed()
		}
	case directory.SyncPost:
		if row.Resource == "" {
			t.Path = bulkPath
		}
	case directory.SyncPut:
	default:
		return api.ScimTrial{}, directory.Errorf(directory.KindInvalid, "", "only requests of the identity provider can be replayed")
	}
	if row.Status == statusPreconditionFailed { // If-Match is not kept, and without it the request means something else
		complete = false
	}
	if !complete {
		return api.ScimTrial{}, directory.Errorf(directory.KindInvalid, "", "the sync log does not have the whole request any more")
	}
	return t, nil
}

// dryRunLedger is a ledger that exists for one dry run: it begins with a view, and every command makes the next one.
type dryRunLedger struct {
	try          func(*state.View, command.Command) (command.Result, *state.View)
	organization directory.OrganizationID

	mu      sync.Mutex // guards what follows
	view    *state.View
	staged  map[directory.ChangeID]stagedMembers
	effects []api.ScimEffect
}

// stagedMembers are the members of a large change, as they were sent.
type stagedMembers struct{ add, remove []directory.ResourceID }

// View implements state.Viewer.
func (l *dryRunLedger) View(context.Context, state.Freshness) (*state.View, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.view, nil
}

// Propose implements command.Proposer.
func (l *dryRunLedger) Propose(_ context.Context, c command.Command) (command.Result, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	result, next := l.try(l.view, c)
	if err := result.Err(); err != nil {
		return result, err
	}
	if part, ok := c.Payload.(*command.StageMembers); ok {
		change := l.staged[part.Change] // whose parts come in any order
		change = stagedMembers{append(change.add, part.Add...), append(change.remove, part.Remove...)}
		slices.Sort(change.add)
		slices.Sort(change.remove)
		l.staged[part.Change] = change
	} else if c.Note != nil {
		l.effects = append(l.effects, l.describeEffect(&c, result))
	}
	l.view = next
	return result, nil
}

// describeEffect tells what a command did to the view before it.
func (l *dryRunLedger) describeEffect(c *command.Command, result command.Result) api.ScimEffect {
	effect := api.ScimEffect{
		Method: c.Note.Method.String(), Changed: result.Changed, Attributes: c.Note.Changes, Operations: c.Note.Operations,
		Resource: Users.String(),
	}
	o, _ := l.view.Organization(l.organization)
	switch p := c.Payload.(type) {
	case *command.CreateUser:
		effect.ID, effect.Name = string(p.ID), p.UserName
	case *command.ReplaceUser:
		effect.ID, effect.Name = string(p.ID), p.UserName
	case *command.DeleteUser:
		effect.ID, effect.Name = string(p.ID), lookupName(o, Users, p.ID)
	case *command.CreateGroup:
		effect.Resource, effect.ID, effect.Name = Groups.String(), string(p.ID), p.DisplayName
		effect.Added = idStrings(slices.Concat(p.Members, l.staged[p.Staged].add))
	case *command.UpdateGroup:
		effect.Resource, effect.ID, effect.Name = Groups.String(), string(p.ID), lookupName(o, Groups, p.ID)
		if p.Fields != nil {
			effect.Name = p.Fields.DisplayName
		}
		change := l.staged[p.Staged]
		effect.Added = filterByMembership(o, p.ID, slices.Concat(p.Add, change.add), false)
		effect.Removed = filterByMembership(o, p.ID, slices.Concat(p.Remove, change.remove), true)
	case *command.DeleteGroup:
		effect.Resource, effect.ID, effect.Name = Groups.String(), string(p.ID), lookupName(o, Groups, p.ID)
	}
	return effect
}

func lookupName(o *state.Organization, kind Kind, id directory.ResourceID) string {
	if r, ok := findRecord(o, kind, string(id)); ok {
		return r.uniqueName()
	}
	return ""
}

// filterByMembership picks those of a list that are members of a group, or those that are not.
func filterByMembership(o *state.Organization, group directory.ResourceID, ids []directory.ResourceID, isMember bool) []string {
	g, ok := o.Group(group)
	if !ok {
		return nil
	}
	var matched []directory.ResourceID
	for _, id := range ids {
		if n, ok := o.Number(id); ok && o.IsMember(g.Number, n) == isMember {
			matched = append(matched, id)
		}
	}
	return idStrings(matched)
}

func idStrings(ids []directory.ResourceID) []string {
	out := make([]string, len(ids))
	for i, id := range ids {
		out[i] = string(id)
	}
	return out
}
