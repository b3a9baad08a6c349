package access

import (
	"time"

	"domicile/admin/ledger"
	"domicile/fsm/directory"
)

// Service runs the console's operations about teams, roles and what groups lead to. It is safe for concurrent use. Its errors are
// *directory.Error.
type Service struct {
	ledger.Ledger
	newID        func() string
	clock        func() time.Time
	memberCounts memberCountCache // of teams
}

// New returns a Service.
func New(client ledger.Ledger, newID func() string, clock func() time.Time) *Service {
	return &Service{Ledger: client, newID: newID, clock: clock}
}

// now is the time by which access that has an end is judged.
func (s *Service) now() directory.Time { return directory.Time(s.clock().UnixMicro()) }
