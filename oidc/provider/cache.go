package provider

import (
	"container/list"
	"sync"
)

// providerCache holds a node's state for each issuer, in order of use. It is safe for concurrent use.
type providerCache struct {
	mu       sync.Mutex
	byIssuer map[string]*list.Element // guarded by mu
	byUse    list.List                // of cacheEntry, most recently used first; guarded by mu
}

type cacheEntry struct {
	issuer   string
	provider *Provider
}

// get returns the state for an issuer, and calls create if there is none.
func (c *providerCache) get(issuer string, create func(issuer string) *Provider) *Provider {
	c.mu.Lock()
	defer c.mu.Unlock()
	element, ok := c.byIssuer[issuer]
	if !ok {
		element = c.byUse.PushFront(cacheEntry{issuer, create(issuer)})
		c.byIssuer[issuer] = element
	}
	c.byUse.MoveToFront(element)
	return element.Value.(cacheEntry).provider
}

// trim evicts the least recently used issuers that exceed the given number.
func (c *providerCache) trim(size int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.byUse.Len() > size {
		delete(c.byIssuer, c.byUse.Remove(c.byUse.Back()).(cacheEntry).issuer)
	}
}
