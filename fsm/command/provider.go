package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// MaxProvidersPerCommand is the maximum length of the list in a TouchProviders or DropProviders command.
const MaxProvidersPerCommand = 1000

// UnchangedDocument records that an issuer's document was fetched again, and was equal to the stored copy.
type UnchangedDocument struct {
	Issuer   string
	Document directory.ProviderDocument
	// Seen is the fetch time of the stored copy that the caller compared. Every write advances that time, so it identifies
	// the copy without the cost of a hash.
	Seen    directory.Time
	Fetched directory.Time
	TTL     directory.Time
}

// TouchProviders updates the fetch times and cache lifetimes of stored documents. It ignores a document that is no longer
// the copy that the caller has seen.
type TouchProviders struct{ Documents []UnchangedDocument }

func (*TouchProviders) Kind() Kind { return KindTouchProviders }
func (p *TouchProviders) fields(f wire.Fields) {
	wire.List(f, &p.Documents, func(f wire.Fields, d *UnchangedDocument) {
		wire.Text(f, &d.Issuer)
		wire.Uint(f, &d.Document)
		wire.Int(f, &d.Seen)
		wire.Int(f, &d.Fetched)
		wire.Int(f, &d.TTL)
	})
}

// DropProviders deletes the stored documents of issuers. It ignores an issuer that a connection uses.
type DropProviders struct{ Issuers []string }

func (*DropProviders) Kind() Kind             { return KindDropProviders }
func (p *DropProviders) fields(f wire.Fields) { wire.TextList(f, &p.Issuers) }
