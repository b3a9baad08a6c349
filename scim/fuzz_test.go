package scim_test

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"testing"

	"domicile/scim"
	"domicile/scim/schema"
	"domicile/scim/scimtest"
)

// requireClientError fails the test unless err is a well-formed SCIM error with a 4xx status.
func requireClientError(t *testing.T, input string, err error) *scim.Error {
	t.Helper()
	scimErr := scim.ToError(err)
	if scimErr.Status < 400 || scimErr.Status >= 500 || scimErr.Detail == "" ||
		scimErr.Status == 400 && scimErr.ScimType == "" || !json.Valid(scimErr.Body()) {
		t.Fatalf("%.300q: got %+v (%v), want a client error", input, scimErr, err)
	}
	return scimErr
}

// FuzzQuery checks that every query string results in a consistent page or a client error.
func FuzzQuery(f *testing.F) {
	for _, raw := range scimtest.EmbeddedSeeds(f).Queries {
		f.Add(raw)
	}
	for _, in := range slices.Concat(scimtest.HostileFilters(), scimtest.EdgeCaseFilters()) {
		if len(in.Text) < 4<<10 {
			f.Add(filterQuery(in.Text))
		}
	}
	f.Add("sortBy=emails&sortOrder=descending&count=3&cursor=&attributes=emails.value,id")
	env := newRandomEnv(f, 1, 12, 4)
	f.Fuzz(func(t *testing.T, raw string) {
		defer scimtest.StartCPUTimeCheck(t, raw)()
		q, err := scim.ParseQuery(raw)
		if err != nil {
			requireClientError(t, raw, err)
			return
		}
		for _, kinds := range [][]scim.Kind{{scim.Users}, {scim.Groups}, {scim.Users, scim.Groups}} {
			env.checkQuery(t, raw, kinds, q)
		}
	})
}

// FuzzSearch is like FuzzQuery, but for the body of POST /.search.
func FuzzSearch(f *testing.F) {
	for _, body := range append(scimtest.EmbeddedSeeds(f).Searches, scimtest.FuzzSeeds(scimtest.HostileJSON())...) {
		f.Add([]byte(body))
	}
	f.Add([]byte(`{"filter":"userName pr","sortBy":"title","startIndex":2,"count":"3","attributes":["emails.value"],"cursor":null}`))
	env := newRandomEnv(f, 1, 12, 4)
	f.Fuzz(func(t *testing.T, body []byte) {
		defer scimtest.StartCPUTimeCheck(t, string(body))()
		r, err := env.Search(context.Background(), env.actor, scim.Users, body)
		if err != nil {
			requireClientError(t, string(body), err)
			return
		}
		checkPage(t, string(body), r)
	})
}

func (env *randomEnv) checkQuery(t *testing.T, raw string, kinds []scim.Kind, q scim.Query) {
	t.Helper()
	r, err := env.runQuery(kinds, q)
	if err != nil {
		requireClientError(t, raw, err)
		return
	}
	checkPage(t, raw, r)
}

// checkPage checks the invariants of a list response: Resources is a list with itemsPerPage elements, and itemsPerPage
// is at most totalResults.
func checkPage(t *testing.T, raw string, r scim.Response) {
	t.Helper()
	defer r.Release()
	var p struct {
		TotalResults, ItemsPerPage *int
		Resources                  []json.RawMessage
	}
	if err := json.Unmarshal(r.Body, &p); err != nil {
		t.Fatalf("%q: %v in %s", raw, err, r.Body)
	}
	if p.TotalResults == nil || p.ItemsPerPage == nil || p.Resources == nil || len(p.Resources) != *p.ItemsPerPage ||
		*p.ItemsPerPage > *p.TotalResults {
		t.Fatalf("%q gives %.400s", raw, r.Body)
	}
}

