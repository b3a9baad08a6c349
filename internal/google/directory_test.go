package google_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"testing"

	"domicile/internal/egress"
	"domicile/internal/egress/egresstest"
	"domicile/internal/google"
	"domicile/internal/google/googletest"
	"domicile/internal/seal"
)

// fixture is a client and a stand-in whose directory has every field. It is also the client's transport, and keeps the requests.
type fixture struct {
	*google.Client
	customer  *googletest.Customer
	transport http.RoundTripper
	requests  []*http.Request
}

func newFixture(t *testing.T) *fixture {
	server, err := googletest.New(googletest.Config{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	server.SetClient("client", "secret")
	server.Grant("consent", "client", "1")
	f := &fixture{customer: server.AddCustomer("C0"), transport: egress.New(egress.Config{
		AllowLoopback: true, AllowHTTP: true, StandIns: google.StandIns(server.URL()), BeforeConnect: egresstest.AllowLoopbackOnly(t),
	}).HTTPClient().Transport}
	f.Client = &google.Client{HTTP: &http.Client{Transport: f}, Credentials: google.Credentials{
		ClientID: "client", ClientSecrets: []seal.Secret{seal.NewSecret("secret")}, RefreshToken: seal.NewSecret("consent"),
	}}
	f.customer.PutUsers(
		googletest.User{ID: "1", Email: "ada@acme.example", Admin: true},
		googletest.User{ID: "3", Email: "cy@acme.example", Deleted: true},
		googletest.User{ID: "2", Email: "bo@acme.example", GivenName: "Bo", FamilyName: "Lee", Suspended: true, Archived: true, Guest: true})
	f.customer.PutGroup(googletest.Group{ID: "g1", Name: "Inner", Email: "inner@acme.example", Members: []string{"1"}})
	f.customer.PutGroup(googletest.Group{ID: "g2", Name: "Outer", Email: "outer@acme.example", Members: []string{"2", "g1"}})
	f.customer.SetFault(func(*googletest.Request) googletest.Fault { return googletest.Fault{PageSize: 1} })
	return f
}

func (f *fixture) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.URL.Host != google.TokenHost {
		f.requests = append(f.requests, req)
	}
	return f.transport.RoundTrip(req)
}

// readEverything calls each of the client's methods for the directory, and checks what they return.
func (f *fixture) readEverything(t *testing.T) {
	t.Helper()
	want := func(want any) func(any, error) {
		return func(got any, err error) {
			t.Helper()
			if err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("got %+v, want %+v: %v", got, want, err)
			}
		}
	}
	ada := &google.User{ID: "1", CustomerID: "C0", PrimaryEmail: "ada@acme.example"}
	bo := &google.User{ID: "2", CustomerID: "C0", PrimaryEmail: "bo@acme.example", Suspended: true, Archived: true, IsGuestUser: true}
	ada.Name.FullName, bo.Name.GivenName, bo.Name.FamilyName, bo.Name.FullName = " ", "Bo", "Lee", "Bo Lee"
	inner := google.Group{ID: "g1", Name: "Inner", Email: "inner@acme.example", DirectMembersCount: "1"}
	outer := google.Group{ID: "g2", Name: "Outer", Email: "outer@acme.example", DirectMembersCount: "1"}
	direct := []google.Member{{ID: "2", Type: "USER"}, {ID: "g1", Type: google.MemberGroup}}
	ctx := t.Context()
	want([]*google.User{ada, bo})(f.Users(ctx, "C0"))
	want(bo)(f.User(ctx, "2"))
	want([]google.Group{inner, outer})(f.Groups(ctx, "C0"))
	want(outer)(f.Group(ctx, "g2"))
	want(direct)(f.Members(ctx, "g2", false))
	want(append([]google.Member{{ID: "1", Type: "USER"}}, direct...))(f.Members(ctx, "g2", true))
	want(true)(f.HasMember(ctx, "g2", "1"))
	want(nil)(nil, f.CheckAccess(ctx, "C0"))
	want(map[string]bool{"3": true})(f.DeletedUsers(ctx, "C0"))
	for member, parent := range map[string]google.Group{"1": inner, inner.Email: outer} {
		groups, hasMore, err := f.GroupsOf(ctx, member)
		want([]any{[]google.Group{parent}, false})([]any{groups, hasMore}, err)
	}
	administrator, _ := f.Administrator()
	want(google.Administrator{ID: "1", Email: "ada@acme.example"})(administrator, nil)
}

// repeat sends one of the client's requests again with another mask, or with none if it is empty.
func (f *fixture) repeat(t *testing.T, req *http.Request, mask string) (status int, body any) {
	t.Helper()
	req = req.Clone(t.Context())
	query := req.URL.Query()
	if query.Del("fields"); mask != "" {
		query.Set("fields", mask)
	}
	req.URL.RawQuery = query.Encode()
	resp, err := f.transport.RoundTrip(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(resp.Body).Decode(&body); err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, body
}

// The stand-in sends only the requested fields, so a field that a mask lacks stays empty.
func TestClient_requestsEveryFieldThatItReads(t *testing.T) { newFixture(t).readEverything(t) }

func TestStandIn_honorsMasks(t *testing.T) {
	f := newFixture(t)
	if _, err := f.Users(t.Context(), "C0"); err != nil {
		t.Fatal(err)
	}
	secondPage := f.requests[1]
	if _, body := f.repeat(t, secondPage, "users(id,name(fullName)),kind"); fmt.Sprint(body) !=
		"map[kind:admin#directory#users users:[map[id:2 name:map[fullName:Bo Lee]]]]" {
		t.Errorf("the body is %v", body)
	}
	for _, mask := range []string{"id", "users(ID)", "users(id(x))", "users(id", "users()", "users)", "users,", "users(id)kind"} {
		if status, _ := f.repeat(t, secondPage, mask); status != http.StatusBadRequest {
			t.Errorf("the mask %s has the status %d", mask, status)
		}
	}
}
