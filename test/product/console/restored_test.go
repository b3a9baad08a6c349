package console_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"sync/atomic"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

// salesLoss is an organization in which Sam and Sue have lost the group Sales.
type salesLoss struct {
	*regiontest.OrgFixture
	sam, sue, group, id, page string
}

func newSalesLoss(t *testing.T) *salesLoss {
	l := &salesLoss{OrgFixture: regiontest.NewAdminEnv(t).NewOrgFixture("acme")}
	l.sam, l.sue = l.ProvisionUser("sam"), l.ProvisionUser("sue")
	l.group = l.MustSendSCIM("POST", "/Groups", l.sales(true))["id"].(string)
	l.MustSendSCIM("PUT", "/Groups/"+l.group, l.sales(false))
	l.id = regiontest.FetchJSON[api.Losses](l.Env, regiontest.AdminRequest{Method: "GET", Path: l.Path + "/losses"}).Losses[0].ID
	l.page = "/restore/" + l.id
	return l
}

func (l *salesLoss) sales(withMembers bool) string {
	members := ""
	if withMembers {
		members = `{"value":"` + l.sam + `"},{"value":"` + l.sue + `"}`
	}
	return `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"Sales","members":[` + members + `]}`
}

func (l *salesLoss) teamsOf(user string) []api.UserInTeam {
	return regiontest.FetchJSON[api.UserAccess](l.Env, regiontest.AdminRequest{Method: "GET", Path: l.Path + "/users/" + user + "/access"}).Teams
}

// confirm submits a form, checks the texts of the question, and answers it.
func (l *salesLoss) confirm(t *testing.T, page string, form url.Values, texts ...string) {
	t.Helper()
	question := askOwner(l.OrgFixture, page, form)
	regiontest.WantMainText(t, question, texts...)
	l.SubmitAsOwner(page, regiontest.DefaultFormValues(t, question, form.Get("do")))
}

func TestRestoredAccess_isPreviewedAndRemovedForSelectedUsers(t *testing.T) {
	l := newSalesLoss(t)
	l.confirm(t, l.page, url.Values{"do": {"restore-all"}, "users": {l.sam}}, "sue: Member in the team Sales")
	l.confirm(t, l.page, url.Values{"do": {"end"}, "users": {l.sam}}, "1 user will lose a team or a role.", "!All users")
	if len(l.teamsOf(l.sam)) != 0 || len(l.teamsOf(l.sue)) != 1 {
		t.Errorf("Sam has %v and Sue has %v", l.teamsOf(l.sam), l.teamsOf(l.sue))
	}
	regiontest.WantMainText(t, l.OpenPage("/audit"), "restored lost access for", "removed the restored access of", "Sales")
}

func TestRestoredAccess_isRemovedOnThePagesOfUsersAndTeams(t *testing.T) {
	l := newSalesLoss(t)
	l.confirm(t, l.page, url.Values{"do": {"restore-all"}})
	for user, page := range map[string]string{l.sam: "/people/" + l.sam, l.sue: "/teams/" + l.teamsOf(l.sue)[0].ID} {
		regiontest.WantTexts(t, l.OpenPage(page).Body, "Remove restored access", `name="loss" value="`+l.id+`"`)
		l.confirm(t, page, url.Values{"do": {"end-restored"}, "loss": {l.id}, "user": {user}}, "1 user will lose a team or a role.")
		if teams := l.teamsOf(user); len(teams) != 0 {
			t.Errorf("after the removal on %s, the user has %v", page, teams)
		}
	}
}

func TestRestoredAccess_isExtendedOrMadeManualForSelectedUsers(t *testing.T) {
	l := newSalesLoss(t)
	l.confirm(t, l.page, url.Values{"do": {"restore-all"}})
	first := *l.teamsOf(l.sue)[0].Reasons[0].Expires
	l.Env.Ledger.Advance(time.Minute)
	l.confirm(t, l.page, url.Values{"do": {"make-manual"}, "users": {l.sam}})
	l.confirm(t, l.page, url.Values{"do": {"extend"}}, "All users whose access was restored")
	sam, sue := l.teamsOf(l.sam)[0].Reasons, l.teamsOf(l.sue)[0].Reasons
	if len(sam) != 1 || sam[0].Kind != "grant" || sam[0].Expires != nil || !sue[0].Restored || !sue[0].Expires.After(first) {
		t.Errorf("Sam has %+v and Sue has %+v", sam, sue)
	}
}

func TestRestoredAccess_saysWhenThereIsNothingToRestore(t *testing.T) {
	l := newSalesLoss(t)
	l.Env.Server.Client().Jar, _ = cookiejar.New(nil) // The result arrives in a cookie.
	l.MustSendSCIM("PUT", "/Groups/"+l.group, l.sales(true))
	regiontest.WantTexts(t, l.SubmitAsOwner(l.page, url.Values{"do": {"restore-all"}}).Body, "Nothing to restore.")
}

