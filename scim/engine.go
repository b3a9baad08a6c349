package scim

import (
	"sync"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/scim/schema"
	"domicile/scim/synclog"
)

// Deps is what the engine needs.
type Deps struct {
	Proposer command.Proposer
	Viewer   state.Viewer
	// Try applies a command to a throw-away copy of a view (fsm.DryRun). nil: there are no dry runs.
	Try      func(*state.View, command.Command) (command.Result, *state.View)
	Region   directory.Region   // this region; locations are made of its URL
	Regions  []directory.Region // every region, for telling a caller that came to the wrong one
	Cursors  *seal.Box          // seals the cursors of RFC 9865; every node needs the same keys, purpose and identity
	NewID    func() string      // seal.NewID
	Now      func() time.Time
	Recorder *synclog.Recorder // brings failures and uses of tokens to the ledger; nil: nobody is told
	Metrics  *Metrics          // nil: not measured
}

// Engine answers SCIM requests. It is safe for concurrent use.
type Engine struct {
	Deps
	*sharedState
	isDryRun bool // tries without effect, and tells effects in their order
}

// sharedState is what an engine shares with its dry runs.
type sharedState struct {
	dialects  map[directory.Profile]schema.Dialect
	types     typeCache
	writers   writerLocks
	buffers   sync.Pool     // of *buffer
	bulkSlots chan struct{} // slots for the operations of all Bulk requests
}

// New makes an Engine.
func New(deps Deps) *Engine {
	return &Engine{Deps: deps, sharedState: &sharedState{
		types: newTypeCache(), bulkSlots: make(chan struct{}, maxConcurrentSteps),
		dialects: map[directory.Profile]schema.Dialect{
			directory.ProfileInterop: schema.Interop(),
			directory.ProfileStrict:  schema.Strict(),
			directory.ProfileEntra:   schema.Interop(),
		},
	}}
}

// Kind is one of the two resource types. Its number is its rank in a root query.
type Kind uint8

// The resource types of RFC 7643 §4.
const (
	Users Kind = iota
	Groups
	kinds // how many; as a Kind: no one kind
)

var kindNames = [kinds + 1]string{"User", "Group", ""}

// String returns the resource type's name, as in meta.resourceType.
func (k Kind) String() string { return kindNames[k] }

// endpoint is the resource type's path below the base URL.
func (k Kind) endpoint() string { return [kinds + 1]string{"/Users", "/Groups", ""}[k] }

// Base returns the SCIM base URL of an organization, without a trailing slash. An identity provider's administrator types
// it in, and every location begins with it.
func (e *Engine) Base(org directory.OrganizationID) string { return e.Region.SCIMBase(org) }

// dialect returns the quirks that a profile accepts.
func (e *Engine) dialect(p directory.Profile) schema.Dialect {
	if d, ok := e.dialects[p]; ok {
		return d
	}
	return e.dialects[directory.ProfileInterop]
}

// now is the service's clock in ledger time.
func (e *Engine) now() directory.Time { return directory.Time(e.Now().UnixMicro()) }
