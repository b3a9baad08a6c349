package export

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"domicile/internal/api"
)

// UserOperations lists the operations that CollectUser requires. The caller needs permission for all of them.
var UserOperations = []api.Spec{
	api.Do.GetStoredUser.Spec, api.Do.DryRunScim.Spec, api.Do.GetUserAccess.Spec,
	api.Do.ListCredentials.Spec, api.Do.ListSessions.Spec, api.Do.ListSignIns.Spec,
	api.Do.ListAudit.Spec, api.Do.ListSyncLog.Spec, api.Do.GetSyncRow.Spec, api.Do.ListLosses.Spec, api.Do.GetLoss.Spec,
	api.Do.ListRetiredLinks.Spec, api.Do.GetUserActivity.Spec,
}

// UserData holds everything that a region stores about a user.
type UserData struct {
	Origin
	User api.UserWithGroups `json:"user"`
	// SCIM is the user's SCIM resource, with all attributes. It is empty unless an identity provider or an import
	// sent one.
	SCIM         json.RawMessage     `json:"scim,omitempty"`
	Attributes   []api.UserAttribute `json:"attributes,omitzero"` // in the form that applications receive
	Access       *api.UserAccess     `json:"access,omitempty"`    // for an inactive or deleted user, what would return
	Links        []api.Link          `json:"links,omitzero"`
	RetiredLinks []api.RetiredLink   `json:"retired_links,omitempty"`
	Credentials  []api.Credentials   `json:"credentials"`
	Sessions     []api.PersonSession `json:"sessions,omitzero"`
	Agents       []api.Agent         `json:"agents,omitzero"`
	LastSignIn   *time.Time          `json:"last_sign_in_at,omitempty"` // outlasts the entries in SignIns
	SignIns      []api.SignInRow     `json:"sign_ins"`
	Losses       []UserLoss          `json:"losses"`
	Audit        []api.AuditRow      `json:"audit"`
	SyncLog      []api.SyncRow       `json:"sync_log"`
	Omitted      []string            `json:"omitted,omitempty"` // fields that the caller could not read
}

// UserLoss is the user's part of a loss.
type UserLoss struct {
	Loss string `json:"loss_id"`
	api.LossOfUser
}

// userCollector holds the state of one user export.
type userCollector struct {
	source Source
	shared []api.SharedName
	*UserData
}

// CollectUser returns the data about the user with the given ID.
func CollectUser(ctx context.Context, source Source, origin Origin, id string) (*UserData, error) {
	stored, err := get(ctx, source, api.Do.GetStoredUser, id, api.None{})
	if err != nil {
		return nil, err
	}
	c := userCollector{source, stored.Shared, &UserData{
		Origin: origin, User: stored.User, SCIM: stored.SCIM, Attributes: stored.Attributes, Access: stored.Access,
		Links: stored.Links, Omitted: stored.Omitted,
	}}
	for _, collect := range []func(context.Context) error{
		c.completeSCIM, c.collectCredentials, c.collectSessions, c.collectSignIns, c.collectAudit, c.collectSyncLog,
		c.collectLosses, c.collectRetiredLinks, c.collectLastSignIn, c.collectAgents,
	} {
		if err := c.ignoreNotFound(collect(ctx)); err != nil {
			return nil, err
		}
	}
	if c.User.Unconfirmed {
		c.useOwnNames()
	}
	return c.UserData, nil
}

