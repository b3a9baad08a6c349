package directory

// Invitation is open until the invited person signs in or sets up credentials. If it expires, the person is erased.
type Invitation struct {
	Organization OrganizationID
	User         ResourceID
	Sent         Time // when the link was last mailed
	Expires      Time // 0: never
	Actor        string
}

// Expired reports whether the invitation is over at now.
func (i *Invitation) Expired(now Time) bool { return i.Expires != 0 && now >= i.Expires }

// InvitationResendInterval is how long after one mail with the link another may be asked for.
const InvitationResendInterval = Time(60_000_000)

// ReinviteConfirmationPeriod is for how long inviting somebody whom the identity provider deactivated or deleted wants an owner's confirmation.
const ReinviteConfirmationPeriod = 30 * day
