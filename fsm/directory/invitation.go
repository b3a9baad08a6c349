package directory

// Invitation is a pending invitation. It ends when the invited user signs in or sets up credentials. If it expires, the
// user is erased.
type Invitation struct {
	Organization OrganizationID
	User         ResourceID
	Sent         Time // when the link was last emailed
	Expires      Time // 0 means never
	Actor        string
}

// Expired reports whether the invitation has expired as of the given time.
func (i *Invitation) Expired(now Time) bool { return i.Expires != 0 && now >= i.Expires }

// InvitationResendInterval is the minimum time between two emails for the same invitation.
const InvitationResendInterval = Time(60_000_000)

// ReinviteConfirmationPeriod starts when the identity provider deactivates or deletes a user. During this period,
// inviting that user again requires an owner's confirmation.
const ReinviteConfirmationPeriod = 30 * day
