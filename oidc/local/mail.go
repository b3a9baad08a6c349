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

// buildSignInCodeEmail returns the email that contains a challenge's sign-in code.
func (s *Service) buildSignInCodeEmail(acct *account, c *challenge, l *ui.Language) mail.Message {
	name, code := acct.organization.Name, c.formatCode()
	why := l.Text("You received this email because someone requested a sign-in code for your account. If this wasn’t you, you can safely ignore this email. No one can sign in without the code.")
	if c.FirstFactor.isSet() {
		why = l.Text("You received this email because someone tried to sign in with your passkey or recovery code. If this wasn’t you, contact an owner of %s immediately.", name)
	}
	msg := mail.Message{
		ID: "signin-code." + seal.NewID(), To: acct.email, Organization: acct.organization.ID, Language: l, Name: acct.name,
		Subject:         l.Text("%s is your code for %s", code, name),
		Text:            []string{l.Text("Enter this code to sign in to %s:", name)},
		Code:            code,
		TextAfterButton: []string{codeValidityText(l), l.Text("We will never ask you for this code.")},
		Reason:          why,
	}
	if c.AnyOrganization { // no single organization may supply the brand or the greeting
		msg.Organization, msg.Name = "", ""
		msg.Subject = l.Text("%s is your sign-in code", code)
		msg.Text = []string{l.Text("Enter this code to sign in. You can then choose one of your organizations.")}
	}
	return msg
}

func codeValidityText(l *ui.Language) string {
	return l.Text("The code expires in %d minutes. You can use it once, in the browser where you requested it.",
		int(challengeLifetime.Minutes()))
}

// formatCode returns the code in two groups of digits, for readability.
func (c *challenge) formatCode() string {
	return c.Code[:emailCodeDigits/2] + " " + c.Code[emailCodeDigits/2:]
}

// buildConfirmationCodeEmail returns the message that contains the code for confirming the root user's new email address.
func (s *Service) buildConfirmationCodeEmail(org *directory.Organization, c *challenge, l *ui.Language) mail.Message {
	return mail.Message{
		ID: "root-address." + seal.NewID(), To: c.Email, Organization: org.ID, Language: l,
		Subject: l.Text("%s is your email confirmation code for %s", c.formatCode(), org.Name),
		Text: []string{
			l.Text("Enter this code to confirm the new email address for the root account of %s:", org.Name),
		},
		Code:            c.formatCode(),
		TextAfterButton: []string{codeValidityText(l)},
		Reason:          l.Text("You received this email because someone asked to use your email address for a root account. If this wasn’t you, you can safely ignore this email. Nothing will change without the code."),
	}
}

// buildChangeNoticeEmail returns the notice that is sent to the root user's previous email address after a change.
func (s *Service) buildChangeNoticeEmail(
	org *directory.Organization, move directory.RootEmailChange, link string,
) mail.Message {
	l := s.deps.Language
	return mail.Message{
		ID: fmt.Sprintf("root-moved.%s.%d", org.ID, move.Seq), To: move.From, Organization: org.ID, Language: l,
		Subject: l.Text("The root account for %s has a new email address", org.Name),
		Text: []string{
			l.Text("Someone with access to the root account for %s changed the account’s email address to: %s",
				org.Name, org.RootEmail),
			l.Text("If you expected this change, you don’t need to do anything. Otherwise, undo the change within a week."),
		},
		Facts:  []mail.Fact{{Title: l.Text("Since"), Text: l.FormatTime(move.At.UTC())}},
		Button: mail.Button{Title: l.Text("Undo this change"), URL: link},
		TextAfterButton: []string{
			l.Text("Undoing the change restores your email address, signs the account out everywhere, and deletes its passkeys and recovery codes. To sign in again, ask the service operator or another owner for a new enrollment link."),
		},
		Guide:  "docs/customers/root-user.md",
		Reason: l.Text("You received this email because your email address was previously used for this account."),
	}
}

