package access

import (
	"time"

	"domicile/fsm/directory"
	"domicile/service/ledger"
)

// Service implements the API operations for teams, roles and group mappings. It is safe for concurrent use. Its errors
// have the type *directory.Error.
type Service struct {
	ledger.Ledger
	newID        func() string
	clock        func() time.Time
	memberCounts memberCountCache
}

// New returns a Service that uses newID to generate team IDs and clock to read the current time.
func New(client ledger.Ledger, newID func() string, clock func() time.Time) *Service {
	return &Service{Ledger: client, newID: newID, clock: clock}
}

// now returns the current time, which is used to check whether access has expired.
func (s *Service) now() directory.Time { return directory.Time(s.clock().UnixMicro()) }
