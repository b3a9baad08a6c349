package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/oidc/oidctest"
	"domicile/test/region"
)

// googleFixture is an organization that the old release syncs from a stand-in for Google. Each account is named after its history,
// and that name is also its ID.
type googleFixture struct {
	google   *googletest.Server
	customer *googletest.Customer
	region   *region.Region
	login    string // URL of the sign-in page
	org      region.Organization
	hasHolds bool     // whether the old release asks an owner about doubtful accounts
	before   []string // what describe returned on the old release
}

const googleDomain = "workspace.example"

func googleAddress(name string) string { return name + "@" + googleDomain }

func newGoogleFixture(from release) (*googleFixture, error) {
	google, err := googletest.New(googletest.Config{})
	if err != nil {
		return nil, err
	}
	google.SetClient("workspace", clientSecret)
	return &googleFixture{google: google, customer: google.AddCustomer("C0upgrade"), hasHolds: from.hasHolds}, nil
}

func (f *googleFixture) call(ctx context.Context, method, path string, body, out any) error {
	return f.region.CallAdmin(ctx, f.region.Nodes[0], method, "/organizations/"+f.org.ID+path, body, out)
}

func (f *googleFixture) putGroup(name string, members ...string) {
	f.customer.PutGroup(googletest.Group{ID: name, Name: name, Email: googleAddress(name), Members: members})
}

func (f *googleFixture) setUp(ctx context.Context, r *region.Region, login string) (err error) {
	f.region, f.login = r, login
	if f.org, err = r.NewOrganization(ctx, r.Nodes[0], "workspace", "", googleDomain); err != nil {
		return err
	}
	staff := []string{
		"admin", "linked", "suspended", "deleted", "deactivated", "removed", "erased", "converted",
		"namesake", "former", "predecessor", "recreated", "mixed-up", "colleague", "deselected",
	}
	for _, name := range append(staff, "outside") {
		f.customer.PutUser(googletest.User{ID: name, Email: googleAddress(name), GivenName: name, Admin: name == "admin"})
	}
	f.putGroup("staff", staff...)
	f.putGroup("project", "admin", "linked", "recreated")
	for _, step := range []func(context.Context) error{f.provisionBySCIM, f.start, f.answerQuestions, f.removeUsers} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	f.putGroup("staff", staff[:len(staff)-1]...)
	if _, err := f.run(ctx); err != nil {
		return err
	}
	f.before, err = f.describe(ctx)
	return errors.Join(err, f.checkActive(ctx, map[string]bool{
		"linked": true, "outside": true, "recreated": true, "mixed-up": true, "colleague": true, "namesake": true,
		"suspended": false, "deleted": false, "deactivated": false, "deselected": false, "former": false,
	}))
}

// provisionBySCIM leaves what an earlier identity provider can: a user who has only an account's address, a leaver, and two users
// whose externalId is not the ID of the account that they have signed in with.
func (f *googleFixture) provisionBySCIM(ctx context.Context) error {
	err := f.call(ctx, http.MethodPost, "/connections", map[string]any{
		"issuer": directory.GoogleIssuer, "client_id": "workspace", "client_secret": clientSecret, "just_in_time": true,
	}, nil)
	paths := map[string]string{}
	put := func(name, externalID string, active bool) error {
		var created struct{ ID string }
		method := http.MethodPost
		if paths[name] != "" {
			method = http.MethodPut
		}
		err := f.org.SCIMClient(f.region.Nodes[0]).Do(ctx, method, "/Users"+paths[name], map[string]any{
			"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": googleAddress(name), "externalId": externalID,
			"active": active, "emails": []map[string]any{{"value": googleAddress(name), "primary": true}},
		}, &created)
		paths[name] = "/" + created.ID
		return err
	}
	err = errors.Join(err, put("namesake", "00u1", true), put("former", "00u2", false),
		put("predecessor", "predecessor", true), put("mixed-up", "mixed-up", true))
	for _, name := range []string{"linked", "outside", "predecessor", "mixed-up"} {
		err = errors.Join(err, f.signIn(ctx, name))
	}
	f.customer.UpdateUser("predecessor", func(u *googletest.User) { u.Deleted = true })
	var list struct {
		Tokens []struct{ ID string } `json:"scim_tokens"`
	}
	err = errors.Join(err, put("predecessor", "recreated", true), put("mixed-up", "colleague", true),
		f.call(ctx, http.MethodGet, "/scim-tokens", nil, &list))
	for _, token := range list.Tokens {
		err = errors.Join(err, f.call(ctx, http.MethodDelete, "/scim-tokens/"+token.ID, nil, nil))
	}
	return err
}

