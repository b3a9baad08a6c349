package events_test

import (
	"encoding/json"
	"fmt"
	"io"
	"testing"

	"domicile/admin/admintest"
	"domicile/events"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// BenchmarkAttributes reads and encodes a snapshot of 1,000 users, with attribute lists of different lengths.
func BenchmarkAttributes(b *testing.B) {
	const people = 1000
	l := admintest.NewLedger(b)
	l.MustApply(acme, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: acme, Name: "Acme"}})
	for i := range people {
		name := fmt.Sprintf("person%d@acme.example", i)
		l.MustApply(acme, &command.CreateUser{
			ID: directory.ResourceID(name), Source: directory.SourceSCIM,
			UserFields: command.UserFields{
				Active: true, UserName: name, UserNameKey: name, Emails: []string{name},
				Attributes: `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"` + name +
					`","name":{"familyName":"Lovelace","givenName":"Ada"},` +
					`"title":"Analyst","locale":"en-GB","timezone":"Europe/London","active":true,"emails":[{"value":"` +
					name + `","type":"work","primary":true}],` +
					`"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User":{"employeeNumber":"4711","costCenter":"C-17","division":"Engines",` +
					`"department":"Research","manager":{"value":"1e263e58-2be5-415b-bc54-f0926a970940"}}}`,
			},
		})
	}
	s, out := events.New(l), json.NewEncoder(io.Discard)
	for _, list := range [][]string{nil, {"title", "department"}, directory.StandardAttributes()} {
		b.Run(fmt.Sprint(len(list), " listed"), func(b *testing.B) {
			for b.Loop() {
				if err := s.EmitSnapshot(b.Context(), api.Call{Caller: api.Caller{Attributes: list}},
					func(e api.Event) error { return out.Encode(e) }); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*people), "ns/person")
		})
	}
}