// useOwnNames replaces the names that the lists have looked up by the user's ID. They come from the current record,
// which may describe the next person.
func (c userCollector) useOwnNames() {
	set := func(name *string, id, own string) {
		if *name != "" && id == c.User.ID {
			*name = own
		}
	}
	shown := cmp.Or(c.User.DisplayName, c.User.UserName)
	setMentions := func(mentions []api.Mention) {
		for i := range mentions {
			set(&mentions[i].Name, mentions[i].ID, shown)
		}
	}
	for i := range c.Links {
		c.Links[i].UserName = c.User.UserName
	}
	for i := range c.RetiredLinks {
		c.RetiredLinks[i].UserName = c.User.UserName
	}
	for i := range c.Losses {
		c.Losses[i].UserName = c.User.UserName
	}
	for i := range c.SignIns {
		row := &c.SignIns[i]
		set(&row.UserName, row.User, c.User.UserName)
		set(&row.DisplayName, row.User, c.User.DisplayName)
	}
	for i := range c.Audit {
		row := &c.Audit[i]
		set(&row.ActorName, strings.TrimPrefix(row.Actor, "user:"), shown)
		set(&row.SubjectName, row.Subject, shown)
		setMentions(row.Mentions)
	}
	for i := range c.SyncLog {
		row := &c.SyncLog[i]
		set(&row.DisplayName, row.ResourceID, c.User.DisplayName)
		setMentions(row.Mentions)
	}
}

func (c userCollector) ignoreNotFound(err error) error {
	if c.source.IsNotFound(err) {
		return nil
	}
	return err
}

// wasAnothers reports whether one of the user's names stood for another user at the given time.
func (c userCollector) wasAnothers(name string, at time.Time) bool {
	return slices.ContainsFunc(c.shared, func(s api.SharedName) bool {
		return strings.EqualFold(s.Name, name) && (s.From == nil || !at.Before(*s.From)) && (s.Until == nil || at.Before(*s.Until))
	})
}

// hadEmail reports whether an address stood for the user at the given time.
func (c userCollector) hadEmail(address string, at time.Time) bool {
	isOwn := slices.ContainsFunc(c.User.Emails, func(own string) bool { return strings.EqualFold(own, address) })
	return isOwn && !c.wasAnothers(address, at)
}

// hasEmail reports whether an address stands for the user now.
func (c userCollector) hasEmail(address string) bool {
	return c.hadEmail(address, c.Time.Add(24*time.Hour)) // The caller's clock may be behind the region's.
}

// completeSCIM replaces the stored document with the resource that the identity provider sees, which also has id, meta
// and groups. If the user is deleted or unconfirmed, that resource may be another person's.
func (c userCollector) completeSCIM(ctx context.Context) error {
	if c.SCIM == nil || c.User.Source != "scim" || c.User.Deleted != nil || c.User.Unconfirmed {
		return nil
	}
	return c.source.GetSCIM(ctx, "/Users/"+url.PathEscape(cmp.Or(c.User.SCIMID, c.User.ID)), &c.SCIM)
}

func (c userCollector) collectRetiredLinks(ctx context.Context) error {
	list, err := get(ctx, c.source, api.Do.ListRetiredLinks, c.User.ID, api.None{})
	c.RetiredLinks = list.Links
	return err
}

func (c userCollector) collectLastSignIn(ctx context.Context) error {
	activity, err := get(ctx, c.source, api.Do.GetUserActivity, c.User.ID, api.None{})
	c.LastSignIn = activity.LastSignIn
	return err
}

func (c userCollector) collectCredentials(ctx context.Context) error {
	all, err := listAll(func(page api.Paging) ([]api.Credentials, api.NextPage, error) {
		list, err := get(ctx, c.source, api.Do.ListCredentials, "", page)
		return list.Credentials, list.NextPage, err
	})
	c.Credentials = slices.DeleteFunc(all, func(row api.Credentials) bool { return !c.hasEmail(row.Email) })
	return err
}

func (c userCollector) collectSessions(ctx context.Context) error {
	all, err := listAll(func(page api.Paging) ([]api.PersonSession, api.NextPage, error) {
		list, err := get(ctx, c.source, api.Do.ListSessions, "", api.SessionQuery{User: c.User.ID, Paging: page})
		return list.Sessions, list.NextPage, err
	})
	c.Sessions = slices.DeleteFunc(all, func(s api.PersonSession) bool { return s.Email != "" && !c.hasEmail(s.Email) })
	return err
}

