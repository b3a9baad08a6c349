package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"domicile/internal/api"
	"domicile/test/region"
)

// benchmarkTarget is a region under test, populated with users and groups.
type benchmarkTarget struct {
	*region.Region
	org          region.Organization
	users        []string // user IDs in creation order
	smallGroupID string   // ID of a group with 10 members
	largeGroupID string   // ID of a group with 10,000 members (1,000 in a large directory)
	unique       atomic.Uint64

	allUsersGroupID string // ID of the all-users group; set only in a large directory

	joiners []string // IDs of additional users that newMembershipToggleClients adds to groups

	model *modelRegion // set only if the region was restored from a model

	label   string // prefix for the target's lines in the report
	results results
	costs   []costSamples
}

// startBenchmarkTarget starts a region, creates users through all its nodes, and then creates the small and the large group.
func startBenchmarkTarget(ctx context.Context, options region.Options, users int) (*benchmarkTarget, error) {
	r, err := region.Start(ctx, options)
	if err != nil {
		return nil, err
	}
	r.Client.Timeout = api.SlowTimeout
	p := &benchmarkTarget{Region: r, results: results{}}
	if p.org, err = r.NewOrganization(ctx, r.Nodes[0], "bench", "", "bench.example"); err != nil {
		return p, err
	}
	if p.users, err = p.createUsers(users); err != nil {
		return p, fmt.Errorf("create %d users: %w", users, err)
	}
	if p.smallGroupID, err = p.createGroup(p.nodeAddress(0), "small", p.users[:min(len(p.users), 10)]); err != nil {
		return p, err
	}
	p.largeGroupID, err = p.createGroup(p.nodeAddress(0), "large", p.users[:min(len(p.users), 10_000)])
	return p, err
}

func (p *benchmarkTarget) pids() []int {
	var pids []int
	for _, node := range p.Nodes {
		pids = append(pids, node.PID())
	}
	return pids
}

func (p *benchmarkTarget) nodeAddress(i int) string {
	return strings.TrimPrefix(p.Nodes[i%len(p.Nodes)].URL, "http://")
}

func (p *benchmarkTarget) scimPath(rest string) string { return "/scim/v2/" + p.org.ID + rest }

// userDocument returns a SCIM user of about 1 KB, similar to what a large identity provider sends.
func userDocument(name string) []byte {
	return fmt.Appendf(nil,
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User","urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"],`+
			`"externalId":"ext-%[1]s","userName":"%[1]s@bench.example","active":true,"displayName":"Person %[1]s","nickName":"%[1]s",`+
			`"title":"Principal Engineer of Things","preferredLanguage":"en-US","locale":"en-US","timezone":"America/Los_Angeles","userType":"Employee",`+
			`"name":{"formatted":"Given Family %[1]s","familyName":"Family-%[1]s","givenName":"Given-%[1]s"},`+
			`"emails":[{"value":"%[1]s@bench.example","type":"work","primary":true},{"value":"%[1]s@home.example","type":"home"}],`+
			`"phoneNumbers":[{"value":"+1 555 010 0199","type":"work"}],`+
			`"addresses":[{"type":"work","streetAddress":"100 Universal City Plaza","locality":"Hollywood","region":"CA","postalCode":"91608","country":"US"}],`+
			`"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User":{"employeeNumber":"%[1]s","costCenter":"4130","organization":"Universal","division":"Theme Park","department":"Tour Operations"}}`, name)
}

// Users are created with Bulk requests, which are three times as efficient as individual requests. Many clients send
// these requests in parallel. The operations of all requests in flight must fit in the leader's queue together.
const (
	populateClients   = 60
	populateBatchSize = 60
	progressInterval  = 100_000 // number of users between progress messages
)

