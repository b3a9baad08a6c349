package directory

import (
	"slices"
	"strings"
)

// AuditRow is one line of the audit log of an organization, or of the region: who did what, when. It names nouns by id; Detail says what
// changed, Changes from what to what, and neither ever holds a secret.
type AuditRow struct {
	Seq     uint64
	Ordinal uint32
	At      Time
	Actor   string
	Event   string // such as "connection.changed"
	Subject string // id or name of what it was done to
	Detail  string

	Organization OrganizationID // in the region's log: that was made or deleted
	Changes      []AuditChange
	AuditLink
}

// AuditChange is a value before and after. Both are empty where they are a secret, or were those of somebody who was erased.
type AuditChange struct{ Field, Old, New string }

// Events of the one row that stays of an organization that is gone, for RegionAuditRetention.
const (
	AuditOrganizationMoved   = "organization.moved"
	AuditOrganizationDeleted = "organization.deleted"
)

// Erased stands for the address of somebody who is gone for good.
const Erased = "[erased]"

// PersonalIdentifiers returns whom the row tells something of that has to go with them: the id of the person that it is about, and e-mail addresses.
func (r *AuditRow) PersonalIdentifiers() (identifiers []string) {
	add := func(identifier string) {
		if !slices.Contains(identifiers, identifier) {
			identifiers = append(identifiers, identifier)
		}
	}
	if strings.HasPrefix(r.Event, "user.") && len(r.Changes) > 0 {
		add(r.Subject)
	}
	for _, text := range r.erasableFields() {
		if !strings.Contains(*text, "@") {
			continue
		}
		for word := range strings.FieldsFuncSeq(*text, isWordSeparator) {
			if strings.Contains(word, "@") {
				add(word)
			}
		}
	}
	return identifiers
}

func isWordSeparator(c rune) bool { return c == ' ' || c == ',' }

// erasableFields are those that may hold an address.
func (r *AuditRow) erasableFields() []*string {
	fields := []*string{&r.Subject, &r.Detail}
	for i := range r.Changes {
		fields = append(fields, &r.Changes[i].Old, &r.Changes[i].New)
	}
	return fields
}

// Redact returns the row without what it tells of somebody, who is one of its People: the values, if it is about them, or else the address.
func (r *AuditRow) Redact(person string) *AuditRow {
	next := *r
	next.Changes = slices.Clone(r.Changes)
	if r.Subject == person && !strings.Contains(person, "@") {
		for i := range next.Changes {
			next.Changes[i].Old, next.Changes[i].New = "", ""
		}
	} else {
		for _, text := range next.erasableFields() {
			*text = redactWord(*text, person)
		}
	}
	next.preserveHash(r)
	return &next
}

// redactWord puts Erased in place of a word. Longer words that have it in them stay: they are the addresses of others.
func redactWord(text, word string) string {
	first, rest := text, ""
	if i := strings.IndexFunc(text, isWordSeparator); i >= 0 {
		first, rest = text[:i], text[i:i+1]+redactWord(text[i+1:], word)
	}
	if first == word {
		first = Erased
	}
	return first + rest
}

// ActorSetupLink is the actor of changes that a guest makes through a set-up link.
const ActorSetupLink = "set-up link"

// Bounds of an organization's audit log in memory.
const (
	MaxAuditRows   = 10_000 // about people, and as many about all else
	MaxAuditDetail = 500    // bytes

	MaxRegionAudit       = 20_000 // rows of the region's log about organizations, and as many about all else
	RegionAuditRetention = 365 * day

	maxAuditSubject = 320
	maxAuditChanges = 30
	maxAuditValue   = 400 // bytes
)

// Truncate returns the row with texts of its own, each within its bound.
func (r AuditRow) Truncate() *AuditRow {
	r.Actor = strings.Clone(Truncate(r.Actor, maxSyncName))
	r.Subject = strings.Clone(Truncate(r.Subject, maxAuditSubject))
	r.Detail = strings.Clone(Truncate(r.Detail, MaxAuditDetail))
	r.Organization = OrganizationID(strings.Clone(string(r.Organization)))
	r.Changes = slices.Clone(r.Changes[:min(len(r.Changes), maxAuditChanges)])
	for i := range r.Changes {
		c := &r.Changes[i]
		c.Old, c.New = strings.Clone(Truncate(c.Old, maxAuditValue)), strings.Clone(Truncate(c.New, maxAuditValue))
	}
	return &r
}
