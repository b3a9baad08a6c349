package api

import "encoding/json"

// ImportOperations are the operations that import data from another service.
type ImportOperations struct {
	ImportPart Operation[ImportPart, ImportOutcomes] `call:"POST /imports" may:"operator region:write" doc:"Import people, teams, connections and the SCIM endpoint of one organization" is:"large refuses=403|409" more:"It adds what is missing, and mails nobody; so it may be sent again. A row that cannot come does not stop the others. A large import is sent in parts, each with the teams that its rows name. The command domicile import makes these requests of files."`
}

// ImportPart is one part of an organization's import.
type ImportPart struct {
	DryRun       bool               `json:"dry_run" doc:"Tell what would happen, and change nothing."`
	Organization ImportOrganization `json:"organization" is:"required"`
	Connections  []NewConnection    `json:"connections,omitempty" is:"items=20" doc:"One whose issuer and client_id the organization has stays as it is."`
	Teams        []ImportTeam       `json:"teams,omitempty" is:"items=2000"`
	People       []ImportPerson     `json:"people,omitempty" is:"items=500"`
	SCIM         *ImportSCIM        `json:"scim,omitempty"`
}

// ImportOrganization identifies the organization to import into.
type ImportOrganization struct {
	_ struct{} `doc:"The organization is found by reference_id, or else by known_as. It is refused if they identify different organizations."`

	KnownAs     string                 `json:"known_as,omitempty" is:"length=200 text=name" doc:"Its id, slug, reference id or name."`
	IgnoreNames bool                   `json:"ignore_names,omitempty" doc:"known_as does not match a name, which owners choose."`
	ReferenceID string                 `json:"reference_id,omitempty" is:"length=128 text=exact" doc:"An organization that has none gets it."`
	New         *ImportOrganizationNew `json:"new,omitempty"`
}

// ImportOrganizationNew holds the fields for creating the organization if it does not exist.
type ImportOrganizationNew struct {
	_ struct{} `doc:"With this, an organization that is not there is made."`

	Slug      string   `json:"slug" is:"required length=63 text=slug"`
	Name      string   `json:"name" is:"required length=200 text=name"`
	Domains   []string `json:"domains,omitempty" is:"items=100 length=253 text=domain"`
	Suspended bool     `json:"suspended,omitempty"`
}

// ImportTeam is a team to import. If it has a SCIM ID, it is imported as a group of the identity provider.
type ImportTeam struct {
	ReferenceID string          `json:"reference_id,omitempty" is:"text=exact"`
	SCIMID      string          `json:"scim_id,omitempty" is:"text=exact" doc:"The id that the identity provider knows the group by."`
	Resource    json.RawMessage `json:"resource,omitempty" doc:"A SCIM Group, without members. Not needed for a team that is there."`
	In          []ImportPlace   `json:"in,omitempty" is:"items=1000" doc:"The groups that this group is a member of."`
}

// ImportPerson is a user to import.
type ImportPerson struct {
	ID           string          `json:"id,omitempty" is:"text=exact" doc:"What applications get as sub, if it is a UUID that nobody in the region has."`
	ReferenceID  string          `json:"reference_id,omitempty" is:"text=exact"`
	SCIMID       string          `json:"scim_id,omitempty" is:"text=exact" doc:"The id that the identity provider knows the user by. With it, the provider manages the person."`
	Resource     json.RawMessage `json:"resource,omitempty" doc:"A SCIM User. Not needed for a person who is there."`
	Roles        []string        `json:"roles,omitempty" is:"items=20 text=name" doc:"Roles in the organization."`
	In           []ImportPlace   `json:"in,omitempty" is:"items=1000" doc:"The teams that the person is in."`
	Accounts     []ImportAccount `json:"accounts,omitempty" is:"items=20"`
	ProviderOnly bool            `json:"provider_only,omitempty" doc:"With one of the accounts, a new person signs in through the identity provider only, and needs no address."`

	ProviderPending bool  `json:"provider_pending,omitempty" doc:"Like provider_only, for a person whose identity provider has no connection here yet."`
	EmailUnverified *bool `json:"email_unverified,omitempty" doc:"true: the source has not verified the address, so it matches nobody and does not count as verified. false: it has, which also verifies the address of an earlier import. Not given: the source does not say, and a new person's address is trusted."`
	KeepAttributes  bool  `json:"keep_attributes,omitempty" doc:"An existing person who gets a scim_id gets no attributes from resource."`
}

// ImportPlace is a membership in one of the imported teams.
type ImportPlace struct {
	Team int    `json:"team" is:"required min=0 max=1999" doc:"A position in teams, from 0."`
	Role string `json:"role,omitempty" is:"enum=member|administrator" doc:"member when not given."`
}

// ImportAccount is a user's account at the identity provider of a connection.
type ImportAccount struct {
	Issuer   string `json:"issuer" is:"required text=exact"`
	ClientID string `json:"client_id" is:"required text=exact"`
	Subject  string `json:"subject" is:"required text=exact"`
}

// ImportSCIM is the organization's SCIM endpoint at the previous service.
type ImportSCIM struct {
	_ struct{} `doc:"The endpoint to take over. SCIM becomes active; send this with the last part."`

	Path        string `json:"path,omitempty" is:"length=200 text=exact" doc:"Its base path, such as /scim/v2. Organizations may share one."`
	TokenSHA256 string `json:"token_sha256,omitempty" is:"length=64 text=word" doc:"The SHA-256 of its bearer token, in hex."`
}

// ImportOutcomes holds the result for each row, in request order.
type ImportOutcomes struct {
	Organization ImportOutcome   `json:"organization"`
	Connections  []ImportOutcome `json:"connections"`
	Teams        []ImportOutcome `json:"teams"`
	People       []ImportOutcome `json:"people"`
	SCIM         *ImportOutcome  `json:"scim,omitempty"`
}

// Values of ImportOutcome.Outcome.
const (
	ImportCreated   = "created"
	ImportCompleted = "completed"
	ImportUnchanged = "unchanged"
	ImportRefused   = "refused"
)

// ImportOutcome is the result of importing one row.
type ImportOutcome struct {
	Outcome string   `json:"outcome" is:"enum=created|completed|unchanged|refused" doc:"completed: it was there, and got what it lacked."`
	ID      string   `json:"id,omitempty" doc:"Its id here."`
	Notes   []string `json:"notes,omitempty" doc:"Why it was refused, or what of it did not come."`

	Match *ImportMatch `json:"match,omitempty"`
}

// ImportMatch identifies the existing organization that an import found.
type ImportMatch struct {
	_ struct{} `doc:"Given for an organization that existed."`

	Slug string `json:"slug"`
	By   string `json:"by" is:"enum=reference_id|id|slug|name" doc:"What matched."`
}