// createUsers creates the given number of users, spreading the requests across all nodes, and returns their IDs. The user
// names are numbered, continuing from the existing users.
func (p *benchmarkTarget) createUsers(count int) ([]string, error) {
	first := len(p.users)
	ids := make([]string, count)
	errs := make([]error, populateClients)
	var claimed, created atomic.Int64
	var wg sync.WaitGroup
	for i := range errs {
		wg.Go(func() {
			c := &conn{address: p.nodeAddress(i)}
			for {
				end := int(claimed.Add(populateBatchSize))
				part := ids[min(end-populateBatchSize, count):min(end, count)]
				if len(part) == 0 {
					return
				}
				if errs[i] = p.bulkCreateUsers(c, part, func(n int) []byte {
					return userDocument(fmt.Sprintf("u%07d", first+end-populateBatchSize+n))
				}); errs[i] != nil {
					return
				}
				if now := int(created.Add(int64(len(part)))); now/progressInterval > (now-len(part))/progressInterval {
					fmt.Fprintf(os.Stderr, "created %d of %d users\n", now, count)
				}
			}
		})
	}
	wg.Wait()
	return ids, errors.Join(errs...)
}

// maxBulkRetries is the maximum number of retries for a Bulk request while the node has no leader or catches up. Retries are one
// second apart. They are safe because no part of the failed request was applied.
const maxBulkRetries = 180

// bulkCreateUsers creates len(ids) users with a single Bulk request and fills ids with their IDs.
func (p *benchmarkTarget) bulkCreateUsers(c *conn, ids []string, document func(n int) []byte) error {
	body := []byte(`{"schemas":["urn:ietf:params:scim:api:messages:2.0:BulkRequest"],"Operations":[`)
	for n := range ids {
		if n > 0 {
			body = append(body, ',')
		}
		body = fmt.Appendf(body, `{"method":"POST","path":"/Users","bulkId":"b%d","data":%s}`, n, document(n))
	}
	body = append(body, ']', '}')
	status, respBody, err := c.do(formatRequest(http.MethodPost, c.address, p.scimPath("/Bulk"), p.org.Token, body))
	for tries := 0; err == nil && status == http.StatusServiceUnavailable && tries < maxBulkRetries; tries++ {
		time.Sleep(time.Second)
		status, respBody, err = c.do(formatRequest(http.MethodPost, c.address, p.scimPath("/Bulk"), p.org.Token, body))
	}
	if err != nil {
		return err
	}
	var result struct {
		Operations []struct{ Status, Location string }
	}
	if err := json.Unmarshal(respBody, &result); err != nil || status != http.StatusOK || len(result.Operations) != len(ids) {
		return statusError("bulk", status, respBody)
	}
	for n, o := range result.Operations {
		if o.Status != "201" {
			return statusError("bulk", status, respBody)
		}
		ids[n] = o.Location[strings.LastIndexByte(o.Location, '/')+1:]
	}
	return nil
}

func (p *benchmarkTarget) createUser(c *conn, name string) (string, error) {
	return p.createResource(c, "/Users", userDocument(name))
}

// createResource creates a resource and returns its ID. It avoids decoding the JSON response in order to leave CPU time for the
// nodes.
func (p *benchmarkTarget) createResource(c *conn, endpoint string, resource []byte) (string, error) {
	status, body, err := c.do(formatRequest(http.MethodPost, c.address, p.scimPath(endpoint), p.org.Token, resource))
	if err != nil {
		return "", err
	}
	if status != http.StatusCreated {
		return "", statusError("create", status, body)
	}
	const idPrefix = `"id":"`
	start := bytes.Index(body, []byte(idPrefix))
	if start < 0 || len(body) < start+len(idPrefix)+36 {
		return "", statusError("create without id", status, body)
	}
	return string(body[start+len(idPrefix) : start+len(idPrefix)+36]), nil
}

// A workload creates the clients for a benchmark. Client i sends its requests to node i mod 3.
type workload func(p *benchmarkTarget, count int) []client

var workloads = []struct {
	name  string
	start workload
}{
	{"create", (*benchmarkTarget).newCreateUserClients},
	{"get by id", (*benchmarkTarget).newGetClients},
	{"userName eq", (*benchmarkTarget).newFilterClients},
	{"PATCH active", (*benchmarkTarget).newPatchClients},
	{"member of 10", func(p *benchmarkTarget, count int) []client {
		return p.newMembershipToggleClients(p.smallGroupID, count)
	}},
	{"member of 10,000", func(p *benchmarkTarget, count int) []client {
		return p.newMembershipToggleClients(p.largeGroupID, count)
	}},
	{"page of 100", (*benchmarkTarget).newPageClients},
}

