package local

import (
	"cmp"
	"fmt"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/internal/ui"
	"domicile/mail"
)

// codeLetter is the mail with the code of a challenge.
func (s *Service) codeLetter(who *signer, c *challenge, l *ui.Language) mail.Letter {
	name, code := who.organization.Name, c.spaced()
	why := l.Text("You received this mail because somebody requested a code for your address. If this wasn’t you, ignore this mail: nobody can sign in without the code.")
	if who.kind != directory.AccountInvited {
		why = l.Text("You received this mail because somebody started to sign in with your passkey or recovery code. If this wasn’t you, tell an owner of %s at once.", name)
	}
	return mail.Letter{
		ID: "signin-code." + seal.NewID(), To: who.email, Organization: who.organization.ID, Language: l, Name: who.name,
		Subject: l.Text("%s is your code for %s", code, name),
		Text:    []string{l.Text("Enter this code to sign in to %s:", name)},
		Code:    code,
		After:   []string{validity(l), l.Text("We will never ask you for this code.")},
		Why:     why,
	}
}

func validity(l *ui.Language) string {
	return l.Text("It is valid once, for %d minutes, in the browser where you requested it.", int(challengeLifetime.Minutes()))
}

// spaced is the code as people read it.
func (c *challenge) spaced() string { return c.Code[:mailedDigits/2] + " " + c.Code[mailedDigits/2:] }

// addressLetter is the mail with the code that confirms an address for the root user.
func (s *Service) addressLetter(org *directory.Organization, c *challenge, l *ui.Language) mail.Letter {
	return mail.Letter{
		ID: "root-address." + seal.NewID(), To: c.Email, Organization: org.ID, Language: l,
		Subject: l.Text("%s is your code to confirm your address for %s", c.spaced(), org.Name),
		Text:    []string{l.Text("Enter this code to use this address for the root account of %s:", org.Name)},
		Code:    c.spaced(),
		After:   []string{validity(l)},
		Why:     l.Text("You received this mail because somebody entered your address. If you don’t know about this, ignore this mail: nothing changes without the code."),
	}
}

// movedLetter tells the root user's previous address about the change.
func (s *Service) movedLetter(org *directory.Organization, move directory.RootMove, link string) mail.Letter {
	l := s.deps.Language
	return mail.Letter{
		ID: fmt.Sprintf("root-moved.%s.%d", org.ID, move.Seq), To: move.From, Organization: org.ID, Language: l,
		Subject: l.Text("The address of the root account of %s was changed", org.Name),
		Text: []string{
			l.Text("Somebody who was signed in to the root account of %s changed its address: %s", org.Name, org.RootEmail),
			l.Text("If you know about this change, you don’t need to do anything. Otherwise, undo it within a week."),
		},
		Facts:  []mail.Fact{{Title: l.Text("Since"), Text: l.Minute(move.At.UTC())}},
		Button: mail.Button{Title: l.Text("It wasn’t me: undo the change"), URL: link},
		After:  []string{l.Text("The account then has your address again. All of its sessions, passkeys and recovery codes are deleted, and the operator of the service or another owner sends you a new link to set it up.")},
		Why:    l.Text("You received this mail because your address was the previous address of this account."),
	}
}