func (f *googleFixture) signIn(ctx context.Context, name string) error {
	resp, trail, err := oidctest.NewBrowser(nil).SignIn(ctx, f.login, googleAddress(name), googletest.Password)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("the sign-in of %s ended with status %d: %v", name, resp.StatusCode, trail)
	}
	return nil
}

// start consents, selects the groups, and approves the first plan.
func (f *googleFixture) start(ctx context.Context) error {
	if err := f.consent(ctx); err != nil {
		return err
	}
	err := f.call(ctx, http.MethodPatch, "/google-sync", map[string]any{"everybody": false, "groups": []string{"staff", "project"}}, nil)
	sync, runErr := f.run(ctx)
	if err = errors.Join(err, runErr, f.call(ctx, http.MethodPost, "/google-sync/approve", api.GoogleApproval{Plan: sync.Plan}, nil)); err != nil {
		return err
	}
	_, err = f.run(ctx)
	return err
}

func (f *googleFixture) consent(ctx context.Context) error {
	var link struct{ URL string }
	if err := f.region.CallAdmin(ctx, f.region.Nodes[0], http.MethodPost, "/console-links", nil, &link); err != nil {
		return err
	}
	browser := oidctest.NewBrowser(nil)
	post := func(address, form string) (location string, err error) {
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, address, strings.NewReader(form))
		if err != nil {
			return "", err
		}
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		req.Header.Set("Sec-Fetch-Site", "same-origin")
		resp, err := browser.Do(req)
		if err != nil {
			return "", err
		}
		return resp.Header.Get("Location"), resp.Body.Close()
	}
	if _, err := post(link.URL, ""); err != nil {
		return err
	}
	start, err := post(strings.TrimSuffix(f.login, "/login")+"/console/workspace/google-sync", "do=connect")
	if err != nil || !strings.HasPrefix(start, f.google.URL()+"/") {
		return errors.Join(err, fmt.Errorf("the consent starts at %q", start))
	}
	resp, _, err := browser.SignIn(ctx, start, googleAddress("admin"), googletest.Password)
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

// answerQuestions confirms what releases without holds assume: an account belongs to the user who has its ID as externalId.
func (f *googleFixture) answerQuestions(ctx context.Context) error {
	if !f.hasHolds {
		return nil
	}
	for _, name := range []string{"recreated", "colleague"} {
		holds, err := f.listHolds(ctx)
		if err != nil {
			return err
		}
		answer := map[string]any{"answer": "same_person", "version": holds[name].Version}
		if err := f.call(ctx, http.MethodPost, "/held-sign-ins/"+holds[name].ID+"/resolve", answer, nil); err != nil {
			return fmt.Errorf("answer the question about %s: %w", name, err)
		}
	}
	_, err := f.run(ctx)
	return err
}

// listHolds returns the open questions by the account's name.
func (f *googleFixture) listHolds(ctx context.Context) (map[string]api.Hold, error) {
	var list api.Holds
	err := f.call(ctx, http.MethodGet, "/held-sign-ins", nil, &list)
	holds := make(map[string]api.Hold)
	for _, hold := range list.Holds {
		holds[hold.Account.Subject] = hold
	}
	return holds, err
}

// removeUsers takes access away in each way that Google and an owner can.
func (f *googleFixture) removeUsers(ctx context.Context) error {
	f.customer.UpdateUser("suspended", func(u *googletest.User) { u.Suspended = true })
	f.customer.UpdateUser("deleted", func(u *googletest.User) { u.Deleted = true })
	users, err := f.listUsers(ctx, "")
	if err != nil {
		return err
	}
	conversion := api.UserConversion{To: "invited"}
	for _, name := range []string{"deactivated", "removed", "erased", "converted"} {
		conversion.IDs = append(conversion.IDs, users[name].ID)
	}
	return errors.Join(
		f.call(ctx, http.MethodPost, "/users/convert", conversion, nil),
		f.call(ctx, http.MethodPatch, "/users/"+users["deactivated"].ID, map[string]any{"active": false}, nil),
		f.call(ctx, http.MethodDelete, "/users/"+users["removed"].ID, nil, nil),
		f.call(ctx, http.MethodDelete, "/users/"+users["erased"].ID+"?erase=true", nil, nil),
	)
}

