package scim_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"domicile/scim"
	"domicile/scim/schema"
)

// TestCursors_returnUnchangedResourcesOnce pages through a list with a cursor while resources are created, changed and
// deleted. Every unchanged resource must be returned exactly once (RFC 9865 §2). A resource whose sort key changes may
// be skipped or repeated. Without sorting, no resource may be repeated.
func TestCursors_returnUnchangedResourcesOnce(t *testing.T) {
	for seed := range uint64(25) {
		checkCursorPagination(t, seed)
	}
}

func FuzzCursorPagination(f *testing.F) {
	f.Add(uint64(1))
	f.Fuzz(checkCursorPagination)
}

func checkCursorPagination(t *testing.T, seed uint64) {
	env := newRandomEnv(t, seed, 24, 3)
	kinds := [][]scim.Kind{{scim.Users}, {scim.Users}, {scim.Groups}, {scim.Users, scim.Groups}}[env.IntN(4)]
	q := scim.Query{HasCursor: true, HasCount: true, Count: 1 + env.IntN(6)}
	if env.IntN(2) == 0 {
		q.Filter = env.randomChoice("meta.created pr", `displayName pr or externalId pr`, `not (id eq "x")`)
		q.HasFilter = true
	}
	if env.IntN(3) > 0 {
		q.SortBy, q.SortOrder = env.randomChoice("displayName", "externalId", "meta.created",
			"id"), env.randomChoice("", "descending")
		if kinds[0] == scim.Users && len(kinds) == 1 {
			q.SortBy = env.randomChoice("userName", "emails", "emails.value", "title", "active", "name.familyName",
				schema.EnterpriseURN+":department")
		}
	}
	before := env.queryIDs(t, kinds, q)
	changed, seen := map[string]bool{}, []string{}
	for page := 0; ; page++ {
		if page > 200 {
			t.Fatalf("seed %d: %+v never ends", seed, q)
		}
		r, err := env.runQuery(kinds, q)
		if err != nil {
			t.Fatalf("seed %d: %+v: %v", seed, q, err)
		}
		body := decodeBody(t, scim.Response{Body: slices.Clone(r.Body)})
		seen = append(seen, resourceIDs(body)...)
		r.Release()
		if q.Cursor = body.NextCursor; q.Cursor == "" {
			break
		}
		for range env.IntN(3) {
			changed[env.changeRandomResource(t)] = true
		}
	}
	unchanged := slices.DeleteFunc(before, func(id string) bool { return changed[id] })
	seenUnchanged := slices.DeleteFunc(slices.Clone(seen), func(id string) bool { return !slices.Contains(unchanged, id) })
	if !slices.Equal(seenUnchanged, unchanged) {
		t.Fatalf("seed %d: %+v\ngot  %v\nwant %v", seed, q, seenUnchanged, unchanged)
	}
	if repeated := len(seen) - len(slices.Compact(slices.Sorted(slices.Values(seen)))); repeated > 0 && q.SortBy == "" {
		t.Fatalf("seed %d: %+v returned %d duplicates", seed, q, repeated)
	}
}

// queryIDs fetches all results of a query in one page, and returns their IDs in response order.
func (env *randomEnv) queryIDs(t testing.TB, kinds []scim.Kind, q scim.Query) (list []string) {
	t.Helper()
	q.HasCursor, q.Count = false, scim.MaxPage
	r, err := env.runQuery(kinds, q)
	if err != nil {
		t.Fatalf("%+v: %v", q, err)
	}
	for _, o := range decodeResources(t, r) {
		list = append(list, schema.GetString(o, "id"))
	}
	return list
}

// changeRandomResource creates, deletes or changes a random resource, and returns its ID.
func (env *randomEnv) changeRandomResource(t testing.TB) string {
	t.Helper()
	kind := scim.Kind(env.IntN(2))
	list := env.listAllResources(t, kind)
	if len(list) == 0 || env.IntN(3) == 0 {
		return env.create(t, scim.Users, env.randomUser(1000+int(env.Uint32())))
	}
	id := schema.GetString(list[env.IntN(len(list))], "id")
	if env.IntN(2) == 0 {
		if _, err := env.Delete(context.Background(), env.actor, kind, id, scim.Conditions{}); err != nil {
			t.Fatal(err)
		}
		return id
	}
	name := map[scim.Kind]string{scim.Users: "title", scim.Groups: "externalId"}[kind]
	r := env.patch(t, kind, id,
		fmt.Sprintf(`{"op":"replace","path":%q,"value":%q},{"op":"replace","path":"displayName","value":"%s.%d"}`,
			name, env.randomWord(), env.randomWord(), env.Uint32()))
	r.Release()
	return id
}
