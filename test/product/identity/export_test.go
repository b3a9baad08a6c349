package identity_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/internal/api"
	"domicile/internal/export"
	"domicile/test/product/regiontest"
	"domicile/test/tier"
)

// exportSubject is a person whose attributes nobody else has.
type exportSubject struct {
	*person
	mark    string // part of the title and of the home address
	phone   string
	version int // of the title
	role    string

	isInactive, isDeleted bool
}

func (s *exportSubject) title() string { return fmt.Sprintf("%s-%d", s.mark, s.version) }

func (s *exportSubject) values() []string { return []string{s.name, s.id, s.mark, s.phone} }

// exportStory lets Samira take over Sam's address, and checks both exports after each step.
type exportStory struct {
	*company
	*rand.Rand
	console     *regiontest.SAMLConsole
	sam, samira *exportSubject
	steps       []string

	// Between these times, one record stood for both people, and so do the log entries.
	reused, answered time.Time
}

func TestUserExport_hasAllOfOnePersonAndNothingOfAnother(t *testing.T) {
	t.Parallel()
	for seed := range uint64(tier.Count(12, 100)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			c := newCompany(t, []setup{withOkta, withEntra}[seed%2])
			s := &exportStory{
				company: c, Rand: rand.New(rand.NewPCG(seed, 1)), console: regiontest.OpenSAMLConsole(c.SAMLOrg),
				sam:    &exportSubject{person: newPerson("Sam Stone", "sam@acme.example"), mark: "quartz", phone: "+15550100111"},
				samira: &exportSubject{person: newPerson("Samira Novak", "sam@acme.example"), mark: "willow", phone: "+15550100222"},
			}
			s.samira.succeeds = s.sam.person
			s.employSam()
			s.live(s.sam, 3)
			[]func(){s.reuseRecord, s.replaceRecord, s.renameColleague}[seed/2%3]()
			s.live(s.samira, 4)
			s.step("delete Samira", func() { s.delete(s.samira) })
			s.step("write to her deleted record", func() { s.sendSCIM(s.put(s.samira)) })
			for range 2 {
				p := []*exportSubject{s.sam, s.samira}[s.IntN(2)]
				s.step("restore "+p.name, func() { s.restore(p) })
				s.live(p, 2)
				s.step("delete "+p.name, func() { s.delete(p) })
			}
		})
	}
}

func (s *exportStory) step(name string, do func()) {
	s.T.Helper()
	s.steps = append(s.steps, name)
	advance(s.SAMLOrg, time.Second)
	do()
	s.FlushRefusals()
	advance(s.SAMLOrg, time.Second)
	s.check(s.sam, s.samira)
	s.check(s.samira, s.sam)
	if s.T.Failed() {
		s.T.Fatalf("after the steps %q", s.steps)
	}
}

func (s *exportStory) put(p *exportSubject) scimRequest {
	resource := s.scim.resource(p.person)
	resource["title"], resource["active"] = p.title(), !p.isInactive
	resource["phoneNumbers"] = []object{{"type": "work", "value": p.phone}}
	resource["addresses"] = []object{{"type": "home", "streetAddress": p.mark + " street"}}
	return scimRequest{"PUT", "/Users/" + p.scimID, resource}
}

func (s *exportStory) update(p *exportSubject) {
	p.version++
	s.mustSendSCIM(s.put(p))
}

// sendInvalid sends a request that fails, and whose log entry keeps the person's attributes.
func (s *exportStory) sendInvalid(p *exportSubject, method string) {
	request := s.put(p)
	if request.body["active"] = "maybe"; method == "POST" {
		request.method, request.path = method, "/Users"
	}
	if got := s.sendSCIM(request); got.Status < http.StatusBadRequest {
		s.T.Fatalf("an invalid request got %d", got.Status)
	}
}

// employSam lets SCIM create Sam, or take over the user that an invitation or a sign-in has created.
func (s *exportStory) employSam() {
	sam, way := s.sam, s.IntN(3)
	s.step([]string{"provision", "invite and take over", "sign in and take over"}[way], func() {
		switch way {
		case 1:
			s.invite(sam.person)
			s.want(sam.user, s.account(sam.person))
		case 2:
			s.allowJustInTime(true)
			sam.user = s.wantNewUser(s.account(sam.person))
			s.allowJustInTime(false)
		}
		s.hire(sam.person)
		s.update(sam)
		s.want(sam.user, s.account(sam.person))
		s.Call("PUT", "/users/"+sam.user+"/roles/administrator", "{}", nil)
		sam.role = "administrator"
	})
}

// live takes random steps for an existing user.
func (s *exportStory) live(p *exportSubject, steps int) {
	for range steps {
		switch s.IntN(4) {
		case 0:
			s.step("update "+p.name, func() { s.update(p) })
		case 1:
			s.step("fail to update "+p.name, func() { s.sendInvalid(p, "PUT") })
		case 2:
			s.step("fail to create "+p.name, func() { s.sendInvalid(p, "POST") })
		case 3:
			s.step("switch the status of "+p.name, func() { p.isInactive = !p.isInactive; s.update(p) })
		}
	}
}

