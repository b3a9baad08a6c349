package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// samlValidity reads or writes the SAML settings that were added in v0.41.
func samlValidity(f wire.Fields, s *directory.SAMLSettings) {
	f.Bool(&s.RefuseExpired)
}
