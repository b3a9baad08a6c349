package state

import (
	"slices"

	"domicile/fsm/directory"
)

// Recipient is an application, key or webhook with a list of attributes.
type Recipient struct {
	Kind        string // "application", "key" or "webhook"
	Name        string
	Attributes  []string
	FollowsFeed bool           // it may keep a copy by the feed
	Expires     directory.Time // 0: never
}

// Recipients lists those that get attributes of an organization's people.
func (t *tables) Recipients(id directory.OrganizationID) []Recipient {
	var all []Recipient
	for a := range t.Applications() {
		all = append(all, Recipient{Kind: "application", Name: a.Name, Attributes: a.Attributes})
	}
	for _, owner := range []directory.OrganizationID{"", id} {
		for k := range t.KeysOf(owner) {
			if len(k.Organizations) == 0 || slices.Contains(k.Organizations, id) {
				all = append(all, Recipient{"key", k.Name, k.Attributes, true, k.Expires})
			}
		}
		for w := range t.WebhooksOf(owner) {
			all = append(all, Recipient{"webhook", w.Name, w.Attributes, true, 0})
		}
	}
	return slices.DeleteFunc(all, func(r Recipient) bool { return len(r.Attributes) == 0 })
}
