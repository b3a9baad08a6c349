package jobs

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"domicile/admin/access"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/ui"
	"domicile/mail"
)

// kindNames are the kinds of messages as metrics and logs call them.
var kindNames = [...]string{
	0:                                  "unknown",
	directory.MessageConnectionRequest: "request",
	directory.MessageSecret:            "secret",
	directory.MessageBreakGlass:        "break_glass",
	directory.MessageBreakGlassList:    "break_glass_list",
	directory.MessageDomain:            "domain",
	directory.MessageLogout:            "logout",
	directory.MessageCredentials:       "credentials",
	directory.MessageSetup:             "setup",
	directory.MessageConnection:        "connection",
	directory.MessageRootEmailChanged:  "root_moved",
	directory.MessageRootEmailReverted: "root_taken_back",
	directory.MessageDirectorySync:     "directory_sync",
	directory.MessageLoss:              "loss",
	directory.MessageUserEmailChanged:  "user_moved",
	directory.MessageWebhook:           "webhook",
	directory.MessageSuspended:         "suspended",
	directory.MessageMove:              "move",
}

// kindDomainLost is the kind of domain message that alerts match.
const kindDomainLost = "domain_lost"

// kindName names the kind of a message, with a word of messageKinds.
func kindName(m *directory.Message) string {
	switch {
	case m.Kind == directory.MessageDomain && m.Detail == directory.DomainLost.String():
		return kindDomainLost
	case int(m.Kind) < len(kindNames):
		return kindNames[m.Kind]
	}
	return kindNames[0]
}

func messageKinds() []string { return append(kindNames[1:], kindDomainLost) }

// composer writes the mails about messages.
type composer struct {
	region    directory.Region
	operators []string
	*ui.Language
}

// pageOrigin is where a region's pages are: the origin of the sign-in page, to which session cookies belong.
func pageOrigin(region directory.Region) string {
	if page, err := url.Parse(region.LoginURL); err == nil && page.Host != "" {
		return page.Scheme + "://" + page.Host
	}
	return region.URL
}

// emails returns the mails for a message, one for each recipient.
func (t composer) emails(view *state.View, m *directory.Message) []mail.Message {
	if m.Organization == "" {
		return t.regionEmails(m)
	}
	o, known := view.Organization(m.Organization)
	i := slices.IndexFunc(notices[:], func(n notice) bool {
		return n.kind == m.Kind && (n.detail == "" || n.detail == m.Detail) && (!n.inRegion || m.Subject == t.region.Name)
	})
	if !known || i < 0 {
		return nil
	}
	n, org := &notices[i], o.Record()
	fill := strings.NewReplacer("{organization}", org.Name, "{subject}", m.Subject, "{detail}", t.formatDetail(m), "{issuer}", t.issuerOf(o, m)).Replace
	render := func(text string) string { return fill(t.Text(text)) }
	var emails []mail.Message
	owners, to := ownerAddresses(o, m.At), slices.Clone(n.to(t, org, m))
	if slices.Contains(to, "") { // the owner, of an organization without a root user
		to = append(to, owners...)
	}
	to = slices.DeleteFunc(to, func(address string) bool { return address == "" })
	slices.Sort(to)
	for _, address := range slices.Compact(to) {
		email := mail.Message{
			ID: fmt.Sprintf("errand.%s.%d.%d", org.ID, m.Seq, m.Ordinal), To: address, Language: t.Language, Name: o.NameByEmail(address),
			Subject: render(n.subject), Text: []string{render(n.summary), render(n.advice)}, Facts: t.facts(o, m, n), Why: render(t.recipientReason(org, owners, address)),
		}
		if !slices.Contains(t.operators, address) {
			email.Organization = org.ID
		}
		link := n.page
		switch isActor := isCausedBy(o, m, address); {
		case isActor && n.actorText == "":
			continue // they know
		case isActor:
			email.Text = []string{render(n.actorText)}
		case !slices.Contains(owners, address) && !slices.Contains(t.operators, address):
			email.Text[1] = render(contactOwnerAdvice)
		}
		if !slices.Contains(owners, address) && link != reviewsPage {
			link = pageLink{}
			if org.AccountKind(address) == directory.AccountBreakGlass {
				link = emergencyPage
			}
		}
		if link.path != "" {
			email.Button = mail.Button{Title: t.Text(link.title), URL: pageOrigin(t.region) + strings.NewReplacer("{slug}", org.Slug, "{subject}", url.PathEscape(m.Subject)).Replace(link.path)}
		}
		emails = append(emails, email)
	}
	return emails
}

// regionEmails returns the mails about the region itself, one for each operator: that one of its webhooks was stopped. A webhook that only fails is
// reported by an alert.
func (t composer) regionEmails(m *directory.Message) (emails []mail.Message) {
	if m.Kind != directory.MessageWebhook || m.Detail != directory.DetailGone {
		return nil
	}
	for _, operator := range t.operators {
		emails = append(emails, mail.Message{
			ID: fmt.Sprintf("errand.region.%d.%d", m.Seq, m.Ordinal), To: operator, Language: t.Language, Subject: t.Text("A webhook of the region was stopped"),
			Text: []string{
				t.Text("The application responded with 410 Gone, so we no longer send it events."),
				t.Text("If this is intended, delete the webhook. Otherwise, fix the application and restart the webhook. It continues where it stopped."),
			},
			Facts:  []mail.Fact{{Title: t.Text("When"), Text: t.FormatTime(fromLedgerTime(m.At))}},
			Button: mail.Button{Title: t.Text(webhookPage.title), URL: pageOrigin(t.region) + "/region/webhooks/" + url.PathEscape(m.Subject)}, Why: t.Text(reasonOperator),
		})
	}
	return emails
}

