package console_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/test/product/regiontest"
)

const groupGUID = "7c1e9a52-0b3d-4f6e-9d21-5a8c3e7f4b10"

// setExternalID replaces a group from putSCIMGroup with one that has an external ID and one member.
func setExternalID(f *regiontest.OrgFixture, group, id, member string) {
	f.MustSendSCIM("PUT", "/Groups/"+f.Params["group "+group], fmt.Sprintf(
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":%q,"externalId":%q,"members":[{"value":%q}]}`, group, id, member))
}

func TestGroupTeam_isNamedAndThenMovesToItsSCIMGroup(t *testing.T) {
	t.Parallel()
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	o, _ := f.ReadView().OrganizationBySlug("acme")
	for c := range o.Connections() {
		put := command.NewPutConnection(c)
		put.Groups.Name = "groups"
		f.Propose(put)
		f.Propose(&command.AddSignInGroups{
			Connection: c.ID, Created: c.Created, Claim: "groups", Groups: []command.SignInGroup{{ID: "claimed", Name: groupGUID, NameKey: groupGUID}},
		})
		break
	}
	team := string(directory.AutomaticTeamID(o.Record().ID, "claimed"))
	regiontest.WantMainText(t, f.SubmitAsOwner("/teams/"+team, url.Values{"do": {"rename"}, "name": {"<b>Sales"}}),
		"<b>Sales", "created from the group "+groupGUID)

	sam := f.ProvisionUser("sam")
	putSCIMGroup(f, "Sales EMEA", sam)
	regiontest.WantMainText(t, f.OpenPage("/rules/take-over"), "No SCIM group has")
	setExternalID(f, "Sales EMEA", groupGUID, sam)
	for _, path := range []string{"", "/rules"} {
		regiontest.WantMainText(t, f.OpenPage(path), "1 group from sign-ins now also comes from directory sync", "!another external ID")
	}
	page := f.OpenPage("/rules/take-over")
	regiontest.WantMainText(t, page, "Sales EMEA same ID <b>Sales", "1 gain access 1 lose access", "will be removed")
	regiontest.WantMainText(t, f.SubmitAsOwner("/rules/take-over", url.Values{"do": {"review"}}), "Update preview", "!gain access")
	form := regiontest.WithFormValues(regiontest.ExtractHiddenFields(page.Body), "do", "apply", "groups", "claimed")
	regiontest.WantMainText(t, f.SubmitAsOwner("/rules/take-over", form), "Enter 1 to confirm the number")
	regiontest.WantMainText(t, f.SubmitAsOwner("/rules/take-over", regiontest.WithFormValues(form, "losing", "1")),
		"Previous versions", "!now also comes")
	teams := regiontest.FetchJSON[api.UserAccess](f.Env, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/users/" + sam + "/access"}).Teams
	if len(teams) != 1 || teams[0].ID != team || teams[0].Name != "<b>Sales" {
		t.Errorf("the user has the teams %+v", teams)
	}
	regiontest.WantMainText(t, f.OpenPage("/audit"), "Teams moved to SCIM groups", groupGUID+" → Sales EMEA")
}

func TestOverview_reportsAnotherExternalIDUntilAnOwnerConfirmsWhatTheySaw(t *testing.T) {
	t.Parallel()
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	sam := f.ProvisionUser("sam")
	putSCIMGroup(f, "IT", sam)
	setExternalID(f, "IT", "first", sam)
	setExternalID(f, "IT", "second", sam)
	const path, warning = "/rules/changed-groups", "1 mapped group has another external ID"
	regiontest.WantMainText(t, f.OpenPage(""), warning)
	page := f.OpenPage(path)
	regiontest.WantMainText(t, page, "IT New members", "first second")

	setExternalID(f, "IT", "third", sam)
	page = f.SubmitAsOwner(path, regiontest.DefaultFormValues(t, page, "confirm"))
	regiontest.WantMainText(t, page, "has changed again", "first third")
	regiontest.WantMainText(t, f.SubmitAsOwner(path, regiontest.DefaultFormValues(t, f.OpenPage(path), "confirm")), "No mapped group has")
	regiontest.WantMainText(t, f.OpenPage(""), "!"+warning)
	regiontest.WantMainText(t, f.OpenPage("/audit"), "confirmed groups whose external ID had changed", "IT")
}

func TestGoogleFindings_offerToAddAnUnverifiedDomain(t *testing.T) {
	c := newGoogleConsole(t)
	c.Customer.PutUser(googletest.User{ID: "bob", Email: "bob@acme-labs.com", GivenName: "Bob", FamilyName: "Lee"})
	c.Start(true)
	regiontest.WantTexts(t, c.want(googlePage, "Domains that you have not verified 1", "Add the domain").Body, "/domains?add_domain=acme-labs.com")
}

// newFixtureWithChangedGroup gives the group IT another external ID, and Mal instead of Sam as its member.
func newFixtureWithChangedGroup(t *testing.T, prepare func(*regiontest.OrgFixture)) (f *regiontest.OrgFixture, sam, mal string) {
	f = regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	sam, mal = f.ProvisionUser("sam"), f.ProvisionUser("mal")
	putSCIMGroup(f, "IT", sam)
	setExternalID(f, "IT", "first", sam)
	prepare(f)
	setExternalID(f, "IT", "second", mal)
	return f, sam, mal
}

func fetchFromOrganization[T any](f *regiontest.OrgFixture, path string) T {
	return regiontest.FetchJSON[T](f.Env, regiontest.AdminRequest{Method: "GET", Path: f.Path + path})
}

func isInIT(f *regiontest.OrgFixture, user string) bool {
	return strings.Contains(fmt.Sprint(fetchFromOrganization[api.UserAccess](f, "/users/"+user+"/access").Teams), " IT ")
}

func TestChangedGroup_givesItsTeamToANewMemberOnlyOnceConfirmed(t *testing.T) {
	t.Parallel()
	f, sam, mal := newFixtureWithChangedGroup(t, func(*regiontest.OrgFixture) {})
	o, _ := f.ReadView().OrganizationBySlug("acme")
	group, _ := o.Group(directory.ResourceID(f.Params["group IT"]))
	team, members := "/teams/"+string(group.Team), "/teams/"+string(group.Team)+"/members"
	if isInIT(f, sam) || isInIT(f, mal) || fetchFromOrganization[api.Team](f, team).Members != 0 ||
		strings.Contains(fmt.Sprint(fetchFromOrganization[any](f, members)), mal) {
		t.Error("the team has a member")
	}
	if e := fetchFromOrganization[api.AccessExplanation](f, "/users/"+mal+"/access/explanation?of=IT"); !e.InChangedGroup {
		t.Errorf("the explanation is %+v", e)
	}
	const path = "/rules/changed-groups"
	regiontest.WantMainText(t, f.OpenPage(path), "New members get no access")
	f.SubmitAsOwner(path, regiontest.DefaultFormValues(t, f.OpenPage(path), "confirm"))
	if isInIT(f, sam) || !isInIT(f, mal) {
		t.Error("the team does not have the group's members")
	}
}

func TestChangedGroup_offersNoRestoreOfAccessThatItWithheld(t *testing.T) {
	t.Parallel()
	f, sam, mal := newFixtureWithChangedGroup(t, func(*regiontest.OrgFixture) {})
	setExternalID(f, "IT", "first", sam)
	o, _ := f.ReadView().OrganizationBySlug("acme")
	user, _ := o.User(directory.ResourceID(mal))
	for loss := range o.Losses() {
		for fact := range o.LossFactsOf(loss.Seq, user.Number) {
			t.Errorf("the user has lost %+v", fact)
		}
	}
}

func TestChangedGroup_withholdsNothingDuringAReplacement(t *testing.T) {
	t.Parallel()
	f, _, mal := newFixtureWithChangedGroup(t, func(f *regiontest.OrgFixture) {
		o, _ := f.ReadView().OrganizationBySlug("acme")
		for c := range o.Connections() {
			f.Propose(&command.StartReplacement{Connection: c.ID, Provider: "okta"})
			break
		}
	})
	if !isInIT(f, mal) {
		t.Error("the new member is not in the team")
	}
}

func TestOverview_reportsAUserNameThatTheUpgradeCouldNotTrim(t *testing.T) {
	t.Parallel()
	f := regiontest.NewAdminEnvWithLedger(t, fsmtest.New(t, regiontest.Identity, levels.V0_43)).NewOrgFixture("acme")
	const warning = "1 user name has spaces around it"
	f.ProvisionUser("sam")
	f.Propose(&command.CreateUser{ID: "padded", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: "sam ", UserNameKey: "sam ", Attributes: `{"userName":"sam ","active":true}`,
	}})
	regiontest.WantMainText(t, f.OpenPage(""), "!"+warning)
	f.Env.Ledger.MustApply("", &command.RaiseLevel{Level: levels.V0_44})
	regiontest.WantMainText(t, f.OpenPage(""), warning)
}
