package sample

import (
	"maps"
	"net/netip"
	"slices"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/oidc/match"
	"domicile/scim/schema"
	"domicile/test/tier"
)

var wednesday = time.Date(2027, 3, 3, 19, 30, 0, 0, time.UTC)

func build(t *testing.T, company *Company, now time.Time) (Data, *state.Organization) {
	t.Helper()
	data, err := Build(Options{
		Identity: state.Identity{Region: "us", Cluster: "cluster"}, Keyring: seal.GenerateKeyring(), Now: now,
		Company: company, Slug: "acme", Name: "Acme", Domain: "acme.example", Strangers: []string{"mallory@acme.example"},
		People: []Person{
			{Name: "Ada Byron", Email: "ada@acme.example", Groups: []string{company.departments[0].name, AdministratorsGroup}},
			{Name: "Edsger Wybe", Email: "edsger@acme.example", Leaves: true},
		},
		Issuer: "http://127.0.0.1:1", ClientID: "client", Algorithm: "ES256", ClientSecret: seal.NewSecret("secret"),
		Subject: func(email string) string { return "sub-" + email },
	})
	if err != nil {
		t.Fatalf("at %s: %v", now, err)
	}
	o, _ := data.View.Organization(data.Organization)
	return data, o
}

// The steps of 17 hours reach every day of the week, and times at which the offices are on different dates.
func TestBuild_tellsItsStoryAtAnyTimeOfTheWeek(t *testing.T) {
	for step := range tier.Count(1, 10) {
		now := wednesday.Add(time.Duration(step) * 17 * time.Hour)
		t.Run(now.Format("Mon 15h"), func(t *testing.T) {
			t.Parallel()
			for _, company := range []*Company{SoftwareCompany, ResearchInstitute} {
				data, o := build(t, company, now)
				view := data.View
				if err := view.Check(); err != nil || view.Level() != levels.Max || !view.Timestamp().UTC().Equal(now) {
					t.Errorf("the ledger has level %d and time %s: %v", view.Level(), view.Timestamp().UTC(), err)
				}
				if counts := o.SyncCounts(); view.MessageCount() > 0 || counts.Failures == 0 || counts.Notified != counts.Failures {
					t.Errorf("the outbox has %d messages, and the sync counts are %+v", view.MessageCount(), counts)
				}
				checkRecentEvents(t, company, o, now)
				checkQuestions(t, view, o)
			}
		})
	}
}

func checkRecentEvents(t *testing.T, company *Company, o *state.Organization, now time.Time) {
	t.Helper()
	if last := slices.Collect(o.SyncLog())[0]; last.Failed() || now.Sub(last.At.UTC()) > 15*time.Minute {
		t.Errorf("the last sync is %+v", last)
	}
	leaver, _ := o.UserByName("edsger@acme.example")
	var isLeaverRefused, isStrangerRefused bool
	for row := range o.Refusals() {
		isLeaverRefused = isLeaverRefused || row.User == leaver.ID
		isStrangerRefused = isStrangerRefused || row.Email == "mallory@acme.example"
	}
	if leaver.Active || !isLeaverRefused || !isStrangerRefused {
		t.Errorf("the leaver is active: %t, and refused: %t; the stranger is refused: %t", leaver.Active, isLeaverRefused, isStrangerRefused)
	}
	if loss := slices.Collect(o.Losses())[0]; loss.Memberships != company.emptiedGroupSize-2 || loss.Notified {
		t.Errorf("the last loss is %+v", loss)
	}
}

func checkQuestions(t *testing.T, view *state.View, o *state.Organization) {
	t.Helper()
	if holds := slices.Collect(o.Holds()); len(holds) != 1 || holds[0].Cause != directory.HoldNewAccount || !match.IsOpen(view, o, holds[0]) {
		t.Errorf("the held sign-ins are %+v", holds)
	}
	if users := maps.Collect(o.UnconfirmedUsers()); len(users) != 1 {
		t.Errorf("%d users wait for an answer", len(users))
	}
}

func TestBuild_fillsThirtyDaysWithWorkingWeeks(t *testing.T) {
	data, o := build(t, SoftwareCompany, wednesday)
	if users := o.UserCount(directory.SourceSCIM); users != 150 {
		t.Errorf("there are %d provisioned users", users)
	}
	today := data.View.Timestamp().DaysSinceEpoch()
	for day := today - directory.ActivityDays + 1; day <= today; day++ {
		date, counts := directory.StartOfDay(day).UTC(), o.ActivityOn(day)
		least, most := uint64(60), uint64(160)
		if isWeekend(date) {
			least, most = 1, 30
		}
		if signIns := counts[directory.ActivitySignIn]; signIns < least || signIns > most || counts[directory.ActivityCreated] > 5 {
			t.Errorf("%s has the counts %v", date.Format("Mon Jan 2"), counts)
		}
	}
}

func TestBuild_usesOnlyDocumentationAddresses(t *testing.T) {
	for _, company := range []*Company{SoftwareCompany, ResearchInstitute} {
		_, o := build(t, company, wednesday)
		for row := range o.SignInsAndRefusals() {
			isInRange := func(prefix string) bool {
				return netip.MustParsePrefix(prefix).Contains(netip.MustParseAddr(row.Address))
			}
			if !slices.ContainsFunc([]string{"192.0.2.0/24", "198.51.100.0/24", "203.0.113.0/24", "2001:db8::/32"}, isInRange) {
				t.Fatalf("a sign-in is from %s", row.Address)
			}
		}
	}
}

// If a document were not canonical, the first real request for the user would report changes that did not happen.
func TestBuild_storesUsersAsSCIMServiceWould(t *testing.T) {
	_, o := build(t, SoftwareCompany, wednesday)
	for user := range o.UsersBySource(directory.SourceSCIM, 0) {
		stored := user.Attributes.Text()
		parsed, _, err := schema.Parse(userType, []byte(stored), schema.Interop())
		if err != nil || string(schema.Encode(userType, parsed)) != stored {
			t.Fatalf("%s is not canonical: %v", stored, err)
		}
		if slices.ContainsFunc([]rune(user.UserName), func(r rune) bool { return r > 'z' }) {
			t.Errorf("the address %s is not ASCII", user.UserName)
		}
	}
}
