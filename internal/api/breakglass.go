package api

// BreakGlassAccount is an address with emergency access to an organization's sign-in settings.
type BreakGlassAccount struct {
	Email  string   `json:"email" is:"length=254" doc:"The address with which the account signs in."`
	Status string   `json:"status" is:"enum=active|stopped|last_resort|unreviewed" constants:"BreakGlassStatus" doc:"The value is \"stopped\" if the account is marked and cannot be used, because a user with its address was deactivated, deleted or blocked. It is \"last_resort\" while that mark is ignored, because the organization has neither a root user nor an active owner. It is \"unreviewed\" if the user left before the upgrade to v0.43, or to v0.44 if the address was their alias; the account then works too."`
	Users  []string `json:"users" doc:"The IDs of the users who caused the status. They may have been erased since."`
}

// BreakGlassAccounts lists all break-glass accounts of an organization.
type BreakGlassAccounts struct {
	Accounts []BreakGlassAccount `json:"break_glass_accounts" doc:"One entry for each address in the organization's break_glass field."`
}

// BreakGlassChoice selects a break-glass account.
type BreakGlassChoice struct {
	Email string `json:"email" is:"required length=254 text=email" doc:"The address of the break-glass account."`
}
