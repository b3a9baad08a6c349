package directory

// Limits on staged changes. A staged change expires StagedTTL after its last part was added.
const (
	MaxStagedChanges = 16        // per organization
	MaxStagedNumbers = 1_000_000 // total number of members across an organization's staged changes
	MaxStagedParts   = 1000      // per change
	MaxStagedIDs     = 3000      // recommended number of IDs per command, so that the command fits in one log entry
	StagedTTL        = Time(120_000_000)
)

// ChangeID identifies a staged change. It consists of 128 random bits that the service generates. The zero value means
// no change.
type ChangeID [16]byte

// StagedChange is a group membership update that is too large for one command. Its parts are stored until a final
// command applies them all. Records are immutable, so adding a part creates a new record.
type StagedChange struct {
	ID           ChangeID
	Organization OrganizationID
	Parts        []StagedPart
	Expires      Time
}

// StagedPart holds the membership additions and removals that one command staged. The lists are unsorted and may
// contain duplicates.
type StagedPart struct{ Add, Remove []Number }

// Expired reports whether the change has expired as of the given time.
func (c *StagedChange) Expired(now Time) bool { return now >= c.Expires }

// MemberCount returns the total number of additions and removals in all parts.
func (c *StagedChange) MemberCount() int {
	n := 0
	for _, part := range c.Parts {
		n += len(part.Add) + len(part.Remove)
	}
	return n
}