func (p *benchmarkTarget) newCreateUserClients(count int) []client {
	clients := make([]client, count)
	for i := range clients {
		c := &conn{address: p.nodeAddress(i)}
		clients[i] = func() error {
			_, err := p.createUser(c, fmt.Sprintf("n%09d", p.unique.Add(1)))
			return err
		}
	}
	return clients
}

// newReadClients returns clients that send GET requests. The given function generates the request paths.
func (p *benchmarkTarget) newReadClients(op string, count int, path func(n int) string) []client {
	clients := make([]client, count)
	for i := range clients {
		c := &conn{address: p.nodeAddress(i)}
		n := i * 7919
		clients[i] = func() error {
			n++
			status, body, err := c.do(formatRequest(http.MethodGet, c.address, path(n), p.org.Token, nil))
			if err == nil && status != http.StatusOK {
				err = statusError(op, status, body)
			}
			return err
		}
	}
	return clients
}

func (p *benchmarkTarget) newGetClients(count int) []client {
	return p.newReadClients("get", count, func(n int) string { return p.scimPath("/Users/" + p.users[n%len(p.users)]) })
}

func (p *benchmarkTarget) newFilterClients(count int) []client {
	return p.newReadClients("filter", count, func(n int) string {
		name := fmt.Sprintf("u%07d@bench.example", n%len(p.users))
		return p.scimPath("/Users?filter=" + url.QueryEscape(`userName eq "`+name+`"`))
	})
}

func (p *benchmarkTarget) newPageClients(count int) []client {
	return p.newReadClients("page", count, func(n int) string {
		return p.scimPath(fmt.Sprintf("/Users?startIndex=%d&count=100", 1+n*100%max(len(p.users)-100, 1)))
	})
}

func (p *benchmarkTarget) newPatchClients(count int) []client {
	clients := make([]client, count)
	for i := range clients {
		c := &conn{address: p.nodeAddress(i)}
		n := 0
		clients[i] = func() error {
			// Alternate between deactivating and reactivating, so that every request changes the user.
			id, active := p.users[(i+n/2*count)%len(p.users)], n%2 == 1
			body := fmt.Appendf(nil,
				`{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[{"op":"replace","value":{"active":%t}}]}`, active)
			status, respBody, err := c.do(formatRequest(http.MethodPatch, c.address, p.scimPath("/Users/"+id),
				p.org.Token, body))
			if err == nil && status != http.StatusOK {
				err = statusError("patch", status, respBody)
			}
			n++
			return err
		}
	}
	return clients
}

// newMembershipToggleClients returns clients that alternately add a member to the group and remove it. Each client has
// its own user, who is not initially in any group.
func (p *benchmarkTarget) newMembershipToggleClients(group string, count int) []client {
	clients := make([]client, count)
	for i := range clients {
		c := &conn{address: p.nodeAddress(i)}
		if i == len(p.joiners) {
			id, err := p.createUser(c, fmt.Sprintf("j%07d", i))
			if err != nil {
				return []client{func() error { return err }}
			}
			p.joiners = append(p.joiners, id)
		}
		userID, add := p.joiners[i], true
		clients[i] = func() error {
			op := `{"op":"add","path":"members","value":[{"value":"` + userID + `"}]}`
			if !add {
				op = `{"op":"remove","path":"members[value eq \"` + userID + `\"]"}`
			}
			body := []byte(`{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[` + op + `]}`)
			status, respBody, err := c.do(formatRequest(http.MethodPatch, c.address, p.scimPath("/Groups/"+group),
				p.org.Token, body))
			if err == nil && status != http.StatusOK && status != http.StatusNoContent {
				err = statusError("member", status, respBody)
			}
			add = !add
			return err
		}
	}
	return clients
}
