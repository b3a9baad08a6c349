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
	directory.MessageRootMoved:         "root_moved",
	directory.MessageRootTakenBack:     "root_taken_back",
	directory.MessageDirectorySync:     "directory_sync",
	directory.MessageLoss:              "loss",
	directory.MessageUserMoved:         "user_moved",
	directory.MessageWebhook:           "webhook",
	directory.MessageSuspended:         "suspended",
	directory.MessageMove:              "move",
}

// kindDomainLost is the kind of domain message that alerts match.
const kindDomainLost = "domain_lost"

// kindOf names the kind of a message, with a word of messageKinds.
func kindOf(m *directory.Message) string {
	switch {
	case m.Kind == directory.MessageDomain && m.Detail == directory.DomainLost.String():
		return kindDomainLost
	case int(m.Kind) < len(kindNames):
		return kindNames[m.Kind]
	}
	return kindNames[0]
}

func messageKinds() []string { return append(kindNames[1:], kindDomainLost) }

// teller writes the mails about messages.
type teller struct {
	region    directory.Region
	operators []string
	*ui.Language
}

// addressOf is where a region's pages are: the origin of the sign-in page, to which session cookies belong.
func addressOf(region directory.Region) string {
	if page, err := url.Parse(region.LoginURL); err == nil && page.Host != "" {
		return page.Scheme + "://" + page.Host
	}
	return region.URL
}

// letters returns the mails for a message, one for each recipient.
func (t teller) letters(view *state.View, m *directory.Message) []mail.Letter {
	if m.Organization == "" {
		return t.ofRegion(m)
	}
	o, known := view.Organization(m.Organization)
	i := slices.IndexFunc(notices[:], func(n notice) bool {
		return n.kind == m.Kind && (n.detail == "" || n.detail == m.Detail) && (!n.inRegion || m.Subject == t.region.Name)
	})
	if !known || i < 0 {
		return nil
	}
	n, org := &notices[i], o.Record()
	fill := strings.NewReplacer("{organization}", org.Name, "{subject}", m.Subject, "{detail}", t.readable(m), "{issuer}", t.issuerOf(o, m)).Replace
	say := func(text string) string { return fill(t.Text(text)) }
	var letters []mail.Letter
	owners, to := ownersOf(o, m.At), slices.Clone(n.to(t, org, m))
	if slices.Contains(to, "") { // the owner, of an organization without a root user
		to = append(to, owners...)
	}
	to = slices.DeleteFunc(to, func(address string) bool { return address == "" })
	slices.Sort(to)
	for _, address := range slices.Compact(to) {
		letter := mail.Letter{
			ID: fmt.Sprintf("errand.%s.%d.%d", org.ID, m.Seq, m.Ordinal), To: address, Language: t.Language, Name: o.NameAt(address),
			Subject: say(n.subject), Text: []string{say(n.happened), say(n.advice)}, Facts: t.facts(o, m, n), Why: say(t.why(org, owners, address)),
		}
		if !slices.Contains(t.operators, address) {
			letter.Organization = org.ID
		}
		lead := n.page
		switch own := did(o, m, address); {
		case own && n.own == "":
			continue // they know
		case own:
			letter.Text = []string{say(n.own)}
		case !slices.Contains(owners, address) && !slices.Contains(t.operators, address):
			letter.Text[1] = say(tellOwner)
		}
		if !slices.Contains(owners, address) && lead != reviews {
			lead = place{}
			if org.AccountKind(address) == directory.AccountBreakGlass {
				lead = emergency
			}
		}
		if lead.path != "" {
			letter.Button = mail.Button{Title: t.Text(lead.title), URL: addressOf(t.region) + strings.NewReplacer("{slug}", org.Slug, "{subject}", url.PathEscape(m.Subject)).Replace(lead.path)}
		}
		letters = append(letters, letter)
	}
	return letters
}