func TestRestoredAccess_overviewWarnsOfItsEndDespiteManyNewerLosses(t *testing.T) {
	l := newSalesLoss(t)
	l.confirm(t, l.page, url.Values{"do": {"restore-all"}})
	regiontest.WantMainText(t, l.OpenPage(""), "!Restored access starts to end")
	lose := func(actor, user string) uint64 {
		role := []command.Grant{{
			User: directory.ResourceID(user), Role: directory.RoleAdministrator, Expires: directory.Time(time.Now().Add(48 * time.Hour).UnixMicro()),
		}}
		l.Propose(&command.ChangeGrants{Put: role})
		result, err := l.Env.Ledger.Propose(t.Context(), command.Command{Organization: l.ID, Actor: actor, Payload: &command.ChangeGrants{Drop: role}})
		if err != nil {
			t.Fatal(err)
		}
		return result.Seq
	}
	l.Propose(&command.RestoreLoss{Loss: lose("operator", l.sam), Users: []directory.ResourceID{directory.ResourceID(l.sam)}})
	for i := range 50 { // Each actor has a loss of its own.
		lose(fmt.Sprint("operator:", i), l.sue)
	}
	if first := regiontest.FetchJSON[api.Losses](l.Env, regiontest.AdminRequest{Method: "GET", Path: l.Path + "/losses"}); first.NextPageToken == "" {
		t.Fatalf("there are only %d losses", len(first.Losses))
	}
	regiontest.WantMainText(t, l.OpenPage(""), "Restored access starts to end")
}

// deadlineLedger records the deadline of the last proposal.
type deadlineLedger struct {
	admintest.ReleaseLedger
	deadline atomic.Value
}

func (l *deadlineLedger) Propose(ctx context.Context, c command.Command) (command.Result, error) {
	deadline, _ := ctx.Deadline()
	l.deadline.Store(deadline)
	return l.ReleaseLedger.Propose(ctx, c)
}

// Restoring the access of 100,000 users can take longer than an ordinary request may.
func TestRestoredAccess_onlyRestoringHasTheTimeoutOfSlowOperations(t *testing.T) {
	l := newSalesLoss(t)
	ledger := &deadlineLedger{ReleaseLedger: admintest.ReleaseLedger{Ledger: l.Env.Ledger}}
	l.Env.Parts.Ledger = ledger
	l.Env.ReplaceNodes(2)
	timeLeftFor := func(action string) time.Duration {
		l.confirm(t, l.page, url.Values{"do": {action}})
		return time.Until(ledger.deadline.Load().(time.Time))
	}
	if restore, end := timeLeftFor("restore-all"), timeLeftFor("end"); restore < api.SlowTimeout/2 || end > time.Minute {
		t.Errorf("restoring had %s, and ending had %s", restore, end)
	}
}

func TestRestoredAccess_thatWasEndedOnPurposeIsSettled(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	var users []string
	for _, name := range []string{"dan", "eve", "fay", "gus", "hal"} {
		users = append(users, f.ProvisionUser(name))
	}
	putSCIMGroup(f, "Sales", users...)
	l := &salesLoss{OrgFixture: f, group: f.Params["group Sales"]}
	l.MustSendSCIM("PUT", "/Groups/"+l.group, l.sales(false))
	unresolved := func() []api.Loss {
		return regiontest.FetchJSON[api.Losses](l.Env, regiontest.AdminRequest{Method: "GET", Path: l.Path + "/losses?unresolved=true"}).Losses
	}
	page, dan, eve := "/restore/"+unresolved()[0].ID, users[0], users[1]
	l.confirm(t, page, url.Values{"do": {"restore-all"}})
	l.confirm(t, page, url.Values{"do": {"end"}, "users": {dan}})
	l.MustSendSCIM("PATCH", "/Groups/"+l.group+"?attributes=id", `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],`+
		`"Operations":[{"op":"remove","path":"members","value":[{"value":"`+eve+`"}]}]}`)
	if left := unresolved(); len(left) > 0 {
		t.Errorf("the overview still lists %+v", left)
	}
	regiontest.WantMainText(t, l.OpenPage(page), "Sales · ended on purpose", "only for users whom you select")

	l.SubmitAsOwner(page, url.Values{"do": {"restore-all"}, "sure": {"true"}})
	if len(l.teamsOf(dan))+len(l.teamsOf(eve)) > 0 {
		t.Errorf("Dan has %v and Eve has %v", l.teamsOf(dan), l.teamsOf(eve))
	}
	l.confirm(t, page, url.Values{"do": {"restore"}, "users": {dan}}, "dan: Member in the team Sales")
	if len(l.teamsOf(dan)) != 1 || len(l.teamsOf(eve)) != 0 {
		t.Errorf("Dan has %v and Eve has %v", l.teamsOf(dan), l.teamsOf(eve))
	}
}

func TestUserPage_listsAndRemovesAnOverrideInATeamThatIsGone(t *testing.T) {
	l := newSalesLoss(t)
	l.MustSendSCIM("PUT", "/Groups/"+l.group, l.sales(true))
	team, page := l.teamsOf(l.sam)[0].ID, "/people/"+l.sam
	member := l.Path + "/teams/" + team + "/members/" + l.sam
	override := regiontest.AdminRequest{Method: "PUT", Path: member, Body: `{"role":"member","override":true}`}
	l.Env.MustDo(http.StatusOK, override)
	regiontest.WantMainText(t, l.OpenPage(page), "!Role overrides in other teams")
	l.MustSendSCIM("PUT", "/Groups/"+l.group, l.sales(false))
	l.Env.MustDo(http.StatusConflict, override)
	l.MustSendSCIM("DELETE", "/Groups/"+l.group, "")
	regiontest.WantMainText(t, l.OpenPage(page), "Not in any team.", "Role overrides in other teams", "Sales Member set manually")

	l.confirm(t, page, url.Values{"do": {"end-override"}, "team": {team}}, "their groups decide their role")
	regiontest.WantMainText(t, l.OpenPage(page), "!Role overrides in other teams")
	l.Env.MustDo(http.StatusNotFound, regiontest.AdminRequest{Method: "DELETE", Path: member})
}
