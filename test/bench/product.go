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

	"domicile/test/region"
)

// product is a three-node region with people and groups in it.
type product struct {
	*region.Region
	org    region.Organization
	users  []string // ids, in creation order
	small  string   // a group of 10
	large  string   // a group of 10,000; of 1,000 in a large directory
	unique atomic.Uint64

	everybody string // a group of a large directory

	joiners []string // people beside the users, for toggles

	label   string // stands before its lines in the report
	results results
	costs   []cost
}

// startProduct runs the region and fills it with people through all nodes, then makes the two groups.
func startProduct(ctx context.Context, binary, dir string, people int) (*product, error) {
	r, err := region.Start(ctx, region.Options{Binary: binary, Dir: dir})
	if err != nil {
		return nil, err
	}
	p := &product{Region: r, results: results{}}
	if p.org, err = r.NewOrganization(ctx, r.Nodes[0], "bench", "", "bench.example"); err != nil {
		return p, err
	}
	if p.users, err = p.fill(people); err != nil {
		return p, fmt.Errorf("fill with %d users: %w", people, err)
	}
	if p.small, err = p.group(p.host(0), "small", p.users[:min(len(p.users), 10)]); err != nil {
		return p, err
	}
	p.large, err = p.group(p.host(0), "large", p.users[:min(len(p.users), 10_000)])
	return p, err
}

func (p *product) pids() []int {
	var pids []int
	for _, node := range p.Nodes {
		pids = append(pids, node.PID())
	}
	return pids
}

func (p *product) host(i int) string {
	return strings.TrimPrefix(p.Nodes[i%len(p.Nodes)].URL, "http://")
}

func (p *product) path(rest string) string { return "/scim/v2/" + p.org.ID + rest }

// document is a user of about 1 KB, as a large IdP sends it.
func document(name string) []byte {
	return fmt.Appendf(nil, `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User","urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"],`+
		`"externalId":"ext-%[1]s","userName":"%[1]s@bench.example","active":true,"displayName":"Person %[1]s","nickName":"%[1]s",`+
		`"title":"Principal Engineer of Things","preferredLanguage":"en-US","locale":"en-US","timezone":"America/Los_Angeles","userType":"Employee",`+
		`"name":{"formatted":"Given Family %[1]s","familyName":"Family-%[1]s","givenName":"Given-%[1]s"},`+
		`"emails":[{"value":"%[1]s@bench.example","type":"work","primary":true},{"value":"%[1]s@home.example","type":"home"}],`+
		`"phoneNumbers":[{"value":"+1 555 010 0199","type":"work"}],`+
		`"addresses":[{"type":"work","streetAddress":"100 Universal City Plaza","locality":"Hollywood","region":"CA","postalCode":"91608","country":"US"}],`+
		`"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User":{"employeeNumber":"%[1]s","costCenter":"4130","organization":"Universal","division":"Theme Park","department":"Tour Operations"}}`, name)
}

// People are filled in by Bulk requests, which cost a third of single ones. Together they stay below the leader's queue; releases that
// do one operation after the other are filled by the number of clients.
const (
	fillClients = 60
	fillBulk    = 60
	fillSteps   = 100_000 // people after whom it is told how many there are
)

// fill creates people over all nodes. Their names continue those of the people who are there.
func (p *product) fill(count int) ([]string, error) {
	first := len(p.users)
	ids := make([]string, count)
	faults := make([]error, fillClients)
	var taken, made atomic.Int64
	var wait sync.WaitGroup
	for i := range faults {
		wait.Go(func() {
			c := &conn{address: p.host(i)}
			for {
				end := int(taken.Add(fillBulk))
				part := ids[min(end-fillBulk, count):min(end, count)]
				if len(part) == 0 {
					return
				}
				if faults[i] = p.bulk(c, part, func(n int) []byte { return document(fmt.Sprintf("u%07d", first+end-fillBulk+n)) }); faults[i] != nil {
					return
				}
				if now := int(made.Add(int64(len(part)))); now/fillSteps > (now-len(part))/fillSteps {
					fmt.Fprintf(os.Stderr, "%d of %d people are there\n", now, count)
				}
			}
		})
	}
	wait.Wait()
	return ids, errors.Join(faults...)
}

// patience is how often a Bulk request is sent again, each second, to a node that is without its leader: nothing of it was done.
const patience = 20

// bulk creates users with one request, and notes their ids.
func (p *product) bulk(c *conn, ids []string, document func(n int) []byte) error {
	body := []byte(`{"schemas":["urn:ietf:params:scim:api:messages:2.0:BulkRequest"],"Operations":[`)
	for n := range ids {
		if n > 0 {
			body = append(body, ',')
		}
		body = fmt.Appendf(body, `{"method":"POST","path":"/Users","bulkId":"b%d","data":%s}`, n, document(n))
	}
	body = append(body, ']', '}')
	status, answer, err := c.do(request(http.MethodPost, c.address, p.path("/Bulk"), p.org.Token, body))
	for tries := 0; err == nil && status == http.StatusServiceUnavailable && tries < patience; tries++ {
		time.Sleep(time.Second)
		status, answer, err = c.do(request(http.MethodPost, c.address, p.path("/Bulk"), p.org.Token, body))
	}
	if err != nil {
		return err
	}
	var made struct {
		Operations []struct{ Status, Location string }
	}
	if err := json.Unmarshal(answer, &made); err != nil || status != http.StatusOK || len(made.Operations) != len(ids) {
		return statusError("bulk", status, answer)
	}
	for n, o := range made.Operations {
		if o.Status != "201" {
			return statusError("bulk", status, answer)
		}
		ids[n] = o.Location[strings.LastIndexByte(o.Location, '/')+1:]
	}
	return nil
}

