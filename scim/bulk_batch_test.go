package scim_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/scim"
	"domicile/test/tier"
)

// Unrelated users are created concurrently. If two users have the same name, the first one wins.
func TestBulk_createsUnrelatedUsersConcurrently(t *testing.T) {
	env := newTestEnv(t)
	const users = 20
	var arrived atomic.Int32
	all, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	env.ledger.SetBeforeApplyHook(func(command.Command) error {
		if arrived.Add(1) == users {
			cancel()
		}
		<-all.Done()
		if !errors.Is(all.Err(), context.Canceled) {
			return errors.New("not all operations were proposed concurrently")
		}
		return nil
	})
	var operations, want []string
	for i := range users {
		operations = append(operations, bulkPostJSON("Users", fmt.Sprint("b", i), userJSON(fmt.Sprint("u", i))))
		want = append(want, "201")
	}
	operations, want = append(operations, bulkPostJSON("Users", "again", userJSON("U7"))), append(want, "409")
	br := env.sendBulk(t, operations...)
	if got := br.statuses(); !slices.Equal(got, want) {
		t.Errorf("statuses %v", got)
	}
	for i, o := range br.Operations[:users] {
		if id := env.userID(t, fmt.Sprint("u", i)); !strings.HasSuffix(o.Location, id) {
			t.Errorf("u%d is %s, its result is at %s", i, id, o.Location)
		}
	}
}

func (env *testEnv) userID(t *testing.T, name string) string {
	t.Helper()
	u, ok := env.currentOrganization().UserByName(name)
	if !ok {
		t.Fatalf("user %s not found", name)
	}
	return string(u.ID)
}

// TestBulk_matchesSequentialExecution checks that a bulk request has the same effect as running its operations one by
// one, regardless of the order in which concurrent operations reach the Raft log.
func TestBulk_matchesSequentialExecution(t *testing.T) {
	for seed := range tier.Count[uint64](10, 60) {
		rng := rand.New(rand.NewPCG(seed, 0))
		operations := randomOperations(rng)
		limit := rng.IntN(3) * rng.IntN(8)
		sequential, batched := newTestEnv(t), newTestEnv(t)
		ids := sequential.createInitialUsers(t)
		batchedIDs := batched.createInitialUsers(t)
		batched.ledger.SetBeforeApplyHook(func(command.Command) error {
			time.Sleep(rand.N(100 * time.Microsecond))
			return nil
		})
		var want []string
		failures := 0
		for i, operation := range operations {
			if limit > 0 && failures >= limit {
				break
			}
			status := sequential.sendBulk(t, operation(ids, i)).statuses()[0]
			if want = append(want, status); status >= "400" {
				failures++
			}
		}
		var batch []string
		for i, operation := range operations {
			batch = append(batch, operation(batchedIDs, i))
		}
		if got := batched.sendBulkWithErrorLimit(t, limit, batch...).statuses(); !slices.Equal(got, want) {
			t.Errorf("seed %d: statuses %v, in order %v", seed, got, want)
		}
		if got, want := batched.describeUsers(), sequential.describeUsers(); !slices.Equal(got, want) {
			t.Errorf("seed %d:\n%s\nin order:\n%s", seed, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
}

const existingUserCount = 8

// createInitialUsers creates the users on which the random operations act, and returns their IDs keyed by name.
func (env *testEnv) createInitialUsers(t *testing.T) map[string]string {
	t.Helper()
	ids := make(map[string]string)
	for i := range existingUserCount {
		name := fmt.Sprint("old", i)
		ids[name] = env.create(t, scim.Users,
			fmt.Sprintf(`{"schemas":[%q],"userName":%q,"externalId":"x%d"}`, userURN, name, i%3))
	}
	return ids
}

// bulkOperationBuilder returns the JSON of a bulk operation, given the IDs of the existing users and the operation's index.
type bulkOperationBuilder func(ids map[string]string, number int) string

// randomOperations returns a list of random operations. Consecutive operations tend to use the same HTTP method. The
// operations affect a small set of users whose names, external IDs and email addresses often collide.
func randomOperations(rng *rand.Rand) []bulkOperationBuilder {
	var operations []bulkOperationBuilder
	for len(operations) < 40 {
		method := rng.IntN(4)
		for range 1 + rng.IntN(8) {
			old := fmt.Sprint("old", rng.IntN(existingUserCount))
			name := fmt.Sprint("new", rng.IntN(6))
			rest := rng.IntN(4)
			if rng.IntN(4) == 0 {
				name = strings.ToUpper(fmt.Sprint("old", rng.IntN(existingUserCount)))
			}
			body := fmt.Sprintf(`{"schemas":[%q],"userName":%q,"externalId":"x%d","emails":[{"value":"%d@example.com"}]}`, userURN, name, rest, rng.IntN(20))
			change := fmt.Sprintf(`{"op":"replace","path":"title","value":"T%d"}`, rest)
			switch rng.IntN(6) {
			case 0:
				change = `{"op":"replace","path":"active","value":false}`
			case 1, 2, 3:
				change = fmt.Sprintf(`{"op":"replace","path":"USERNAME","value":%q}`, name)
			}
			operations = append(operations, func(ids map[string]string, number int) string {
				id := ids[old]
				switch method {
				case 0, 1:
					return bulkPostJSON("Users", fmt.Sprint("b", number), body)
				case 2:
					return fmt.Sprintf(`{"method":"PATCH","path":"/Users/%s","data":{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[%s]}}`, id, change)
				}
				if rest != 0 {
					return fmt.Sprintf(`{"method":"PUT","path":"/Users/%s","data":%s}`, id, body)
				}
				return fmt.Sprintf(`{"method":"DELETE","path":"/Users/%s"}`, id)
			})
		}
	}
	return operations
}

// describeUsers returns a description of each user, omitting values that differ between test environments. It also
// records the order in which a lookup by external ID returns the users.
func (env *testEnv) describeUsers() (list []string) {
	o := env.currentOrganization()
	for u := range o.AllUsers() {
		list = append(list, fmt.Sprintf("%s %s %t %s", u.UserName, u.ExternalID, u.Active, u.Attributes))
	}
	slices.Sort(list)
	for i := range 4 {
		for u := range o.UsersByExternalID(fmt.Sprint("x", i)) {
			list = append(list, u.ExternalID+" finds "+u.UserName)
		}
	}
	return list
}

// A panic in a bulk operation is propagated to the request's goroutine, so it ends the request without crashing the
// node.
func TestBulk_propagatesPanicToCaller(t *testing.T) {
	env := newTestEnv(t)
	env.ledger.SetBeforeApplyHook(func(command.Command) error { panic("broken") })
	defer func() {
		if recovered := recover(); recovered != "broken" {
			t.Errorf("recovered %v", recovered)
		}
	}()
	env.sendBulk(t, bulkPostJSON("Users", "a", userJSON("a")), bulkPostJSON("Users", "b", userJSON("b")))
	t.Error("the request did not panic")
}
