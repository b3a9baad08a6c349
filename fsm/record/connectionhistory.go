package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

func ConnectionFact(f wire.Fields, fact *directory.ConnectionFact) {
	wire.Uint(f, &fact.Kind)
	wire.Text(f, &fact.Connection)
	wire.Text(f, &fact.Domain)
	wire.Text(f, &fact.Issuer)
	wire.Text(f, &fact.ClientID)
	wire.Uint(f, &fact.Seq)
	wire.Uint(f, &fact.Version)
	f.Fixed(fact.Fingerprint[:])
}
