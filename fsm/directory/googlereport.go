package directory

// GoogleReport is the result of a run of a GoogleSync. It refers to users only by ID, so an erasure leaves nothing in it.
type GoogleReport struct {
	Requests uint32 // GoogleSync.Requests at the start of the run
	Failure  GoogleFailure
	// Plan identifies the changes that wait for an owner. It is empty if none wait.
	Plan             string
	Applied, Waiting GoogleChanges
	Findings         [NumGoogleFindings]GoogleFindings
	Rejected         []string // fingerprints of rejected writes, which are not repeated
}

// GoogleFailure says why a run was incomplete. The values are stored and must not be renumbered.
type GoogleFailure uint8

// The failures of a run.
const (
	GoogleSucceeded GoogleFailure = iota
	GoogleDenied
	GoogleUnavailable
	GoogleEmpty
	GoogleTooLarge
	GooglePartial // a group could not be read, or a removal could not be confirmed
	GoogleNotWritten
)

var googleFailureNames = []string{"none", "denied", "unavailable", "empty", "too_large", "partial", "not_written"}

// String returns the failure's name in the API.
func (f GoogleFailure) String() string { return enumName(f, googleFailureNames) }

// GoogleChange is a kind of change. The values are stored and must not be renumbered.
type GoogleChange uint8

// The kinds of changes.
const (
	GoogleCreateUser GoogleChange = iota
	GoogleTakeOverUser
	GoogleUpdateUser
	GoogleReactivateUser
	GoogleSuspendUser
	GoogleDeactivateUser
	GoogleDeleteUser
	GoogleCreateGroup
	GoogleRenameGroup
	GoogleDeleteGroup
	GoogleAddMember
	GoogleRemoveMember
	NumGoogleChanges
)

var googleChangeNames = [NumGoogleChanges]string{
	"create_user", "take_over_user", "update_user", "reactivate_user", "suspend_user", "deactivate_user", "delete_user",
	"create_group", "rename_group", "delete_group", "add_member", "remove_member",
}

// String returns the name of the kind in the API.
func (c GoogleChange) String() string { return enumName(c, googleChangeNames[:]) }

// GoogleChanges counts changes by kind.
type GoogleChanges [NumGoogleChanges]uint32

// GoogleFinding is a kind of user or group that an owner should know about. The values are stored and must not be renumbered.
type GoogleFinding uint8

// The kinds of findings.
const (
	FoundSuspended       GoogleFinding = iota // an active user whose Google account is suspended
	FoundLosingAccess                         // a user from whom the waiting changes take access
	FoundReturning                            // an inactive user whom the first plan reactivates
	FoundUnconfirmed                          // a user who may have left, but about whom Google gave no answer
	FoundConflict                             // a user who has the address or ID of a Google account that is not theirs
	FoundKeptOut                              // a user whom Google lists as active, but an owner has removed
	FoundUnknown                              // an active user whom Google does not know
	FoundRejected                             // a user whose change was rejected
	FoundGroupConflict                        // a Google group whose name a group of another source has
	FoundUnreadableGroup                      // a Google group that is selected or awaits deletion, and could not be read
	FoundDeletedGroup                         // a selected group that Google no longer has
	FoundUnmanagedGroup                       // a provisioned group that no run manages, listed by its own ID
	NumGoogleFindings
)

var googleFindingNames = [NumGoogleFindings]string{
	"suspended_has_access", "loses_access", "returns", "unconfirmed", "conflict", "kept_out", "unknown_to_google", "rejected",
	"group_conflict", "unreadable_group", "deleted_group", "unmanaged_group",
}

// String returns the name of the kind in the API.
func (f GoogleFinding) String() string { return enumName(f, googleFindingNames[:]) }

// IsAboutGroups reports whether the IDs of such findings are those of groups, and not of users.
func (f GoogleFinding) IsAboutGroups() bool { return f >= FoundGroupConflict }

// MaxGoogleFindings is the maximum number of IDs that a report holds for each kind of finding.
const MaxGoogleFindings = 100

// GoogleFindings holds the findings of one kind.
type GoogleFindings struct {
	Count uint32
	IDs   []string
}

// Add counts a finding. The ID is empty for a person who has no user.
func (f *GoogleFindings) Add(id string) {
	if f.Count++; id != "" && len(f.IDs) < MaxGoogleFindings {
		f.IDs = append(f.IDs, id)
	}
}