// collectAgents tolerates a missing permission, so that exports keep working with an API key that is older than agents.
func (c userCollector) collectAgents(ctx context.Context) (err error) {
	c.Agents, err = listAll(func(page api.Paging) ([]api.Agent, api.NextPage, error) {
		list, err := get(ctx, c.source, api.Do.ListAgents, "", api.AgentQuery{User: c.User.ID, Paging: page})
		return list.Agents, list.NextPage, err
	})
	if c.source.IsForbidden(err) {
		c.Omitted = append(c.Omitted, "agents")
		return nil
	}
	return err
}

func (c userCollector) collectSignIns(ctx context.Context) (err error) {
	c.SignIns, err = searchLog(&c.User.User, func(name string, page api.Paging) ([]api.SignInRow, api.NextPage, error) {
		log, err := get(ctx, c.source, api.Do.ListSignIns, "", api.SignInQuery{User: name, Paging: page})
		for i := range log.Rows {
			log.Rows[i].Candidates = nil // The person gets the export, and must not learn about the others.
		}
		return log.Rows, log.NextPage, err
	}, func(r *api.SignInRow) (string, time.Time, bool) {
		if r.User == "" || r.Method == "break_glass" {
			// Match these rows by email address. Break-glass accounts act on behalf of the root user.
			return r.ID, r.At, c.hadEmail(r.Email, r.At) || r.Unverified && c.hadEmail(r.TypedEmail, r.At)
		}
		return r.ID, r.At, r.User == c.User.ID
	})
	return err
}

func (c userCollector) collectAudit(ctx context.Context) (err error) {
	c.Audit, err = searchLog(&c.User.User, func(name string, page api.Paging) ([]api.AuditRow, api.NextPage, error) {
		log, err := get(ctx, c.source, api.Do.ListAudit, "", api.AuditQuery{User: name, Paging: page})
		return log.Rows, log.NextPage, err
	}, func(r *api.AuditRow) (string, time.Time, bool) {
		_, actor, _ := strings.Cut(r.Actor, ":")
		return r.ID, r.At, actor == c.User.ID || r.Subject == c.User.ID || c.hadEmail(actor, r.At) || c.hadEmail(r.Subject, r.At)
	})
	for i := range c.Audit {
		if row := &c.Audit[i]; row.Actor != "user:"+c.User.ID {
			row.Address = "" // It is somebody else's personal data.
		}
	}
	return err
}

func (c userCollector) collectSyncLog(ctx context.Context) (err error) {
	c.SyncLog, err = searchLog(&c.User.User, func(name string, page api.Paging) ([]api.SyncRow, api.NextPage, error) {
		log, err := get(ctx, c.source, api.Do.ListSyncLog, "", api.SyncQuery{User: name, Paging: page})
		return log.Rows, log.NextPage, err
	}, func(r *api.SyncRow) (string, time.Time, bool) {
		if r.ResourceID == "" {
			return r.ID, r.At, strings.EqualFold(r.Name, c.User.UserName) && !c.wasAnothers(r.Name, r.At)
		}
		// A request that found no user is logged with the SCIM ID that it sent.
		return r.ID, r.At, r.ResourceID == c.User.ID && !(r.Status == http.StatusNotFound && c.wasAnothers(r.ResourceID, r.At))
	})
	if err != nil {
		return err
	}
	return runConcurrently(ctx, len(c.SyncLog), func(ctx context.Context, i int) error {
		// Fetch each entry separately, because the list omits the Document field.
		row := &c.SyncLog[i]
		err := c.source.Get(ctx, api.Do.GetSyncRow.Spec, row.ID, api.None{}, row)
		if c.describesSuccessor(row) {
			row.Name, row.Operations, row.Document = "", "", nil
		}
		return c.ignoreNotFound(err)
	})
}

