package local

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// newChoiceHarness returns a harness in which globex has invited both of acme's users later.
func newChoiceHarness(t *testing.T) *harness {
	h := newHarness(t)
	h.Advance(time.Minute)
	h.inviteUser(globex, guestAddress)
	h.inviteUser(globex, staffAddress)
	return h
}

// addInvitingOrganization creates an organization that invites the guest.
func (h *harness) addInvitingOrganization(slug string) directory.OrganizationID {
	id := directory.OrganizationID(slug)
	h.MustApply(id, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: slug, Name: slug, RootEmail: "root@" + slug + ".example", Profile: directory.ProfileInterop,
	}})
	h.inviteUser(id, guestAddress)
	return id
}

// requestCode requests a code without naming an organization. It returns the challenge cookie and the code.
func (h *harness) requestCode(email string) (Cookie, string) {
	h.Helper()
	cookie, err := h.RequestEmailCode(h.Context(), EmailCodeRequest{Email: email})
	if err != nil {
		h.Fatal(err)
	}
	return cookie, h.takeCode(email)
}

// enterCode returns a browser that may choose an organization.
func (h *harness) enterCode(cookie Cookie, code string) Browser {
	h.Helper()
	result, err := h.SignInWithCode(h.Context(), newBrowser(cookie), code)
	if err != nil || result.Choice == nil || result.Token.Reveal() != "" {
		h.Fatalf("got %+v, %v; want a choice and no session", result, err)
	}
	return newBrowser(*result.Choice)
}

func (h *harness) listOrganizations(browser Browser) []OrganizationChoice {
	h.Helper()
	choices, err := h.ListOrganizations(h.Context(), browser, "")
	if err != nil {
		h.Fatal(err)
	}
	return choices.Organizations
}

func TestChoice_opensSessionInChosenOrganization(t *testing.T) {
	h := newChoiceHarness(t)
	for _, id := range []directory.OrganizationID{acme, globex} {
		browser := h.enterCode(h.requestCode(guestAddress))
		if list := h.listOrganizations(browser); len(list) != 2 {
			t.Errorf("organizations: %+v", list)
		}
		result, err := h.ChooseOrganization(t.Context(), browser, id)
		if err != nil {
			t.Fatal(err)
		}
		if session := h.sessionForSignIn(&result); session.Organization != id || !slices.Equal(session.Methods, methodsCode) {
			t.Errorf("chose %s, got session %+v", id, session)
		}
	}
}

func TestChoice_revealsNothingBeforeCodeIsEntered(t *testing.T) {
	h := newChoiceHarness(t)
	cookie, _ := h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: guestAddress})
	email := h.takeEmails()[0]
	if text := email.Subject + email.String(); email.Organization != "" || strings.Contains(text, "Acme") ||
		strings.Contains(text, "Globex") {
		t.Errorf("the email names an organization: %+v", email)
	}
	decoy, _ := h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: "nobody@contractor.org"})
	if cookie.Name != decoy.Name || len(cookie.Value) != len(decoy.Value) {
		t.Error("the cookie differs from that for an unknown address")
	}
	renamed := Cookie{Name: h.cookieName(purposeChoice), Value: cookie.Value}
	for want, browser := range map[Reason]Browser{
		ReasonChallengeMissing: newBrowser(cookie), ReasonChallengeInvalid: newBrowser(renamed),
	} {
		_, err := h.ListOrganizations(t.Context(), browser, "")
		h.assertRefusal(err, want)
		_, err = h.ChooseOrganization(t.Context(), browser, acme)
		h.assertRefusal(err, want)
	}
}

func TestChoice_limitsAttempts(t *testing.T) {
	h := newChoiceHarness(t)
	cookie, code := h.requestCode(guestAddress)
	for i := range maxAttempts {
		_, err := h.SignInWithCode(t.Context(), newBrowser(cookie), wrongCode(code, i))
		h.assertRefusal(err, ReasonCodeWrong)
	}
	_, err := h.SignInWithCode(t.Context(), newBrowser(cookie), code)
	h.assertRefusal(err, ReasonTooManyAttempts)
}