// ofRegion returns the mails about the region itself, one for each operator: that one of its webhooks was stopped. A webhook that only fails is
// reported by an alert.
func (t teller) ofRegion(m *directory.Message) (letters []mail.Letter) {
	if m.Kind != directory.MessageWebhook || m.Detail != directory.DetailGone {
		return nil
	}
	for _, operator := range t.operators {
		letters = append(letters, mail.Letter{
			ID: fmt.Sprintf("errand.region.%d.%d", m.Seq, m.Ordinal), To: operator, Language: t.Language, Subject: t.Text("A webhook of the region was stopped"),
			Text: []string{
				t.Text("The application responded with 410 Gone, so we no longer send it events."),
				t.Text("If this is intended, delete the webhook. Otherwise, fix the application and restart the webhook. It continues where it stopped."),
			},
			Facts:  []mail.Fact{{Title: t.Text("When"), Text: t.Minute(instant(m.At))}},
			Button: mail.Button{Title: t.Text(webhooks.title), URL: addressOf(t.region) + "/region/webhooks/" + url.PathEscape(m.Subject)}, Why: t.Text(whyOperator),
		})
	}
	return letters
}

// maxOwners limits how many owners get a mail.
const maxOwners = 10

// ownersOf returns the owners' addresses: the root user's or, without one, those of the people with the role.
func ownersOf(o *state.Organization, now directory.Time) (addresses []string) {
	if root := o.Record().RootEmail; root != "" {
		return []string{root}
	}
	owners := access.Filter{Role: directory.RoleOwner}
	for user := range owners.Candidates(o, 0, now) {
		if len(addresses) == maxOwners {
			break
		}
		if user.Email() != "" && owners.Passes(o, user, now) {
			addresses = append(addresses, user.Email())
		}
	}
	return addresses
}

// did reports whether the person at an address caused a message.
func did(o *state.Organization, m *directory.Message, address string) bool {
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
		by, known := o.Acted(row.Actor)
		return row.Seq == m.Seq && (known && slices.Contains(by.Emails, address) || row.Actor == directory.ActorSetupLink && address == m.Subject)
	}
	return false
}

// why says why an address gets mails about an organization.
func (t teller) why(org *directory.Organization, owners []string, address string) string {
	switch {
	case slices.Contains(owners, address):
		return whyOwner
	case slices.Contains(t.operators, address):
		return whyOperator
	case org.AccountKind(address) == directory.AccountBreakGlass:
		return whyEmergency
	}
	return whyOther
}

// facts are the time of a message, what changed, and what the reviewer said.
func (t teller) facts(o *state.Organization, m *directory.Message, n *notice) []mail.Fact {
	facts := []mail.Fact{{Title: t.Text("When"), Text: t.Minute(instant(m.At))}}
	if n.changed {
		facts = append(facts, mail.Fact{Title: t.Text("Changed"), Text: t.readable(m)})
	}
	if text, values := causeOf(o, m); text != "" {
		facts = append(facts, mail.Fact{Title: t.Text("Cause"), Text: t.Text(text, values...)})
	}
	if note := noteOf(o, m); note != "" {
		facts = append(facts, mail.Fact{Title: t.Text("Note from the reviewer"), Text: note})
	}
	return facts
}

// causeOf names the main cause of a loss.
func causeOf(o *state.Organization, m *directory.Message) (text string, values []any) {
	seq, err := strconv.ParseUint(m.Subject, 10, 64)
	loss, ok := o.Loss(seq)
	if m.Kind != directory.MessageLoss || err != nil || !ok {
		return "", nil
	}
	if most := access.MostlyBy(o, loss); most != nil {
		return most.Why()
	}
	return "", nil
}

// readable writes the detail of a message for people: a time, how many people of how many, or a list of what changed.
func (t teller) readable(m *directory.Message) string {
	if at, err := time.Parse(time.RFC3339, m.Detail); err == nil {
		return t.Minute(at)
	}
	var some, all int
	if n, _ := fmt.Sscanf(m.Detail, "%d of %d people", &some, &all); n == 2 {
		return t.Text("%d of %d people", some, all)
	}
	changes := strings.Split(m.Detail, ", ")
	for i, change := range changes {
		if word, ok := changeWords[change]; ok {
			changes[i] = t.Text(word)
		}
	}
	return strings.Join(changes, ", ")
}

// issuerOf returns the identity provider that a message is about, if it still exists.
func (t teller) issuerOf(o *state.Organization, m *directory.Message) string {
	if connection, ok := o.Connection(directory.ConnectionID(m.Subject)); ok {
		return connection.Issuer
	}
	if request, ok := o.ConnectionRequest(directory.ConnectionRequestID(m.Subject)); ok {
		return request.Issuer
	}
	return t.Text("an identity provider")
}

// noteOf returns the reviewer's note for the step that a message is about.
func noteOf(o *state.Organization, m *directory.Message) string {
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
