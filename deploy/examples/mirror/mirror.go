package main

import (
	"encoding/json"
	"errors"
	"log"
	"maps"
	"net/http"
	"os"
	"strings"
	"time"
)

// mirror stores the latest event for each user, role, group, team, member and connection.
type mirror struct {
	Next string                     `json:"next"` // position in the feed; empty if a snapshot is needed
	Rows map[string]json.RawMessage `json:"rows"` // keyed by ORGANIZATION/KIND/GROUP-TEAM-OR-CONNECTION/USER
}

func (m *mirror) apply(event json.RawMessage) {
	var e struct {
		ID, Type, Organization, Role string
		Group, Team, Connection      struct{ ID string }
		User                         struct{ ID string }
	}
	_ = json.Unmarshal(event, &e) // already known to be valid JSON
	dot := strings.LastIndex(e.Type, ".")
	row := strings.Join([]string{e.Organization, e.Type[:dot], e.Group.ID + e.Team.ID + e.Connection.ID, e.User.ID}, "/")
	switch {
	case e.Type[:dot] == "held_sign_in": // a question to the owners, which changes no row
	case e.Type == "organization.deleted", e.Type == "organization.moved":
		// After a move, the organization's events appear in the new cluster's feed instead.
		maps.DeleteFunc(m.Rows, func(row string, _ json.RawMessage) bool { return strings.HasPrefix(row, e.Organization+"/") })
	case strings.Contains(".deleted.erased.removed.ended.end", e.Type[dot:]), e.Type == "role.changed" && e.Role == "":
		delete(m.Rows, row)
	default:
		m.Rows[row] = event
	}
	m.Next = e.ID // in a snapshot, only the last line has an ID
}

// applyNextPage applies the next page of the feed, or a snapshot. A snapshot has one event per line.
func (m *mirror) applyNextPage() error {
	path := "/events?wait=30&after=" + m.Next
	if m.Next == "" {
		path, m.Rows = "/events/snapshot", make(map[string]json.RawMessage)
	}
	request, err := http.NewRequest(http.MethodGet, os.Getenv("MIRROR_API")+path, http.NoBody)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+os.Getenv("MIRROR_KEY"))
	resp, err := (&http.Client{Timeout: 5 * time.Minute}).Do(request)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	switch resp.StatusCode {
	case http.StatusOK:
	case http.StatusNotFound:
		var problem struct{ Type string }
		if json.NewDecoder(resp.Body).Decode(&problem) != nil || problem.Type != "urn:domicile:problem:not-found" {
			return errors.New(resp.Status) // from a proxy, or for a wrong path
		}
		*m = mirror{} // the organization was deleted, along with its users
		return errors.Join(m.save(), errors.New(resp.Status))
	case http.StatusGone: // events were missed
		m.Next = ""
		fallthrough
	default:
		return errors.New(resp.Status)
	}
	for lines := json.NewDecoder(resp.Body); ; {
		var line json.RawMessage
		if err := lines.Decode(&line); err != nil {
			return err
		}
		var page struct {
			Events []json.RawMessage
			Next   string
		}
		_ = json.Unmarshal(line, &page)
		if page.Events == nil {
			page.Events = []json.RawMessage{line}
		}
		for _, event := range page.Events {
			m.apply(event)
		}
		if page.Next != "" {
			m.Next = page.Next
		}
		if m.Next != "" {
			return m.save()
		}
	}
}

// save replaces the file atomically, so the rows always match their position in the feed.
func (m *mirror) save() error {
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	file := os.Getenv("MIRROR_FILE")
	return errors.Join(os.WriteFile(file+".new", text, 0o600), os.Rename(file+".new", file))
}

func main() {
	m := new(mirror)
	if text, err := os.ReadFile(os.Getenv("MIRROR_FILE")); err == nil && json.Unmarshal(text, m) != nil {
		log.Fatal("MIRROR_FILE does not contain valid mirror data")
	}
	for {
		if err := m.applyNextPage(); err != nil {
			log.Print(err)
			time.Sleep(time.Second)
		}
	}
}
