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

// Node is a test server within an Env. It shares the ledger with the other nodes but has its own services, which are
// created on first use.
type Node struct {
	Parts       services.Parts
	rateLimited bool
	once        sync.Once
	svc         *services.Services
	handler     http.Handler
}

// NewNode returns a node that is built from the current e.Parts. It does not add the node to e.Nodes.
func (e *Env) NewNode() *Node {
	n := &Node{Parts: e.Parts, rateLimited: e.RateLimited}
	n.Parts.Registry = prometheus.NewRegistry()
	if n.Parts.Applications == nil {
		n.Parts.Applications = n.Parts.Providers.HTTPClient()
	}
	return n
}

// Services returns the node's services.
func (n *Node) Services() *services.Services {
	n.once.Do(func() {
		var err error
		if n.svc, err = services.New(n.Parts); err != nil {
			panic(err) // the test supplied invalid dependencies
		}
		if !n.rateLimited {
			n.svc.HTTP.Limiter = nil
		}
		if n.handler, err = httpapi.New(n.svc.HTTP); err != nil {
			panic(err)
		}
	})
	return n.svc
}

// ServeHTTP implements http.Handler.
func (n *Node) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	n.Services()
	n.handler.ServeHTTP(w, r)
}