func TestChoice_newInvitationsDoNotRaiseEmailLimit(t *testing.T) {
	h := newChoiceHarness(t)
	for i := range 2 * maxEmailsTotal {
		h.Advance(time.Second)
		h.addInvitingOrganization(fmt.Sprint("org-", i))
		h.mustRequestCode(guestAddress, "", fmt.Sprint("192.0.2.", i))
	}
	if n := len(h.takeEmails()); n != maxEmailsTotal {
		t.Errorf("got %d emails, want %d", n, maxEmailsTotal)
	}
}

func TestChoice_oneCodeOpensOneSession(t *testing.T) {
	h := newChoiceHarness(t)
	cookie, code := h.requestCode(guestAddress)
	browsers := map[directory.OrganizationID]Browser{acme: h.enterCode(cookie, code), globex: h.enterCode(cookie, code)}
	var opened atomic.Int32
	var wg sync.WaitGroup
	for id, browser := range browsers {
		wg.Go(func() {
			if _, err := h.ChooseOrganization(t.Context(), browser, id); err == nil {
				opened.Add(1)
			}
		})
	}
	wg.Wait()
	if opened.Load() != 1 {
		t.Errorf("%d sessions were opened", opened.Load())
	}
	_, err := h.SignInWithCode(t.Context(), newBrowser(cookie), code)
	h.assertRefusal(err, ReasonReplayed)
	h.Advance(challengeLifetime + choiceGrace - time.Second)
	_, err = h.ListOrganizations(t.Context(), browsers[acme], "")
	h.assertRefusal(err, ReasonReplayed)
	_, err = h.ChooseOrganization(t.Context(), browsers[globex], globex)
	h.assertRefusal(err, ReasonReplayed)
}

func TestChoice_expiresShortlyAfterCode(t *testing.T) {
	h := newChoiceHarness(t)
	cookie, code := h.requestCode(guestAddress)
	h.Advance(challengeLifetime - time.Second)
	browser := h.enterCode(cookie, code)
	h.Advance(choiceGrace)
	h.listOrganizations(browser)
	h.Advance(time.Second)
	_, err := h.ChooseOrganization(t.Context(), browser, acme)
	h.assertRefusal(err, ReasonChallengeExpired)
}

func TestChoice_cookieLastsAsLongAsChoice(t *testing.T) {
	h := newChoiceHarness(t)
	cookie, code := h.requestCode(guestAddress)
	result, err := h.SignInWithCode(t.Context(), newBrowser(cookie), code)
	if err != nil || result.Choice.MaxAge < challengeLifetime+choiceGrace {
		t.Errorf("got %+v, %v", result.Choice, err)
	}
}