func (p *product) create(c *conn, name string) (string, error) {
	return p.post(c, "/Users", document(name))
}

// post creates a resource and returns its id. It decodes nothing, because the nodes need the cores.
func (p *product) post(c *conn, endpoint string, resource []byte) (string, error) {
	status, body, err := c.do(request(http.MethodPost, c.address, p.path(endpoint), p.org.Token, resource))
	if err != nil {
		return "", err
	}
	if status != http.StatusCreated {
		return "", statusError("create", status, body)
	}
	const mark = `"id":"`
	at := bytes.Index(body, []byte(mark))
	if at < 0 || len(body) < at+len(mark)+36 {
		return "", statusError("create without id", status, body)
	}
	return string(body[at+len(mark) : at+len(mark)+36]), nil
}

func (p *product) group(address, name string, members []string) (string, error) {
	body := fmt.Appendf(make([]byte, 0, 50*len(members)), `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":%q,"members":[`, name)
	for _, id := range members {
		body = append(append(append(body, `{"value":"`...), id...), `"},`...)
	}
	return p.post(&conn{address: address}, "/Groups", append(bytes.TrimSuffix(body, []byte(",")), "]}"...))
}

// workload makes clients; client i talks to node i modulo three.
type workload func(p *product, count int) []client

var workloads = []struct {
	name  string
	start workload
}{
	{"create", (*product).creates},
	{"get by id", (*product).gets},
	{"userName eq", (*product).filters},
	{"PATCH active", (*product).patches},
	{"member of 10", func(p *product, count int) []client { return p.toggles(p.small, count) }},
	{"member of 10,000", func(p *product, count int) []client { return p.toggles(p.large, count) }},
	{"page of 100", (*product).pages},
}

func (p *product) creates(count int) []client {
	clients := make([]client, count)
	for i := range clients {
		c := &conn{address: p.host(i)}
		clients[i] = func() error {
			_, err := p.create(c, fmt.Sprintf("n%09d", p.unique.Add(1)))
			return err
		}
	}
	return clients
}

// reads makes clients that send one of many prepared GET requests after the other.
func (p *product) reads(op string, count int, path func(n int) string) []client {
	clients := make([]client, count)
	for i := range clients {
		c := &conn{address: p.host(i)}
		n := i * 7919
		clients[i] = func() error {
			n++
			status, body, err := c.do(request(http.MethodGet, c.address, path(n), p.org.Token, nil))
			if err == nil && status != http.StatusOK {
				err = statusError(op, status, body)
			}
			return err
		}
	}
	return clients
}

func (p *product) gets(count int) []client {
	return p.reads("get", count, func(n int) string { return p.path("/Users/" + p.users[n%len(p.users)]) })
}

func (p *product) filters(count int) []client {
	return p.reads("filter", count, func(n int) string {
		name := fmt.Sprintf("u%07d@bench.example", n%len(p.users))
		return p.path("/Users?filter=" + url.QueryEscape(`userName eq "`+name+`"`))
	})
}

func (p *product) pages(count int) []client {
	return p.reads("page", count, func(n int) string {
		return p.path(fmt.Sprintf("/Users?startIndex=%d&count=100", 1+n*100%max(len(p.users)-100, 1)))
	})
}

func (p *product) patches(count int) []client {
	clients := make([]client, count)
	for i := range clients {
		c := &conn{address: p.host(i)}
		n := 0
		clients[i] = func() error {
			id, active := p.users[(i+n/2*count)%len(p.users)], n%2 == 1 // off, then on again: each a true change
			body := fmt.Appendf(nil, `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[{"op":"replace","value":{"active":%t}}]}`, active)
			status, answer, err := c.do(request(http.MethodPatch, c.address, p.path("/Users/"+id), p.org.Token, body))
			if err == nil && status != http.StatusOK {
				err = statusError("patch", status, answer)
			}
			n++
			return err
		}
	}
	return clients
}

// toggles adds and removes one member at a time; each client has somebody of its own, who is in no group before.
func (p *product) toggles(group string, count int) []client {
	clients := make([]client, count)
	for i := range clients {
		c := &conn{address: p.host(i)}
		if i == len(p.joiners) {
			id, err := p.create(c, fmt.Sprintf("j%07d", i))
			if err != nil {
				return []client{func() error { return err }}
			}
			p.joiners = append(p.joiners, id)
		}
		own, add := p.joiners[i], true
		clients[i] = func() error {
			op := `{"op":"add","path":"members","value":[{"value":"` + own + `"}]}`
			if !add {
				op = `{"op":"remove","path":"members[value eq \"` + own + `\"]"}`
			}
			body := []byte(`{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[` + op + `]}`)
			status, answer, err := c.do(request(http.MethodPatch, c.address, p.path("/Groups/"+group), p.org.Token, body))
			if err == nil && status != http.StatusOK && status != http.StatusNoContent {
				err = statusError("member", status, answer)
			}
			add = !add
			return err
		}
	}
	return clients
}
