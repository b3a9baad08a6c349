package state

import (
	"fmt"
	"testing"

	"domicile/fsm/directory"
)

func TestCanDeriveEmails_unpacksOnlyASampleButFindsEveryUserWithoutAnAddress(t *testing.T) {
	s := New(testIdentity)
	s.PutOrganization(&directory.Organization{ID: "a", OrganizationFields: directory.OrganizationFields{Slug: "a", Domains: []string{"acme.example"}}})
	o, _ := s.WritableOrganization("a")
	add := func(elements string, emails ...string) {
		number := o.NextNumber()
		name := fmt.Sprintf("u%d@acme.example", number)
		user := &directory.User{ID: directory.ResourceID(name), Number: number, Source: directory.SourceSCIM, UserNameKey: name, Emails: emails}
		user.SetDocument(`{"userName":"` + name + `","emails":[` + elements + `],"active":true}`)
		o.PutUser(nil, user)
	}
	allocationsAfterAdding := func(users int) float64 {
		for range users {
			add(`{"value":"w@x","type":"work","primary":true},{"value":"h@x","type":"home"}`, "w@x", "h@x")
		}
		return testing.AllocsPerRun(1, func() {
			if o.CanDeriveEmails() {
				t.Error("the setting is offered, although every user has a primary address")
			}
		})
	}
	if sample, many := allocationsAfterAdding(maxDocumentsSampled), allocationsAfterAdding(9*maxDocumentsSampled); many >= 2*sample {
		t.Errorf("ten times the users took %.0f allocations instead of %.0f", many, sample)
	}
	if add(""); !o.CanDeriveEmails() {
		t.Error("the newest user has no address, but the setting is not offered")
	}
}