// describesSuccessor reports whether an entry has the attributes of the person who got the user's SCIM record.
func (c userCollector) describesSuccessor(row *api.SyncRow) bool {
	wasReused := c.User.Unconfirmed || slices.ContainsFunc(c.shared, func(s api.SharedName) bool { return s.Name == c.User.ID })
	var sent struct {
		ExternalID string `json:"externalId"`
	}
	return wasReused && json.Unmarshal(row.Document, &sent) == nil && sent.ExternalID != "" && sent.ExternalID != c.User.ExternalID
}

func (c userCollector) collectLosses(ctx context.Context) error {
	all, err := listAll(func(page api.Paging) ([]api.Loss, api.NextPage, error) {
		list, err := get(ctx, c.source, api.Do.ListLosses, "", api.LossQuery{Paging: page})
		return list.Losses, list.NextPage, err
	})
	if err != nil {
		return err
	}
	found := make([]UserLoss, len(all))
	err = runConcurrently(ctx, len(all), func(ctx context.Context, i int) error {
		page := api.Paging{PageSize: pageSize}
		for more := true; more; more = page.PageToken != "" {
			loss, err := get(ctx, c.source, api.Do.GetLoss, all[i].ID, page)
			if err != nil {
				return c.ignoreNotFound(err)
			}
			if j := slices.IndexFunc(loss.Users, func(u api.LossOfUser) bool { return u.ID == c.User.ID }); j >= 0 {
				found[i] = UserLoss{all[i].ID, loss.Users[j]}
				break
			}
			page.PageToken = loss.NextPageToken
		}
		return nil
	})
	c.Losses = slices.DeleteFunc(found, func(l UserLoss) bool { return l.Loss == "" })
	return err
}

// searchLog returns the log rows about a user, newest first. It searches by user ID, and also by user name and email
// address because some rows have no user ID. A search by name can match other users, so the inspect callback must confirm
// each match.
func searchLog[T any](
	user *api.User, search func(name string, page api.Paging) ([]T, api.NextPage, error),
	inspect func(*T) (id string, at time.Time, matches bool),
) ([]T, error) {
	all, seen := []T{}, map[string]bool{}
	for _, name := range append([]string{user.ID, user.UserName}, user.Emails...) {
		if name == "" || seen[name] {
			continue
		}
		seen[name] = true
		rows, err := listAll(func(page api.Paging) ([]T, api.NextPage, error) { return search(name, page) })
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			if id, _, matches := inspect(&row); matches && !seen[id] {
				seen[id] = true
				all = append(all, row)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b T) int {
		_, at, _ := inspect(&a)
		_, other, _ := inspect(&b)
		return other.Compare(at)
	})
	return all, nil
}

func get[In, Out any](ctx context.Context, source Source, o api.Operation[In, Out], id string, in In) (out Out, err error) {
	err = source.Get(ctx, o.Spec, id, in, &out)
	return out, err
}

// listAll returns the rows of all pages of a list.
func listAll[T any](fetch func(api.Paging) ([]T, api.NextPage, error)) ([]T, error) {
	all, page := []T{}, api.Paging{PageSize: pageSize}
	for more := true; more; more = page.PageToken != "" {
		rows, next, err := fetch(page)
		if err != nil {
			return nil, err
		}
		all, page.PageToken = append(all, rows...), next.NextPageToken
	}
	return all, nil
}

// runConcurrently calls a function for each index from 0 to n-1, and returns the first error.
func runConcurrently(ctx context.Context, n int, run func(ctx context.Context, i int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	var next atomic.Int64
	for range min(n, Concurrency) { // Most calls need no request, and would take less time than starting a goroutine.
		group.Go(func() (err error) {
			for i := int(next.Add(1)); i <= n && err == nil; i = int(next.Add(1)) {
				err = run(ctx, i-1)
			}
			return err
		})
	}
	return group.Wait()
}