// run requests a run, and waits until it has succeeded.
func (f *googleFixture) run(ctx context.Context) (sync api.GoogleSync, err error) {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	for err = f.call(ctx, http.MethodPost, "/google-sync/run", nil, &sync); err == nil && sync.Running; {
		sync = api.GoogleSync{}
		err = errors.Join(sleep(ctx, 50*time.Millisecond), f.call(ctx, http.MethodGet, "/google-sync", nil, &sync))
	}
	if err == nil && sync.Failure != "none" {
		err = fmt.Errorf("the run has failed: %+v", sync)
	}
	return sync, err
}

// listUsers returns the members of a group, or all users if its ID is empty. The keys are the user names without the domain.
func (f *googleFixture) listUsers(ctx context.Context, group string) (map[string]api.User, error) {
	var page api.Users
	err := f.call(ctx, http.MethodGet, "/users?group="+group, nil, &page)
	users := make(map[string]api.User)
	for _, user := range page.Users {
		users[strings.TrimSuffix(user.UserName, "@"+googleDomain)] = user
	}
	return users, err
}

// describe returns a line for each user and each membership. Any write to a user changes their line.
func (f *googleFixture) describe(ctx context.Context) (lines []string, err error) {
	var page api.Groups
	if err := f.call(ctx, http.MethodGet, "/groups", nil, &page); err != nil {
		return nil, err
	}
	for _, group := range append(page.Groups, api.Group{DisplayName: "everybody"}) {
		users, err := f.listUsers(ctx, group.ID)
		if err != nil {
			return nil, err
		}
		for name, u := range users {
			lines = append(lines, fmt.Sprintln(group.DisplayName, name, u.ID, u.ExternalID, u.Source, u.Active, u.Role, u.Modified))
		}
	}
	slices.Sort(lines)
	return lines, nil
}

func (f *googleFixture) checkActive(ctx context.Context, want map[string]bool) error {
	users, err := f.listUsers(ctx, "")
	for name, active := range want {
		if user, ok := users[name]; !ok || user.Active != active {
			err = errors.Join(err, fmt.Errorf("%s is %+v, want active: %t", name, user, active))
		}
	}
	return err
}

// checkNobodyChanges runs the sync twice, because the first run stores the bindings that the second follows.
func (f *googleFixture) checkNobodyChanges(ctx context.Context) error {
	for range 2 {
		sync, err := f.run(ctx)
		after, describeErr := f.describe(ctx)
		if err = errors.Join(err, describeErr); err != nil {
			return err
		}
		if len(sync.Applied)+len(sync.Waiting)+len(sync.Problems) > 0 || !slices.Equal(after, f.before) {
			return fmt.Errorf("the run ended with %+v\nbefore:\n%safter:\n%s", sync, strings.Join(f.before, ""), strings.Join(after, ""))
		}
	}
	var want []string
	if !f.hasHolds {
		want = []string{"namesake"} // The old release has reported a conflict.
	}
	holds, err := f.listHolds(ctx)
	if got := slices.Sorted(maps.Keys(holds)); err == nil && !slices.Equal(got, want) {
		return fmt.Errorf("the questions are about %q, want %q", got, want)
	}
	return err
}

func (f *googleFixture) checkAccountsAreFollowed(ctx context.Context) error {
	var err error
	for _, name := range []string{"linked", "recreated", "mixed-up", "colleague"} {
		err = errors.Join(err, f.signIn(ctx, name))
	}
	for _, name := range []string{"deactivated", "removed", "erased", "former", "deselected"} {
		if f.signIn(ctx, name) == nil {
			err = errors.Join(err, fmt.Errorf("%s has signed in", name))
		}
	}
	want := map[string]bool{"suspended": true, "linked": false, "outside": false, "recreated": false, "mixed-up": false, "colleague": true}
	for name, active := range want {
		f.customer.UpdateUser(name, func(u *googletest.User) { u.Suspended = !active })
	}
	_, runErr := f.run(ctx)
	return errors.Join(err, runErr, f.checkActive(ctx, want))
}
