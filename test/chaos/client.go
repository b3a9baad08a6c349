package main

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"
)

// outcome classifies how a request ended from the client's point of view.
type outcome string

const (
	outcomeResponded   outcome = "answered"  // any status other than 503
	outcomeUnavailable outcome = "refused"   // status 503; a write that timed out may still have been applied
	outcomeLost        outcome = "lost"      // possibly sent, but no response arrived
	outcomeUnreachable outcome = "unreached" // never sent
)

// response is the result of one request.
type response struct {
	outcome    outcome
	status     int
	retryAfter time.Duration // Retry-After value from a 503 response; negative if the header is missing
	body       []byte
	err        error // set for outcomeLost and outcomeUnreachable
}

// requestTimeout is how long a client waits for a response. It is longer than a node's own timeout, so that the node
// responds before the client gives up.
const requestTimeout = 9 * time.Second

// client is an HTTP client with one persistent connection per node. Unlike most HTTP libraries, it never retries a
// request.
type client struct {
	token string
	conns []conn
}

type conn struct {
	target   *testNode
	net      net.Conn
	in       *bufio.Reader
	dialedAt time.Time
}

func newClient(nodes []*testNode, token string) *client {
	c := &client{token: token}
	for _, tn := range nodes {
		c.conns = append(c.conns, conn{target: tn})
	}
	return c
}

func (c *client) close() {
	for i := range c.conns {
		c.conns[i].close()
	}
}

// do sends one request to a node.
func (c *client) do(node int, method, path string, body []byte) response {
	conn := &c.conns[node]
	if conn.net != nil && conn.target.hasRestartedSince(conn.dialedAt) {
		conn.close()
	}
	if conn.net == nil {
		if err := conn.dial(); err != nil {
			return response{outcome: outcomeUnreachable, err: err}
		}
	}
	resp, err := conn.roundTrip(conn.formatRequest(method, path, c.token, body), method)
	if err != nil {
		conn.close()
		return response{outcome: outcomeLost, err: err}
	}
	return resp
}

func (c *conn) dial() error {
	netConn, err := net.DialTimeout("tcp", c.target.address, 3*time.Second)
	if err != nil {
		return err
	}
	c.net, c.in, c.dialedAt = netConn, bufio.NewReaderSize(netConn, 16<<10), time.Now()
	return nil
}

func (c *conn) close() {
	if c.net != nil {
		_ = c.net.Close()
		c.net = nil
	}
}

func (c *conn) formatRequest(method, path, token string, body []byte) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "%s %s HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\n", method, path, c.target.address, token)
	if body != nil {
		fmt.Fprintf(&b, "Content-Type: application/scim+json\r\nContent-Length: %d\r\n", len(body))
	}
	b.WriteString("\r\n")
	b.Write(body)
	return b.Bytes()
}

func (c *conn) roundTrip(request []byte, method string) (response, error) {
	if err := c.net.SetDeadline(time.Now().Add(requestTimeout)); err != nil {
		return response{}, err
	}
	if _, err := c.net.Write(request); err != nil {
		return response{}, err
	}
	httpResp, err := http.ReadResponse(c.in, &http.Request{Method: method})
	if err != nil {
		return response{}, err
	}
	body, err := io.ReadAll(httpResp.Body)
	if err != nil {
		return response{}, err
	}
	if httpResp.Close {
		c.close()
	}
	resp := response{outcome: outcomeResponded, status: httpResp.StatusCode, body: body, retryAfter: -1}
	if resp.status == http.StatusServiceUnavailable {
		resp.outcome = outcomeUnavailable
		if seconds, err := strconv.Atoi(httpResp.Header.Get("Retry-After")); err == nil {
			resp.retryAfter = time.Duration(seconds) * time.Second
		}
	}
	return resp, nil
}