// FuzzCursor checks that a cursor is accepted only if the service issued it for the same query.
func FuzzCursor(f *testing.F) {
	env := newRandomEnv(f, 1, 6, 0)
	query := scim.Query{HasCursor: true, HasCount: true, Count: 2, SortBy: "title"}
	r, err := env.List(context.Background(), env.actor, scim.Users, query)
	if err != nil {
		f.Fatal(err)
	}
	issued := decodeBody(f, r).NextCursor
	for _, text := range []string{
		issued, issued + issued, issued[:len(issued)-1], issued + "=", issued + "\n", "A", "...", "%00", issued[1:],
	} {
		f.Add(text, 0, byte(0))
	}
	f.Add(issued, 7, byte(1))
	f.Add(issued, len(issued)-1, byte(1)) // change the unused trailing bits of the base64 encoding
	f.Fuzz(func(t *testing.T, text string, pos int, flip byte) {
		defer scimtest.StartCPUTimeCheck(t, text)()
		tampered := []byte(text)
		if pos >= 0 && pos < len(tampered) {
			tampered[pos] ^= flip
		}
		q := query
		q.Cursor = string(tampered)
		r, err := env.List(context.Background(), env.actor, scim.Users, q)
		if err == nil {
			r.Release()
		}
		if valid := q.Cursor == issued || q.Cursor == ""; (err == nil) != valid {
			t.Fatalf("%q: %v", q.Cursor, err)
		}
		if err != nil {
			if scimErr := requireClientError(t, q.Cursor, err); scimErr.ScimType != schema.InvalidCursor {
				t.Fatalf("%q: %+v", q.Cursor, scimErr)
			}
			return
		}
		env.checkCursorBoundToQuery(t, q)
	})
}

// checkCursorBoundToQuery checks that a valid cursor is rejected for other queries.
func (env *randomEnv) checkCursorBoundToQuery(t *testing.T, q scim.Query) {
	t.Helper()
	if q.Cursor == "" {
		return
	}
	for name, change := range map[string]func(*scim.Query){
		"sortBy":    func(q *scim.Query) { q.SortBy = "userName" },
		"no sortBy": func(q *scim.Query) { q.SortBy = "" },
		"sortOrder": func(q *scim.Query) { q.SortOrder = "descending" },
		"filter":    func(q *scim.Query) { q.Filter, q.HasFilter = "title pr", true },
	} {
		changed := q
		change(&changed)
		if _, err := env.List(context.Background(), env.actor, scim.Users, changed); err == nil ||
			scim.ToError(err).ScimType != schema.InvalidCursor {
			t.Fatalf("with another %s: %v", name, err)
		}
	}
	if _, err := env.List(context.Background(), env.actor, scim.Groups, q); err == nil {
		t.Fatal("a cursor for users was accepted for groups")
	}
	count := q
	count.Count++
	if _, err := env.List(context.Background(), env.actor, scim.Users, count); err == nil ||
		scim.ToError(err).ScimType != schema.InvalidCount {
		t.Fatalf("with another count: %v", err)
	}
}

// bulkDocument holds the parts of a bulk request that checkBulkResponse needs.
type bulkDocument struct {
	FailOnErrors any
	Operations   []json.RawMessage // raw JSON, because even a malformed operation gets a result
}

// FuzzBulk checks that a bulk request has one of two outcomes. Either the whole request is rejected and has no effect,
// or each operation has one result. Each result must be a success or a well-formed SCIM error. A result may be missing
// only because of failOnErrors.
func FuzzBulk(f *testing.F) {
	for _, body := range append(scimtest.EmbeddedSeeds(f).Bulks, scimtest.FuzzSeeds(scimtest.HostileJSON())...) {
		f.Add([]byte(body))
	}
	for _, operations := range []string{
		bulkPostJSON("Groups", "a", groupJSON("a", "bulkId:b")) + "," + bulkPostJSON("Groups", "b", groupJSON("b", "bulkId:a")),
		bulkPostJSON("Users", "a", userJSON("bulkId:a")) +
			`,{"method":"patch","path":"/Users/bulkId:a","data":{"Operations":[{"op":"add","path":"title","value":"bulkId:a"}]}}`,
		bulkPostJSON("Users", "a", `{"userName":"x","manager":"bulkId:b"}`) + "," +
			bulkPostJSON("Users", "b", `{"userName":"y","manager":"bulkId:a"}`),
		bulkPostJSON("Groups", "a", groupJSON("a", "bulkId:a")) +
			`,{"method":"DELETE","path":"/Groups/bulkId:a"},{"method":"DELETE","path":"/Groups/bulkId:a"}`,
		`{"method":"PUT","path":"//Users//x","version":"W/\"1\"","data":[]},{"method":"","path":""},{"path":"/Me"},{"method":"POST","path":"/Bulk","bulkId":"c"}`,
	} {
		f.Add([]byte(`{"schemas":["` + scim.BulkRequestURN + `"],"failOnErrors":2,"Operations":[` + operations + `]}`))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		defer scimtest.StartCPUTimeCheck(t, string(body))()
		env := newRandomEnv(t, 1, 2, 1)
		before := env.ledger.FSM.View().Seq()
		r, err := env.Bulk(context.Background(), env.actor, body)
		if err != nil {
			if requireClientError(t, string(body), err); env.ledger.FSM.View().Seq() != before {
				t.Fatalf("%q was rejected, but changed the ledger: %v", body, err)
			}
			return
		}
		checkBulkResponse(t, body, r)
	})
}

