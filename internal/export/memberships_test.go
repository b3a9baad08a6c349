package export

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"testing"

	"domicile/internal/api"
)

type snapshotSource struct {
	Source
	content []byte
}

func (s snapshotSource) OpenSnapshot(context.Context) (io.ReadCloser, error) {
	return io.NopCloser(bytes.NewReader(s.content)), nil
}

func TestFetchMemberships_readsFieldsOfEvents(t *testing.T) {
	var snapshot bytes.Buffer
	for _, event := range []api.Event{
		{Type: "user.created", User: &api.EventUser{ID: "u", UserName: "<ann>", Phone: "+15550100", Confirmed: true}},
		{Type: "group.created", Group: &api.UserGroup{ID: "g", DisplayName: "R&D"}},
		{Type: "group.member.added", User: &api.EventUser{ID: "u"}, Group: &api.UserGroup{ID: "g"}},
		{Type: "team.member.added", User: &api.EventUser{ID: "u"}, Team: &api.EventTeam{ID: "t", Name: "Support"}, Role: "member"},
		{Type: "snapshot.end"},
	} {
		if err := json.NewEncoder(&snapshot).Encode(event); err != nil {
			t.Fatal(err)
		}
	}
	m, err := fetchMemberships(t.Context(), snapshotSource{content: snapshot.Bytes()})
	if err != nil {
		t.Fatal(err)
	}
	got, _ := json.Marshal([]any{m.users["u"], m.membersPage("g", "").Members})
	want, _ := json.Marshal([]any{userMemberships{
		Phone: "+15550100", Confirmed: true, Groups: []*memberRef{{ID: "g", DisplayName: "R&D"}},
		Teams: []*api.UserInTeam{{ID: "t", Name: "Support", Role: "member"}},
	}, []memberRef{{ID: "u", UserName: "<ann>"}}})
	if !bytes.Equal(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
	if _, err := fetchMemberships(t.Context(), snapshotSource{content: snapshot.Bytes()[:snapshot.Len()-10]}); err == nil {
		t.Error("a truncated snapshot was accepted")
	}
}