// buildEnrollmentEmail returns the email that contains an enrollment link. If the user has a pending invitation, the email
// also lists the inviter, the roles and the teams.
func (s *Service) buildEnrollmentEmail(acct *account, link string) mail.Message {
	l, name := s.deps.Language, acct.organization.Name
	msg := mail.Message{
		ID: "signin-setup." + seal.NewID(), To: acct.email, Organization: acct.organization.ID, Language: l, Name: acct.name,
		Subject:         l.Text("Set up your sign-in method for %s", name),
		Button:          mail.Button{Title: l.Text("Set up your sign-in method"), URL: link},
		TextAfterButton: []string{l.Text("This link is only for you. It can be used once and expires in 24 hours.")},
		Guide:           "docs/customers/passkeys.md",
		Reason:          l.Text("You received this email because the service operator or an owner of %s entered your email address. If you weren’t expecting it, check with the operator or an owner before you continue.", name),
	}
	switch {
	case acct.kind == directory.AccountRoot:
		msg.Text = []string{
			l.Text("This email address belongs to the root account of %s. The root account signs in with a passkey and an emailed code, not through the identity provider.", name),
		}
		msg.TextAfterButton = append(msg.TextAfterButton,
			l.Text("Save this link in case you lose your passkey: %s", s.origin+EmergencyPath+acct.brandQuery()))
	case acct.kind == directory.AccountBreakGlass:
		msg.Text = []string{
			l.Text("If the identity provider for %s stops working, you can sign in with this email address to repair single sign-on. Set up a passkey now so that you are prepared.", name),
		}
		msg.TextAfterButton = append(msg.TextAfterButton,
			l.Text("Save this link so that you can sign in during an emergency: %s", s.origin+EmergencyPath+acct.brandQuery()))
	case acct.invitation != nil:
		acct.addInvitationText(&msg)
		msg.Button.Title = l.Text("Accept the invitation")
		msg.TextAfterButton = append(msg.TextAfterButton,
			l.Text("To sign in later, go to %s", s.origin+InvitedPath+acct.brandQuery()))
	default:
		msg.Text = []string{l.Text("Choose how to sign in to %s: with a passkey or with a code sent by email.", name)}
	}
	return msg
}

// brandQuery returns the query string that makes a sign-in page show the organization's brand, or "" if the
// organization has no brand.
func (a *account) brandQuery() string {
	if a.orgState.Brand().Version == 0 {
		return ""
	}
	return "?organization=" + a.organization.Slug
}

// buildSignInInvitationEmail returns the invitation for a user who must sign in through the identity provider or the product.
func (s *Service) buildSignInInvitationEmail(acct *account) mail.Message {
	l := s.deps.Language
	msg := mail.Message{
		ID: "invitation." + seal.NewID(), To: acct.email, Organization: acct.organization.ID, Language: l, Name: acct.name,
		Button: mail.Button{Title: l.Text("Accept the invitation"), URL: s.InvitationURL(acct.orgState, acct.email, acct.invitation)},
	}
	if acct.requiresSSO() {
		msg.Button.Title = l.Text("Sign in with your work account")
	}
	acct.addInvitationText(&msg)
	return msg
}

// addInvitationText fills in the subject and body of msg with the account's invitation.
func (a *account) addInvitationText(msg *mail.Message) {
	l, name := msg.Language, a.organization.Name
	msg.Subject, msg.Text = l.Text("You are invited to %s", name), []string{l.Text("You are invited to join %s.", name)}
	if inviter, ok := a.orgState.UserByActor(a.invitation.Actor); ok {
		address := inviter.Email()
		inviterName := cmp.Or(inviter.PersonalName(), a.orgState.PersonalNameByEmail(address), address, inviter.UserName)
		msg.Subject = l.Text("%s invited you to %s", inviterName, name)
		msg.Text = []string{l.Text("%s invited you to join %s.", inviterName, name)}
		if address != "" && address != inviterName {
			msg.Text = []string{l.Text("%s (%s) invited you to join %s.", inviterName, address, name)}
		}
	}
	msg.Facts = a.invitationFacts(l)
	msg.Reason = l.Text("You received this email because someone at %s entered your email address. If you weren’t expecting this invitation, you can ignore it.", name)
}

// maxTeams is the maximum number of teams listed in an invitation.
const maxTeams = 10

// invitationFacts returns the role, teams and expiration time to list in an invitation.
func (a *account) invitationFacts(l *ui.Language) []mail.Fact {
	roles := map[directory.RoleID]string{
		directory.RoleOwner: l.Text("Owner"), directory.RoleAdministrator: l.Text("Administrator"),
		directory.RoleMember: l.Text("Member"),
	}
	role, teams := directory.RoleMember, []string(nil)
	user, _ := a.orgState.User(a.user)
	for grant := range a.orgState.GrantsOf(user.Number) {
		switch {
		case grant.Team == "" && grant.Role.Rank() > role.Rank():
			role = grant.Role
		case grant.Team == "", grant.Override:
		case len(teams) == maxTeams:
			teams = append(teams, "…")
		case len(teams) < maxTeams && grant.Role == directory.RoleMember:
			teams = append(teams, a.orgState.TeamName(grant.Team))
		case len(teams) < maxTeams:
			teams = append(teams, a.orgState.TeamName(grant.Team)+" ("+roles[grant.Role]+")")
		}
	}
	facts := []mail.Fact{{Title: l.Text("Role"), Text: roles[role]}}
	if len(teams) > 0 {
		facts = append(facts, mail.Fact{Title: l.Text("Teams"), Text: strings.Join(teams, ", ")})
	}
	if end := a.invitation.Expires; end != 0 {
		facts = append(facts, mail.Fact{Title: l.Text("Valid until"), Text: l.FormatTime(end.UTC())})
	}
	return facts
}
