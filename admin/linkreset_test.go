package admin_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"domicile/admin"
	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// manyLinks is an organization with enough linked users for three batches.
type manyLinks struct {
	*harness
	connection *directory.Connection
	batches    int // number of commands that resets have proposed
	afterFirst func() error
}

const linkedUsers = 900

func linkedUserID(i int) directory.ResourceID { return directory.ResourceID(fmt.Sprint("user-", i)) }

func newManyLinks(t *testing.T) *manyLinks {
	m := &manyLinks{harness: newHarness(t), afterFirst: func() error { return nil }}
	m.connection, _ = m.createOrganizationWithConnection(t, "acme")
	m.Ledger.MustApplyMany(m.connection.Organization, linkedUsers, func(i int) command.Payload {
		id := linkedUserID(i)
		fields := command.UserFields{Active: true, UserName: string(id), UserNameKey: string(id), Attributes: "{}"}
		return &command.CreateUser{ID: id, Source: directory.SourceSCIM, UserFields: fields}
	})
	m.Ledger.MustApplyMany(m.connection.Organization, linkedUsers, func(i int) command.Payload {
		return &command.PutLink{Connection: m.connection.ID, Subject: fmt.Sprint("old-", i), User: linkedUserID(i)}
	})
	m.Ledger.SetBeforeApplyHook(func(c command.Command) error {
		if reset, ok := c.Payload.(*command.DeleteLink); !ok || reset.User != "" {
			return nil
		}
		if m.batches++; m.batches == 2 {
			return m.afterFirst()
		}
		return nil
	})
	return m
}

func (m *manyLinks) call() api.Call {
	return apitest.AsOperator(string(m.connection.Organization), string(m.connection.ID))
}

func (m *manyLinks) organization() *state.Organization {
	o, _ := m.Ledger.FSM.View().Organization(m.connection.Organization)
	return o
}

func (m *manyLinks) subjects() (subjects []string) {
	for link := range m.organization().Links() {
		subjects = append(subjects, link.Subject)
	}
	return subjects
}

func (m *manyLinks) countAuditEntries(t *testing.T) (n int) {
	for _, entry := range apitest.Run(t, m, api.Do.ListAudit, m.call(), api.AuditQuery{}).Rows {
		if entry.Event == "link.deleted" && entry.Detail == "all active users" {
			n++
		}
	}
	return n
}

func TestResetLinks_runsInBatchesAndKeepsNewLinks(t *testing.T) {
	m := newManyLinks(t)
	m.afterFirst = func() error {
		last := linkedUserID(linkedUsers - 1)
		m.Ledger.MustApply(m.connection.Organization, &command.DeleteLink{All: true, User: last})
		m.SignIn(t, m.connection, string(last), "new-last")
		m.SignIn(t, m.connection, string(linkedUserID(0)), "new-first")
		return nil
	}
	done := apitest.Run(t, m, api.Do.ResetLinks, m.call(), api.LinkReset{})
	if left := m.subjects(); done.Users != linkedUsers || m.batches != 3 || !slices.Equal(left, []string{"new-first", "new-last"}) {
		t.Errorf("%d users were unlinked in %d batches, and %v are left", done.Users, m.batches, left)
	}
	if n := m.countAuditEntries(t); n != 1 {
		t.Errorf("the audit log has %d entries", n)
	}
}

func TestResetLinks_canBeRepeatedAfterFailure(t *testing.T) {
	m := newManyLinks(t)
	m.afterFirst = func() error { return directory.Unavailable(time.Second, nil, "the write timed out; try again") }
	apitest.WantRejected(t, m, api.Do.ResetLinks, m.call(), directory.KindUnavailable, "", api.LinkReset{})
	left := len(m.subjects())
	if left == 0 || left == linkedUsers || m.countAuditEntries(t) != 1 {
		t.Fatalf("%d links are left, and the audit log has %d entries", left, m.countAuditEntries(t))
	}
	if done := apitest.Run(t, m, api.Do.ResetLinks, m.call(), api.LinkReset{}); done.Users != left || len(m.subjects()) > 0 {
		t.Errorf("%d of %d users were unlinked, and %d links are left", done.Users, left, len(m.subjects()))
	}
}

// punctualProposer refuses the writes of a request that has ended.
type punctualProposer struct{ command.Proposer }

func (p punctualProposer) Propose(ctx context.Context, c command.Command) (command.Result, error) {
	if err := ctx.Err(); err != nil {
		return command.Result{}, err
	}
	return p.Proposer.Propose(ctx, c)
}

func TestResetLinks_outlastsItsRequest(t *testing.T) {
	m := newManyLinks(t)
	deps := apitest.NewDeps(t, m.Harness)
	deps.Proposer = punctualProposer{deps.Proposer}
	service, err := admin.New(deps)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	m.afterFirst = func() error { cancel(); return nil }
	if _, err := api.Run(ctx, service, api.Do.ResetLinks, m.call(), api.LinkReset{}); err != nil || len(m.subjects()) > 0 {
		t.Errorf("%d links are left, and the error is %v", len(m.subjects()), err)
	}
}

func TestResetLinks_beginsWithOwners(t *testing.T) {
	m := newManyLinks(t)
	owner := linkedUserID(linkedUsers - 1)
	m.Ledger.MustApply(m.connection.Organization, &command.ChangeGrants{Put: []command.Grant{{User: owner, Role: directory.RoleOwner}}})
	m.afterFirst = func() error {
		if _, isLinked := m.organization().LinkOf(owner, m.connection.ID); isLinked {
			t.Error("the owner is not in the first batch")
		}
		return nil
	}
	apitest.Run(t, m, api.Do.ResetLinks, m.call(), api.LinkReset{})
}

func TestResetLinks_dryRunCountsWhomTheWholeCommandAffects(t *testing.T) {
	m := newManyLinks(t)
	org := m.connection.Organization
	put := command.NewPutConnection(m.connection)
	put.ClientID = "another client" // Every link is retired.
	m.Ledger.MustApply(org, put)
	for i := range 60 {
		switch user, _ := m.organization().User(linkedUserID(i)); i % 3 {
		case 0:
			m.Ledger.MustApply(org, &command.PutLink{Connection: m.connection.ID, Subject: fmt.Sprint("new-", i), User: user.ID})
		case 1:
			m.Ledger.MustApply(org, &command.DeleteLink{All: true, User: user.ID})
		default:
			fields := command.UserFieldsOf(user)
			fields.Active = false
			m.Ledger.MustApply(org, &command.ReplaceUser{ID: user.ID, UserFields: fields})
		}
	}
	before := m.organization()
	predicted := apitest.Run(t, m, api.Do.ResetLinks, m.call(), api.LinkReset{DryRun: true})
	if m.batches > 0 {
		t.Error("the dry run has proposed a command")
	}
	m.Ledger.MustApply(org, &command.DeleteLink{All: true, Connection: m.connection.ID})
	affected := 0
	for user := range before.AllUsers() {
		if !slices.Equal(before.RetiredLinksOf(user.ID), m.organization().RetiredLinksOf(user.ID)) {
			affected++
		}
	}
	if predicted.Users != affected || affected != linkedUsers-40 {
		t.Errorf("the dry run counts %d users, and the command affects %d", predicted.Users, affected)
	}
}
