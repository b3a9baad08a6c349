package directory

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// TeamID names a team: 32 hex digits. Applications keep it.
type TeamID string

// Team is a set of people as applications see it. Kept is a team that was made by hand, or that a group makes and that has members by
// hand; all others are there for as long as their group is.
type Team struct {
	ID TeamID
	TeamFields
	NameKey  string // Fold(Name)
	Created  Time
	Modified Time
	Version  uint64
}

// TeamFields is what is chosen about a team. They are those of api.TeamFields, in the same order.
type TeamFields struct {
	Name string
}

// MaxTeams bounds the teams of an organization that are kept.
const MaxTeams = 10_000

// Validate checks what a person chose.
func (t *Team) Validate() error {
	if strings.TrimSpace(t.Name) == "" || len(t.Name) > maxNameLength {
		return Errorf(KindInvalid, "name", "%s must have 1 to %d characters", "name", maxNameLength)
	}
	return nil
}

// AutomaticTeam is the id of the team that a group makes. It is a pure function of the ids of organization and group, so that
// it survives renaming, and a change of mode and back, and is the same on every node.
func AutomaticTeam(org OrganizationID, group ResourceID) TeamID {
	sum := sha256.Sum256([]byte("automatic team\x00" + string(org) + "\x00" + string(group)))
	return TeamID(hex.EncodeToString(sum[:16]))
}
