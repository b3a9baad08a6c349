package directory

// Twin records what is known about an invited or just-in-time user who may be the same person as a SCIM user.
type Twin struct {
	User        ResourceID
	Provisioned ResourceID // the SCIM user, who may have been erased
	// Asked is when the SCIM user was removed or blocked, which makes User Unconfirmed. It is 0 if an owner has said that they are different people.
	Asked Time
}
