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

// Deps holds the dependencies of an Engine.
type Deps struct {
	Proposer command.Proposer
	Viewer   state.Viewer
	// Try applies a command to a temporary copy of a view; see fsm.DryRun. If Try is nil, dry runs are disabled.
	Try      func(*state.View, command.Command) (command.Result, *state.View)
	Region   directory.Region   // this region; its URL is the prefix of resource locations
	Regions  []directory.Region // all regions; used to direct callers to the correct region
	Cursors  *seal.Box          // seals cursors (RFC 9865); must have the same keys, purpose and identity on every node
	NewID    func() string      // typically seal.NewID
	Now      func() time.Time
	Recorder *synclog.Recorder // writes failures and token usage to the ledger; may be nil
	Metrics  *Metrics          // nil disables metrics
	// RefusesGrowth reports whether the region has no memory to spare. It may be nil.
	RefusesGrowth func() bool
}

// Engine handles SCIM requests. It is safe for concurrent use.
type Engine struct {
	Deps
	*sharedState
	isDryRun bool // in a dry run, bulk operations run sequentially so that effects are reported in order
}

// sharedState is the state that an Engine shares with its dry runs.
type sharedState struct {
	dialects  map[directory.SCIMProfile]schema.Dialect
	types     typeCache
	writers   writerLocks
	buffers   sync.Pool     // holds *buffer values
	bulkSlots chan struct{} // semaphore for the operations of all bulk requests
}

// New returns a new Engine.
func New(deps Deps) *Engine {
	return &Engine{Deps: deps, sharedState: &sharedState{
		types: newTypeCache(), bulkSlots: make(chan struct{}, maxConcurrentSteps),
		dialects: map[directory.SCIMProfile]schema.Dialect{
			directory.ProfileInterop: schema.Interop(),
			directory.ProfileStrict:  schema.Strict(),
			directory.ProfileEntra:   schema.Interop(),
		},
	}}
}

// Kind identifies a resource type. A query across all resource types orders its results by Kind.
type Kind uint8

// The resource types of RFC 7643 §4.
const (
	Users Kind = iota
	Groups
	kinds // the number of resource types; also used as a Kind that means "no specific type"
)

var kindNames = [kinds + 1]string{"User", "Group", ""}

// String returns the resource type's name, as it appears in meta.resourceType.
func (k Kind) String() string { return kindNames[k] }

// endpoint returns the path of the resource type, relative to the base URL.
func (k Kind) endpoint() string { return [kinds + 1]string{"/Users", "/Groups", ""}[k] }

// BaseURL returns the SCIM base URL of an organization, without a trailing slash. Administrators enter it in their
// identity provider, and every resource location starts with it.
func (e *Engine) BaseURL(org directory.OrganizationID) string { return e.Region.SCIMBase(org) }

// dialect returns the set of quirks that are tolerated for the given SCIM client profile.
func (e *Engine) dialect(p directory.SCIMProfile) schema.Dialect {
	if d, ok := e.dialects[p]; ok {
		return d
	}
	return e.dialects[directory.ProfileInterop]
}

// now returns the current time as a ledger timestamp.
func (e *Engine) now() directory.Time { return directory.Time(e.Now().UnixMicro()) }
