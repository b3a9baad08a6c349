package regiontest

import (
	"net/http"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/cmd/domicile/node/services"
	"domicile/httpapi"
)

// ReplaceNodes replaces all nodes with n new ones, which are built from the current e.Parts.
func (e *Env) ReplaceNodes(n int) {
	e.Nodes = nil
	for range n {
		e.Nodes = append(e.Nodes, e.NewNode())
	}
	e.ActiveNode.Store(0)
}

// Node is a test server within an Env. It shares the ledger with the other nodes but has its own services. The services and the
// router are created on first use, because most tests use only one node.
type Node struct {
	Parts    services.Parts
	services func() *services.Services
	handler  func() http.Handler
}

// NewNode returns a node that is built from the current e.Parts. It does not add the node to e.Nodes.
func (e *Env) NewNode() *Node {
	n, rateLimited := &Node{Parts: e.Parts}, e.RateLimited
	n.Parts.Registry = prometheus.NewRegistry()
	if n.Parts.Applications == nil {
		n.Parts.Applications = n.Parts.Providers.HTTPClient()
	}
	n.services = sync.OnceValue(func() *services.Services {
		all, err := services.New(n.Parts)
		if err != nil {
			panic(err) // the test supplied invalid dependencies
		}
		if !rateLimited {
			all.HTTP.Limiter = nil
		}
		return all
	})
	n.handler = sync.OnceValue(func() http.Handler {
		handler, err := httpapi.New(n.services().HTTP)
		if err != nil {
			panic(err)
		}
		return handler
	})
	return n
}

// Services returns the node's services.
func (n *Node) Services() *services.Services { return n.services() }

// ServeHTTP implements http.Handler.
func (n *Node) ServeHTTP(w http.ResponseWriter, r *http.Request) { n.handler().ServeHTTP(w, r) }