// setupLetter is the mail with the link to the set-up page. An open invitation says who invites to what.
func (s *Service) setupLetter(who *signer, link string) mail.Letter {
	l, name := s.deps.Language, who.organization.Name
	letter := mail.Letter{
		ID: "signin-setup." + seal.NewID(), To: who.email, Organization: who.organization.ID, Language: l, Name: who.name,
		Subject: l.Text("Set up your sign-in to %s", name),
		Button:  mail.Button{Title: l.Text("Set up your sign-in"), URL: link},
		After:   []string{l.Text("This link is only for you. It works once, within 24 hours.")},
		Why:     l.Text("You received this mail because an owner of %s, or the operator of the service, entered your address. If you did not expect it, ask them before you continue.", name),
	}
	switch {
	case who.kind == directory.AccountRoot:
		letter.Text = []string{l.Text("This is the address of the root account of %s. The root account signs in with a passkey, not through the identity provider.", name)}
		letter.After = append(letter.After, l.Text("Save this web address in case you lose the passkey: %s", s.origin+EmergencyPath+who.brandQuery()))
	case who.kind == directory.AccountBreakGlass:
		letter.Text = []string{l.Text("With this address you can repair single sign-on for %s if its identity provider fails. Set up a passkey for that now.", name)}
		letter.After = append(letter.After, l.Text("Save the web address where you sign in then: %s", s.origin+EmergencyPath+who.brandQuery()))
	case who.invitation != nil:
		who.invite(&letter)
		letter.Button.Title = l.Text("Accept the invitation")
		letter.After = append(letter.After, l.Text("To sign in later, go to %s", s.origin+InvitedPath+who.brandQuery()))
	default:
		letter.Text = []string{l.Text("Choose how you sign in to %s: with a passkey, or with a code by mail.", name)}
	}
	return letter
}

// brandQuery makes a sign-in page show the organization's brand; empty if it has none.
func (w *signer) brandQuery() string {
	if w.in.Brand().Version == 0 {
		return ""
	}
	return "?organization=" + w.organization.Slug
}

// joinLetter is the invitation for a person who signs in with an existing account.
func (s *Service) joinLetter(who *signer) mail.Letter {
	l := s.deps.Language
	letter := mail.Letter{
		ID: "invitation." + seal.NewID(), To: who.email, Organization: who.organization.ID, Language: l, Name: who.name,
		Button: mail.Button{Title: l.Text("Sign in with your work account"), URL: s.deps.Region.LoginURL + "/" + who.organization.Slug},
	}
	who.invite(&letter)
	return letter
}

// invite turns a letter into an invitation.
func (w *signer) invite(letter *mail.Letter) {
	l, name := letter.Language, w.organization.Name
	letter.Subject, letter.Text = l.Text("You are invited to %s", name), []string{l.Text("You are invited to join %s.", name)}
	if by, ok := w.in.Acted(w.invitation.Actor); ok {
		address := by.Email()
		called := cmp.Or(by.OwnName(), w.in.NameAt(address), address, by.UserName)
		letter.Subject = l.Text("%s invites you to %s", called, name)
		letter.Text = []string{l.Text("%s invites you to join %s.", called, name)}
		if address != "" && address != called {
			letter.Text = []string{l.Text("%s (%s) invites you to join %s.", called, address, name)}
		}
	}
	letter.Facts = w.given(l)
	letter.Why = l.Text("You received this mail because somebody at %s entered your address. If you don’t know them, ignore this mail.", name)
}

// maxTeams bounds the teams that an invitation names.
const maxTeams = 10

// given lists the teams and roles that the invitation is for.
func (w *signer) given(l *ui.Language) []mail.Fact {
	roles := map[directory.RoleID]string{
		directory.RoleOwner: l.Text("Owner"), directory.RoleAdministrator: l.Text("Administrator"), directory.RoleMember: l.Text("Member"),
	}
	role, teams := directory.RoleMember, []string(nil)
	user, _ := w.in.User(w.user)
	for grant := range w.in.GrantsOf(user.Number) {
		switch {
		case grant.Team == "" && grant.Role.Rank() > role.Rank():
			role = grant.Role
		case grant.Team == "":
		case len(teams) == maxTeams:
			teams = append(teams, "…")
		case len(teams) < maxTeams && grant.Role == directory.RoleMember:
			teams = append(teams, w.in.TeamName(grant.Team))
		case len(teams) < maxTeams:
			teams = append(teams, w.in.TeamName(grant.Team)+" ("+roles[grant.Role]+")")
		}
	}
	facts := []mail.Fact{{Title: l.Text("Role"), Text: roles[role]}}
	if len(teams) > 0 {
		facts = append(facts, mail.Fact{Title: l.Text("Teams"), Text: strings.Join(teams, ", ")})
	}
	if end := w.invitation.Expires; end != 0 {
		facts = append(facts, mail.Fact{Title: l.Text("Valid until"), Text: l.Minute(end.UTC())})
	}
	return facts
}