func (s *exportStory) reuseRecord() {
	sam, samira := s.sam, s.samira
	s.step("deactivate Sam", func() {
		for _, sam.isInactive = range []bool{false, true} { // The ledger keeps who he was at the deactivation, after his last sign-in.
			s.update(sam)
			s.signInWith(s.account(sam.person))
		}
	})
	s.step("reuse his record", func() {
		s.reused, s.answered = s.Ledger.Now(), s.Ledger.Now().Add(time.Hour)
		s.hire(samira.person)
		s.update(samira)
		s.mustSendSCIM(scimRequest{"POST", "/Groups", object{
			"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:Group"}, "displayName": samira.mark, "members": []object{{"value": samira.scimID}},
		}})
	})
	s.step("filter her group out", func() {
		const settings = `{"mode":"auto","auto":{"filter":["none"]}`
		var preview struct{ Preview string }
		s.Call("POST", "/access/preview", settings+"}", &preview)
		s.Call("PUT", "/access", settings+`,"preview":"`+preview.Preview+`"}`, nil)
	})
	s.step("answer", func() {
		s.signInWith(s.account(samira.person))
		s.answerTruthfully(samira.person)
		s.answered, samira.role = s.Ledger.Now(), "member"
		sam.isDeleted, sam.scimID = true, "former-"+sam.user
	})
	s.step("update Samira", func() { s.update(samira) })
}

func (s *exportStory) replaceRecord() {
	samira := s.samira
	s.step("delete Sam", func() { s.delete(s.sam) })
	s.step("fail to create Samira", func() { s.sendInvalid(samira, "POST") })
	s.step("create Samira", func() {
		s.hire(samira.person)
		s.update(samira)
		if s.signInWith(s.account(samira.person)) != samira.user {
			s.answer(s.holdOf(s.account(samira.person)), api.HoldAnswer{Answer: "same_person", User: samira.user})
			s.want(samira.user, s.account(samira.person))
		}
		samira.role = "member"
	})
}

// renameColleague gives Sam's address to a user who has existed beside him.
func (s *exportStory) renameColleague() {
	samira, address := s.samira, s.samira.email
	s.step("create Samira", func() {
		samira.email, samira.succeeds = "samira@acme.example", nil
		s.hire(samira.person)
		s.update(samira)
		s.want(samira.user, s.account(samira.person))
		samira.role = "member"
	})
	s.step("fail to create Sam", func() { s.sendInvalid(s.sam, "POST") })
	s.step("delete Sam", func() { s.delete(s.sam) })
	s.step("rename Samira", func() { samira.email = address; s.update(samira) })
}

func (s *exportStory) delete(p *exportSubject) {
	s.mustSendSCIM(scimRequest{method: "DELETE", path: "/Users/" + p.scimID})
	p.isDeleted = true
}

func (s *exportStory) restore(p *exportSubject) {
	s.Call("POST", "/deleted-users/"+p.user+"/restore", "", nil)
	p.isDeleted = false
}

func (s *exportStory) check(p, other *exportSubject) {
	if p.role == "" {
		return // The person has no user yet.
	}
	var data export.UserData
	fromJSON(s.T, s.console.FillIn("/people/"+p.user, "export").Body, &data)
	hasDocument := strings.Contains(string(data.SCIM), `"`+p.title()+`"`) && strings.Contains(string(data.SCIM), p.mark+" street")
	hasLink := len(data.Links)+len(data.RetiredLinks) > 0 || s.workforce.isSAML && other.role != "" // An email NameID changes hands.
	if !hasDocument || !hasLink || !strings.Contains(toJSON(data.Attributes), p.title()) || data.User.Phone != p.phone ||
		data.Access == nil || data.Access.Role != p.role || (data.User.Deleted != nil) != p.isDeleted {
		data.SyncLog, data.Audit, data.SignIns = nil, nil, nil
		s.T.Errorf("the export of %s is incomplete: %s", p.name, toJSON(data))
	}

	concernsBoth := func(at time.Time) bool { return !at.Before(s.reused) && !at.After(s.answered) }
	for i, row := range data.SyncLog {
		if concernsBoth(row.At) { // A document describes only one of them.
			data.SyncLog[i] = api.SyncRow{Document: row.Document}
		}
	}
	data.SignIns = slices.DeleteFunc(data.SignIns, func(row api.SignInRow) bool { return concernsBoth(row.At) })
	data.Audit = slices.DeleteFunc(data.Audit, func(row api.AuditRow) bool { return concernsBoth(row.At) })
	text := toJSON(data)
	for _, value := range other.values() {
		if i := strings.Index(text, value); i >= 0 {
			s.T.Errorf("the export of %s has %q: …%s…", p.name, value, text[max(0, i-700):min(len(text), i+100)])
		}
	}
}

func TestUserExport_ofADeletedUserHasWhatARestoreBringsBack(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withEntra)
	pia := c.employ("Pia Roth", "pia@acme.example")
	c.mustSendSCIM(scimRequest{"POST", "/Groups", object{
		"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:Group"}, "displayName": "Sales", "members": []object{{"value": pia.scimID}},
	}})
	c.remove(pia)
	var data export.UserData
	fromJSON(t, regiontest.OpenSAMLConsole(c.SAMLOrg).FillIn("/people/"+pia.user, "export").Body, &data)
	if len(data.Links) != 1 || data.Links[0].Subject != pia.id || len(data.Access.Teams) != 1 || data.Access.Teams[0].Name != "Sales" {
		t.Errorf("the links are %+v, and the access is %+v", data.Links, data.Access)
	}
}

func TestStoredUser_omitsWhatAKeyMayNotRead(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withEntra)
	pia := c.employ("Pia Roth", "pia@acme.example")
	stored := regiontest.FetchJSON[api.StoredUser](c.AdminEnv, regiontest.AdminRequest{
		Method: "GET", Path: c.Path + "/users/" + pia.user + "/stored", Token: c.CreateAPIKeyAuthHeader(`"rights":["people:read"]`),
	})
	if stored.SCIM != nil || stored.Access != nil || len(stored.Attributes) > 0 || !slices.Equal(stored.Omitted, []string{"scim", "access"}) {
		t.Errorf("the key reads %s", toJSON(stored))
	}
}