func checkBulkResponse(t *testing.T, body []byte, r scim.Response) {
	t.Helper()
	var req bulkDocument
	if err := json.Unmarshal(trimBOM(body), &req); err != nil {
		t.Fatalf("%q was accepted: %v", body, err)
	}
	var br bulkResponse
	if err := json.Unmarshal(r.Body, &br); err != nil {
		t.Fatalf("%v in %s", err, r.Body)
	}
	if req.FailOnErrors == nil && len(br.Operations) != len(req.Operations) || len(br.Operations) > len(req.Operations) {
		t.Fatalf("%q: %d results for %d operations", body, len(br.Operations), len(req.Operations))
	}
	for _, result := range br.Operations {
		status, err := strconv.Atoi(result.Status)
		failed := status >= 400 && status < 500 || status == 501
		if err != nil || !failed && status != 200 && status != 201 && status != 204 || failed != (result.Response != nil) {
			t.Fatalf("%q: %+v", body, result)
		}
		if failed && (result.Response.Status != result.Status || result.Response.Detail == "") {
			t.Fatalf("%q: %+v", body, result.Response)
		}
		if result.Method == "POST" && (result.Location != "") != (status == 201) {
			t.Fatalf("%q: %+v", body, result)
		}
	}
}

// trimBOM removes a byte order mark, which encoding/json does not accept.
func trimBOM(body []byte) []byte {
	const mark = "\ufeff"
	if len(body) >= len(mark) && string(body[:len(mark)]) == mark {
		return body[len(mark):]
	}
	return body
}

// TestEngine_rejectsMaliciousInputQuickly checks that the engine quickly rejects malicious filters and JSON, and
// accepts harmless filters that look suspicious.
func TestEngine_rejectsMaliciousInputQuickly(t *testing.T) {
	env := newRandomEnv(t, 1, 30, 3)
	for _, in := range scimtest.HostileFilters() {
		done := scimtest.StartCPUTimeCheck(t, in.Name)
		if r, err := env.List(t.Context(), env.actor, scim.Users, scim.Query{Filter: in.Text, HasFilter: true}); err == nil {
			t.Errorf("filter, %s: %.200s", in.Name, r.Body)
		} else {
			requireClientError(t, in.Name, err)
		}
		done()
	}
	for _, in := range scimtest.EdgeCaseFilters() {
		done := scimtest.StartCPUTimeCheck(t, in.Name)
		if _, err := env.List(t.Context(), env.actor, scim.Users, scim.Query{Filter: in.Text, HasFilter: true}); err != nil {
			t.Errorf("filter, %s: %v", in.Name, err)
		}
		done()
	}
	for _, in := range scimtest.HostileJSON() {
		done := scimtest.StartCPUTimeCheck(t, in.Name)
		if _, err := env.Bulk(t.Context(), env.actor, []byte(in.Text)); err == nil {
			t.Errorf("bulk, %s: accepted", in.Name)
		} else {
			requireClientError(t, in.Name, err)
		}
		done()
	}
}
