package scim_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/scim"
)

type bulkResponse struct {
	Operations []struct {
		Method, BulkID, Location, Version, Status string
		Response                                  *struct{ Status, ScimType, Detail string }
	}
}

func (env *testEnv) sendBulk(t *testing.T, operations ...string) bulkResponse {
	t.Helper()
	return env.sendBulkWithErrorLimit(t, 0, operations...)
}

func (env *testEnv) sendBulkWithErrorLimit(t *testing.T, failOnErrors int, operations ...string) (br bulkResponse) {
	t.Helper()
	body := fmt.Sprintf(`{"schemas":[%q],"failOnErrors":%d,"Operations":[%s]}`, scim.BulkRequestURN, failOnErrors,
		strings.Join(operations, ","))
	r, err := env.Bulk(t.Context(), env.actor, []byte(body))
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(r.Body, &br); err != nil {
		t.Fatalf("%v in %s", err, r.Body)
	}
	return br
}

func bulkPostJSON(kind, bulkID, data string) string {
	return fmt.Sprintf(`{"method":"POST","path":"/%s","bulkId":%q,"data":%s}`, kind, bulkID, data)
}

func (br bulkResponse) statuses() (list []string) {
	for _, o := range br.Operations {
		list = append(list, o.Status)
	}
	return list
}

// TestBulk_resolvesForwardAndCircularReferences covers RFC 7644 §3.7.1.
func TestBulk_resolvesForwardAndCircularReferences(t *testing.T) {
	env := newTestEnv(t)
	br := env.sendBulk(t,
		bulkPostJSON("Groups", "A", groupJSON("A", "bulkId:B", "bulkId:u")),
		bulkPostJSON("Groups", "B", groupJSON("B", "bulkId:A")),
		`{"method":"PATCH","path":"/Users/bulkId:u","data":{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[{"op":"add","path":"title","value":"T"}]}}`,
		bulkPostJSON("Users", "u", userJSON("u")),
	)
	if got := br.statuses(); !slices.Equal(got, []string{"201", "201", "200", "201"}) {
		t.Fatalf("statuses %v: %+v", got, br)
	}
	groupA := env.groupID(t, "A")
	groupB := env.groupID(t, "B")
	userID := br.Operations[3].Location[len(br.Operations[3].Location)-36:]
	if page := env.get(t, scim.Groups, groupA); len(page.Members) != 2 || page.Meta.Version != br.Operations[0].Version {
		t.Errorf("A is %+v, its result has version %s", page, br.Operations[0].Version)
	}
	if page := env.get(t, scim.Groups, groupB); len(page.Members) != 1 || page.Members[0].Value != groupA {
		t.Errorf("B is %+v", page)
	}
	if page := env.get(t, scim.Users, userID); page.Title != "T" || len(page.Groups) != 2 {
		t.Errorf("the user is %+v", page)
	}
}

func TestBulk_reportsErrorsPerOperation(t *testing.T) {
	env := newTestEnv(t)
	env.create(t, scim.Users, userJSON("taken"))
	br := env.sendBulk(t,
		bulkPostJSON("Groups", "g", groupJSON("g", "bulkId:bad")),
		bulkPostJSON("Users", "bad", userJSON("TAKEN")),
		bulkPostJSON("Users", "good", userJSON("good")),
		bulkPostJSON("Groups", "nowhere", groupJSON("n", "bulkId:nothing")),
		`{"method":"POST","path":"/Users","data":`+userJSON("x")+`}`,
		`{"method":"GET","path":"/Users/1"}`,
		`{"method":"DELETE","path":"/Printers/1"}`,
		`{"method":"DELETE","path":"/Users"}`,
		`{"method":"PUT","path":"/Users/nobody","data":`+userJSON("y")+`}`,
		`{"method":"PUT","path":"/Users/nobody","data":[]}`,
	)
	want := []string{"409", "409", "201", "409", "400", "400", "404", "405", "404", "400"}
	if got := br.statuses(); !slices.Equal(got, want) {
		t.Errorf("statuses %v, want %v", got, want)
	}
	for i, o := range br.Operations {
		if failed := o.Status != "201"; failed != (o.Response != nil) || failed && o.Method == "POST" && o.Location != "" {
			t.Errorf("operation %d: %+v", i, o)
		}
	}
	if n := env.currentOrganization().GroupCount(directory.SourceSCIM); n != 0 {
		t.Errorf("%d groups", n)
	}
	if got := env.sendBulkWithErrorLimit(t, 2, bulkPostJSON("Users", "1", userJSON("TAKEN")),
		bulkPostJSON("Users", "2", userJSON("taken")), bulkPostJSON("Users", "3", userJSON("z"))); len(got.Operations) != 2 {
		t.Errorf("processing continued after two failures: %+v", got)
	}
}

func TestBulk_rejectsInvalidRequests(t *testing.T) {
	env := newTestEnv(t)
	many := slices.Repeat([]string{`{"method":"DELETE","path":"/Users/1"}`}, scim.MaxBulkOperations+1)
	for name, c := range map[string]struct {
		body   string
		status int
		detail string
	}{
		"many": {
			fmt.Sprintf(`{"schemas":[%q],"Operations":[%s]}`, scim.BulkRequestURN, strings.Join(many, ",")), 413, "1000",
		},
		"large":         {`{}` + strings.Repeat(" ", scim.MaxBulkBytes), 413, "1048576"},
		"empty":         {fmt.Sprintf(`{"schemas":[%q],"Operations":[]}`, scim.BulkRequestURN), 400, "Operations"},
		"not an object": {fmt.Sprintf(`{"schemas":[%q],"Operations":[1]}`, scim.BulkRequestURN), 400, "object"},
		"twice": {
			fmt.Sprintf(`{"schemas":[%q],"Operations":[%s,%s]}`, scim.BulkRequestURN, bulkPostJSON("Users", "1", "{}"),
				bulkPostJSON("Users", "1", "{}")), 400, `duplicate bulkId "1"`,
		},
		"invalid failOnErrors": {
			fmt.Sprintf(`{"schemas":[%q],"failOnErrors":"many","Operations":[{}]}`, scim.BulkRequestURN), 400, "failOnErrors",
		},
	} {
		_, err := env.Bulk(t.Context(), env.actor, []byte(c.body))
		if err == nil || scim.ToError(err).Status != c.status || !strings.Contains(scim.ToError(err).Detail, c.detail) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
