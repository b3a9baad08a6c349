package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// samlValidity reads or writes the SAML settings that were added at level 15.
func samlValidity(f wire.Fields, s *directory.SAMLSettings) {
	f.Bool(&s.RefuseExpired)
}