// Each change to acme is made after the code was entered. The user can still choose the other organization.
func TestChoice_appliesRulesOfChosenOrganization(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*harness)
		want   Reason
		listed []OrganizationChoice // acme's entry, if any
	}{
		"suspended": {
			func(h *harness) { h.updateAcme(func(f *command.OrganizationFields) { f.Suspended = true }) },
			ReasonSuspended, []OrganizationChoice{{ID: acme, Name: "Acme", Slug: "acme", Pending: true, Suspended: true}},
		},
		"single sign-on required": {
			func(h *harness) {
				h.addConnection()
				h.updateAcme(func(f *command.OrganizationFields) { f.SignIn.RequireSSO = true })
			},
			ReasonNotAllowed, []OrganizationChoice{{ID: acme, Name: "Acme", Slug: "acme", Pending: true, RequiresSSO: true}},
		},
		"deactivated": {
			change: func(h *harness) {
				h.MustApply(acme, &command.ReplaceUser{ID: staffAddress, UserFields: command.UserFields{
					UserName: staffAddress, UserNameKey: staffAddress, Attributes: "{}",
				}})
			},
			want: ReasonNotAllowed,
		},
		"invitation expired": {
			change: func(h *harness) {
				h.MustApply(acme, &command.DeleteUser{ID: staffAddress})
				h.MustApply(acme, &command.CreateUser{
					ID: "again", Source: directory.SourceInvited,
					Invitation: command.Invitation{Expires: directory.Time(h.Now().Add(time.Minute).UnixMicro())},
					UserFields: command.UserFields{
						Active: true, UserName: staffAddress, UserNameKey: staffAddress, Attributes: "{}",
					},
				})
				h.Advance(2 * time.Minute)
			},
			want: ReasonNotAllowed,
		},
		"root user, who needs a passkey": {
			change: func(h *harness) { h.updateAcme(func(f *command.OrganizationFields) { f.RootEmail = staffAddress }) },
			want:   ReasonNotAllowed,
		},
		"break-glass account, which needs two factors": {
			change: func(h *harness) {
				h.updateAcme(func(f *command.OrganizationFields) { f.BreakGlass = []string{staffAddress} })
			},
			want: ReasonNotAllowed,
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newChoiceHarness(t)
			browser := h.enterCode(h.requestCode(staffAddress))
			test.change(h)
			listed := slices.DeleteFunc(h.listOrganizations(browser), func(o OrganizationChoice) bool { return o.ID != acme })
			if !slices.Equal(listed, test.listed) {
				t.Errorf("listed %+v, want %+v", listed, test.listed)
			}
			_, err := h.ChooseOrganization(t.Context(), browser, acme)
			h.assertRefusal(err, test.want)
			if _, err := h.ChooseOrganization(t.Context(), browser, globex); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestChoice_rejectsOrganizationsThatDidNotInviteUser(t *testing.T) {
	h := newChoiceHarness(t)
	other := h.addInvitingOrganization("initech") // invites only the guest
	browser := h.enterCode(h.requestCode(staffAddress))
	for _, id := range []directory.OrganizationID{other, "", "unknown", directory.OrganizationID(strings.Repeat("x", 60_000))} {
		_, err := h.ChooseOrganization(t.Context(), browser, id)
		h.assertRefusal(err, ReasonNotAllowed)
	}
}

func TestChoice_isSkippedWithOneOrganization(t *testing.T) {
	h := newChoiceHarness(t)
	wantSession := func(cookie Cookie, code string) {
		t.Helper()
		result, err := h.SignInWithCode(t.Context(), newBrowser(cookie), code)
		if err != nil || result.Choice != nil || h.sessionForSignIn(&result).Organization != acme {
			t.Errorf("got %+v, %v; want a session in acme", result, err)
		}
	}
	named, _ := h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: guestAddress, Organization: "acme"})
	wantSession(named, h.takeCode(guestAddress))

	cookie, code := h.requestCode(guestAddress)
	h.MustApply(globex, &command.DeleteUser{ID: guestAddress})
	wantSession(cookie, code)
	wantSession(h.requestCode(guestAddress))
}

func TestChoice_limitsListButNotChoice(t *testing.T) {
	h := newChoiceHarness(t)
	for i := range maxChoices {
		h.Advance(time.Second)
		h.addInvitingOrganization(fmt.Sprint("org-", i))
	}
	browser := h.enterCode(h.requestCode(guestAddress))
	choices, err := h.ListOrganizations(t.Context(), browser, "")
	if err != nil || len(choices.Organizations) != maxChoices || !choices.Truncated {
		t.Errorf("%d organizations, truncated: %t, %v", len(choices.Organizations), choices.Truncated, err)
	}
	if _, err := h.ChooseOrganization(t.Context(), browser, acme); err != nil {
		t.Error(err)
	}
}

func TestChoice_acceptsOnlyCodesFromAfterRepairOfTime(t *testing.T) {
	h := newChoiceHarness(t)
	browser := h.enterCode(h.requestCode(guestAddress))
	h.JumpAndRepair()
	if _, err := h.ChooseOrganization(t.Context(), browser, acme); err == nil {
		t.Error("a code from before the repair opened a session")
	}
	if _, err := h.ChooseOrganization(t.Context(), h.enterCode(h.requestCode(guestAddress)), acme); err != nil {
		t.Error(err)
	}
}
