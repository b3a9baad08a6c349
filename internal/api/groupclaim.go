package api

import "time"

// GroupClaim names the claim or attribute that lists a user's groups at sign-in.
type GroupClaim struct {
	_ struct{} `is:"partial" doc:"Groups from sign-ins, for users whom SCIM does not manage. Only an owner or the operator can change these settings. If the object is omitted, they stay as they are."`

	Claim string `json:"claim" label:"groups claim" is:"length=256 text=credential" flag:"groups-claim" usage:"claim or SAML attribute that lists a user's groups; empty turns this off" doc:"The claim or SAML attribute that lists the groups. An empty name turns the feature off. Changing the name ends the existing memberships."`
	TTL   int64  `json:"ttl" label:"groups expire after" is:"seconds max=31536000" flag:"groups-ttl" usage:"time after which memberships end unless a sign-in confirms them (default 30d)" doc:"The number of seconds after which memberships end unless a sign-in confirms them. At least 60. If 0, it is 30 days."`
}

// GroupProblem describes a recent sign-in whose groups could not be applied.
type GroupProblem struct {
	Reason string    `json:"reason" label:"group problem" is:"enum=missing|overage|limit" doc:"\"missing\" means that the claim was not sent. \"overage\" means that Entra ID left out the groups because there are too many. \"limit\" means that the organization has too many groups from sign-ins."`
	At     time.Time `json:"seen_at" label:"group problem seen"`
}