// maxOwners limits how many owners get a mail.
const maxOwners = 10

// ownerAddresses returns the owners' addresses: the root user's or, without one, those of the people with the role.
func ownerAddresses(o *state.Organization, now directory.Time) (addresses []string) {
	if root := o.Record().RootEmail; root != "" {
		return []string{root}
	}
	owners := access.Filter{Role: directory.RoleOwner}
	for user := range owners.Candidates(o, 0, now) {
		if len(addresses) == maxOwners {
			break
		}
		if user.Email() != "" && owners.Matches(o, user, now) {
			addresses = append(addresses, user.Email())
		}
	}
	return addresses
}

// isCausedBy reports whether the person at an address caused a message.
func isCausedBy(o *state.Organization, m *directory.Message, address string) bool {
	switch {
	case m.Kind == directory.MessageBreakGlass:
		return address == m.Subject
	case m.Detail == directory.DetailAlgorithmMoved, m.Detail == directory.DetailAlgorithmOffered: // they only signed in
		return false
	}
	for row := range o.Audit() {
		if row.Seq > m.Seq {
			continue
		}
		actor, known := o.UserByActor(row.Actor)
		return row.Seq == m.Seq && (known && slices.Contains(actor.Emails, address) || row.Actor == directory.ActorSetupLink && address == m.Subject)
	}
	return false
}

// recipientReason says why an address gets mails about an organization.
func (t composer) recipientReason(org *directory.Organization, owners []string, address string) string {
	switch {
	case slices.Contains(owners, address):
		return reasonOwner
	case slices.Contains(t.operators, address):
		return reasonOperator
	case org.AccountKind(address) == directory.AccountBreakGlass:
		return reasonBreakGlass
	}
	return reasonOther
}

// facts are the time of a message, what changed, and what the reviewer said.
func (t composer) facts(o *state.Organization, m *directory.Message, n *notice) []mail.Fact {
	facts := []mail.Fact{{Title: t.Text("When"), Text: t.FormatTime(fromLedgerTime(m.At))}}
	if n.listsChanges {
		facts = append(facts, mail.Fact{Title: t.Text("Changed"), Text: t.formatDetail(m)})
	}
	if text, values := lossCause(o, m); text != "" {
		facts = append(facts, mail.Fact{Title: t.Text("Cause"), Text: t.Text(text, values...)})
	}
	if note := reviewerNote(o, m); note != "" {
		facts = append(facts, mail.Fact{Title: t.Text("Note from the reviewer"), Text: note})
	}
	return facts
}

// lossCause names the main cause of a loss.
func lossCause(o *state.Organization, m *directory.Message) (text string, values []any) {
	seq, err := strconv.ParseUint(m.Subject, 10, 64)
	loss, ok := o.Loss(seq)
	if m.Kind != directory.MessageLoss || err != nil || !ok {
		return "", nil
	}
	if cause := access.LargestLossStep(o, loss); cause != nil {
		return cause.Describe()
	}
	return "", nil
}

// formatDetail writes the detail of a message for people: a time, how many people of how many, or a list of what changed.
func (t composer) formatDetail(m *directory.Message) string {
	if at, err := time.Parse(time.RFC3339, m.Detail); err == nil {
		return t.FormatTime(at)
	}
	var affected, total int
	if n, _ := fmt.Sscanf(m.Detail, "%d of %d people", &affected, &total); n == 2 {
		return t.Text("%d of %d people", affected, total)
	}
	changes := strings.Split(m.Detail, ", ")
	for i, change := range changes {
		if label, ok := changeLabels[change]; ok {
			changes[i] = t.Text(label)
		}
	}
	return strings.Join(changes, ", ")
}

// issuerOf returns the identity provider that a message is about, if it still exists.
func (t composer) issuerOf(o *state.Organization, m *directory.Message) string {
	if connection, ok := o.Connection(directory.ConnectionID(m.Subject)); ok {
		return connection.Issuer
	}
	if request, ok := o.ConnectionRequest(directory.ConnectionRequestID(m.Subject)); ok {
		return request.Issuer
	}
	return t.Text("an identity provider")
}

// reviewerNote returns the reviewer's note for the step that a message is about.
func reviewerNote(o *state.Organization, m *directory.Message) string {
	if org := o.Record(); m.Kind == directory.MessageDirectorySync && m.At == org.SCIMSince {
		return org.SCIMNote
	}
	request, ok := o.ConnectionRequest(directory.ConnectionRequestID(m.Subject))
	if !ok || m.Kind != directory.MessageConnectionRequest || request.State.String() != m.Detail {
		return ""
	}
	if request.State != directory.ConnectionRequestReturned && request.State != directory.ConnectionRequestApproved {
		return ""
	}
	return request.Note
}
