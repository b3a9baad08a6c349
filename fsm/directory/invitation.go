package directory

// Invitation tracks an invited user until the user signs in or sets up credentials. If the invitation expires first,
// the user is erased.
type Invitation struct {
	Organization OrganizationID
	User         ResourceID
	Sent         Time // when the link was last emailed
	Expires      Time // 0 means never
	Actor        string
	Sender       Author // who was behind Actor
	ReturnURL    string // application page to open after the first sign-in; optional
	NoEmail      bool   // the inviter sends their own email, so the region sends none unless it is asked to
}

// MaxInvitationReturnURL is the maximum length of Invitation.ReturnURL.
const MaxInvitationReturnURL = 700

// Expired reports whether the invitation has expired as of the given time.
func (i *Invitation) Expired(now Time) bool { return i.Expires != 0 && now >= i.Expires }

// InvitationResendInterval is the minimum time between two emails for the same invitation.
const InvitationResendInterval = Time(60_000_000)

// ReinviteConfirmationPeriod is how long an owner's confirmation is required to invite a user again after the identity
// provider deactivates or deletes that user.
const ReinviteConfirmationPeriod = 30 * day
