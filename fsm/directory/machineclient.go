package directory

import "slices"

// MaxMachineClients is the maximum number of machine clients per organization.
const MaxMachineClients = 100

// MachineClient is a program of an organization that calls one of the SaaS company's APIs without a user. It uses the
// client credentials grant (RFC 6749 §4.4).
type MachineClient struct {
	ID           MachineClientID
	Organization OrganizationID
	MachineClientFields
	Actor   string // actor who created the client
	Author  Author
	Created Time
	Version uint64
}

// MachineClientFields holds the fields that are set when a machine client is created.
type MachineClientFields struct {
	Name string
	// API is the API's identifier. Unlike the API's ID, it stays valid when the organization moves to another cluster.
	API        string
	Scopes     []string
	SecretHash Hash
}

// EffectiveScopes returns the client's scopes that its API still allows for machine clients.
func (c *MachineClient) EffectiveScopes(api *API) []string {
	return IntersectScopes(c.Scopes, api.MachineScopes)
}

// Validate checks a new machine client against its API.
func (c *MachineClientFields) Validate(api *API) error {
	switch {
	case c.Name == "" || len(c.Name) > maxNameLength:
		return Errorf(KindInvalid, "name", "%s must be 1 to %d characters long", "name", maxNameLength)
	case len(c.Scopes) == 0:
		return Errorf(KindInvalid, "scopes", "a machine client must have at least one scope")
	case !ScopesFitInToken(c.Scopes):
		return Errorf(KindTooLarge, "scopes", "the scopes must be at most %d characters in total", MaxScopeBytes)
	}
	for _, scope := range c.Scopes {
		if !slices.Contains(api.MachineScopes, scope) {
			return Errorf(KindInvalid, "scopes", "scope %q is not available to machine clients", scope)
		}
	}
	return validateUnique("scopes", c.Scopes)
}
