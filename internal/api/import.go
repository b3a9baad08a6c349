package api

import "encoding/json"

// ImportOperations are the operations that import data from another service.
type ImportOperations struct {
	ImportPart Operation[ImportPart, ImportOutcomes] `call:"POST /imports" may:"operator region:write" doc:"Import an organization's users, teams, connections and SCIM endpoint" is:"large refuses=403|409" more:"The import only adds missing data and sends no emails, so it is safe to repeat. A rejected row does not affect the other rows. You can split a large import into parts. Each part must include the teams that its rows refer to. The 'domicile import' command builds these requests from files."`
}

// ImportPart is one batch of the data that is imported for an organization.
type ImportPart struct {
	DryRun       bool               `json:"dry_run" doc:"Whether to report the outcome without changing anything."`
	Organization ImportOrganization `json:"organization" is:"required" doc:"The organization that all rows of this request belong to."`
	Connections  []ImportConnection `json:"connections,omitempty" is:"items=20" doc:"The connections to import. An existing connection with the same issuer and client_id, or with the same saml.entity_id, is left unchanged."`
	Teams        []ImportTeam       `json:"teams,omitempty" is:"items=2000" doc:"The teams and groups to find or create. Memberships refer to them by their position in this list."`
	People       []ImportPerson     `json:"people,omitempty" is:"items=500" doc:"The users to find or create, with their memberships, roles and accounts."`
	SCIM         *ImportSCIM        `json:"scim,omitempty" doc:"The endpoint to take over. Send it only in the last request, because it activates SCIM."`

	Regrant    bool `json:"regrant,omitempty" doc:"Whether existing users also get teams and roles that they have lost, or may have lost. Without it, those are skipped with a note."`
	TrustNames bool `json:"trust_names,omitempty" doc:"Whether an organization is accepted if only its name matches known_as. Owners can choose any name."`
}

// ImportOrganization identifies the organization to import into.
type ImportOrganization struct {
	KnownAs     string                 `json:"known_as,omitempty" is:"length=200 text=name" doc:"The ID, slug or reference ID of the organization. Its name is accepted with trust_names, or if its slug is that in new."`
	IgnoreNames bool                   `json:"ignore_names,omitempty" doc:"Whether to ignore organization names when matching known_as. Names are less reliable than the other identifiers because owners can choose any name."`
	ReferenceID string                 `json:"reference_id,omitempty" is:"length=128 text=exact" doc:"The organization's ID in your own database. The value is saved only if the organization does not have a reference ID yet."`
	New         *ImportOrganizationNew `json:"new,omitempty" doc:"If omitted, an organization that does not exist is rejected."`
}

// ImportOrganizationNew holds the fields for creating the organization if it does not exist.
type ImportOrganizationNew struct {
	Slug      string   `json:"slug" is:"required length=63 text=slug" doc:"The short name for URLs and commands, unique in the region."`
	Name      string   `json:"name" is:"required length=200 text=name" doc:"The name that users see on pages and in emails."`
	Domains   []string `json:"domains,omitempty" is:"items=100 length=253 text=domain" doc:"The email domains, which are imported as verified. Those of public email services are skipped."`
	Suspended bool     `json:"suspended,omitempty" doc:"Whether nobody can sign in to the new organization. An existing organization that is not suspended is then rejected."`
}

// ImportConnection is a connection to import. A SAML connection needs saml.entity_id, even with metadata.
type ImportConnection struct {
	NewConnection
	Legacy *LegacyChange `json:"legacy,omitempty" doc:"The values of the earlier system, which a new connection keeps."`
}

// ImportTeam is a team to import. A team that has a SCIM ID is imported as a group that the identity provider manages.
type ImportTeam struct {
	ReferenceID string          `json:"reference_id,omitempty" is:"text=exact" doc:"The team's ID in your own database, by which later imports find it."`
	SCIMID      string          `json:"scim_id,omitempty" is:"text=exact" doc:"The ID that the identity provider uses for the group."`
	Resource    json.RawMessage `json:"resource,omitempty" doc:"A SCIM Group resource without members. Not required for an existing team."`
	In          []ImportPlace   `json:"in,omitempty" is:"items=1000" doc:"The groups that this group is a member of."`

	SignInGroup *ImportSignInGroup `json:"sign_in_group,omitempty" doc:"Makes the team that of a group from sign-ins. Ignored with scim_id."`
}

// ImportSignInGroup names a group that an identity provider sends at sign-in.
type ImportSignInGroup struct {
	Issuer   string `json:"issuer" is:"required text=exact" doc:"The connection's issuer, or the entity ID of its SAML identity provider."`
	ClientID string `json:"client_id" is:"text=exact" doc:"The connection's client at that issuer. Empty for SAML."`
	Claim    string `json:"claim" is:"required text=exact" doc:"The claim or attribute that lists the groups. The team is rejected unless the connection reads this one."`
	Value    string `json:"value" is:"required text=exact" doc:"The group exactly as the identity provider sends it, including its case."`
}

// ImportPerson is a user to import.
type ImportPerson struct {
	ID           string          `json:"id,omitempty" is:"text=exact" doc:"The user ID, which applications receive in the sub claim. Ignored unless it is a UUID that is not already used in the region."`
	ReferenceID  string          `json:"reference_id,omitempty" is:"text=exact" doc:"The user's ID in your own database, by which later imports find the user."`
	SCIMID       string          `json:"scim_id,omitempty" is:"text=exact" doc:"The ID that the identity provider uses for the user. If set, the identity provider manages the user."`
	Resource     json.RawMessage `json:"resource,omitempty" doc:"A SCIM User resource. Not required for an existing user."`
	Roles        []string        `json:"roles,omitempty" is:"items=20 text=name" doc:"The user's roles in the organization."`
	In           []ImportPlace   `json:"in,omitempty" is:"items=1000" doc:"The user's team memberships."`
	Accounts     []ImportAccount `json:"accounts,omitempty" is:"items=20" doc:"The accounts at identity providers that sign in as this user. An existing link is never replaced."`
	ProviderOnly bool            `json:"provider_only,omitempty" doc:"Whether a new user signs in only through the identity provider. Such a user does not need an email address, but must have at least one entry in the accounts field."`

	ProviderPending bool  `json:"provider_pending,omitempty" doc:"Whether a new user will sign in only through an identity provider that is not connected yet. See provider_only."`
	EmailUnverified *bool `json:"email_unverified,omitempty" doc:"Whether the email address is unverified in the source system. If true, the email address is imported as unverified and is not used to match existing users. If false, the email address is marked as verified, even if an earlier import added it as unverified. If omitted, a new user's email address is trusted."`
	KeepAttributes  bool  `json:"keep_attributes,omitempty" doc:"Whether to keep an existing user's attributes when the import assigns the user a scim_id. If true, the attributes in the resource field are ignored."`

	ExternalIDs     []string        `json:"external_ids,omitempty" is:"items=20 text=exact" doc:"External IDs that are not stored. The row is rejected if they show that it describes a leaver, or someone other than the user with its email address."`
	SkippedAccounts []ImportAccount `json:"skipped_accounts,omitempty" is:"items=20" doc:"Accounts that are not linked, but are checked like external_ids."`

	SameAs string `json:"same_as,omitempty" is:"length=128 text=exact" doc:"The answer for a row that is in doubt: the ID of the existing user whom the row describes, or \"new\" for a new user. No answer reactivates a user, or brings back a deleted or erased one."`
}

// ImportAsNew is the value of ImportPerson.SameAs for a person who has no user yet.
const ImportAsNew = "new"

// ImportPlace is a membership in one of the imported teams.
type ImportPlace struct {
	Team int    `json:"team" is:"required min=0 max=1999" doc:"The zero-based index of the team in the teams list."`
	Role string `json:"role,omitempty" is:"enum=member|administrator" doc:"The role in the team. Defaults to member."`
}

// ImportAccount is a user's account at a connected identity provider.
type ImportAccount struct {
	Issuer   string `json:"issuer" is:"required text=exact" doc:"The issuer, or the entity ID of a SAML identity provider."`
	ClientID string `json:"client_id" is:"text=exact" doc:"The client ID. Empty for SAML."`
	Subject  string `json:"subject" is:"required text=exact" doc:"The sub claim, or Microsoft Entra ID's oid claim in lower case. For SAML, the value of the connection's ID attribute if it has one, or else the NameID."`
}

// ImportSCIM describes the SCIM endpoint that the organization used with its previous service.
type ImportSCIM struct {
	Path        string `json:"path,omitempty" is:"length=200 text=exact" doc:"The base path of the endpoint, such as /scim/v2. Several organizations can share a path."`
	TokenSHA256 string `json:"token_sha256,omitempty" is:"length=64 text=word" doc:"The hex-encoded SHA-256 hash of the endpoint's bearer token."`
}

// ImportOutcomes holds the result for each row, in request order.
type ImportOutcomes struct {
	Organization ImportOutcome   `json:"organization" doc:"Whether the organization was found or created. If it was refused, no row was processed."`
	Connections  []ImportOutcome `json:"connections" doc:"One result for each connection, in the order of the request."`
	Teams        []ImportOutcome `json:"teams" doc:"One result for each team, in the order of the request."`
	People       []ImportOutcome `json:"people" doc:"One result for each user, in the order of the request."`
	SCIM         *ImportOutcome  `json:"scim,omitempty" doc:"The result for the SCIM endpoint, if the request has one."`
}

// Values of ImportOutcome.Outcome.
const (
	ImportCreated   = "created"
	ImportCompleted = "completed"
	ImportUnchanged = "unchanged"
	ImportRefused   = "refused"
)

// ImportAmbiguous ends the note for a name that several organizations have.
const ImportAmbiguous = "specify the organization by its ID"

// ImportNeedsRegrant ends the note for a team or role that is imported only with ImportPart.Regrant.
const ImportNeedsRegrant = "remove it from the file or, if the file is up to date, pass --regrant"

// ImportSkippedDomain starts the note for a domain that is not imported.
const ImportSkippedDomain = "skipped the domain "

// ImportNeedsNoChange is the note for a new connection that keeps every value that its identity provider knows.
const ImportNeedsNoChange = "the identity provider can keep the URLs and keys that it has; only a test sign-in shows whether the connection works"

// ImportOutcome is the result of importing one row.
type ImportOutcome struct {
	Outcome string   `json:"outcome" is:"enum=created|completed|unchanged|refused" doc:"The result for the row. \"completed\" means that the record already existed and its missing data was added."`
	ID      string   `json:"id,omitempty" doc:"The ID of the record in this region."`
	Notes   []string `json:"notes,omitempty" doc:"Messages that explain why the row was rejected or only partly imported."`

	Match  *ImportMatch `json:"match,omitempty" doc:"Set only for an organization that already existed."`
	Active bool         `json:"active,omitempty" doc:"For a user's row that was not refused, whether the user is active. An import deactivates no existing user."`

	Connection    *Connection `json:"connection,omitempty" doc:"For a connection's row, the new or existing connection. In a dry run, the ID and URLs of a new one are not final."`
	ServedDomains []string    `json:"served_domains,omitempty" doc:"For a connection's row, the organization's domains in which the connection finds and creates users by email address."`

	Differences []Change `json:"differences,omitempty" doc:"For the row of a connection that already existed, the settings in which the row differs from it. \"from\" is the connection's value, which stays, and \"to\" is the row's. An omitted setting is compared with its default. A secret is never shown."`

	InDoubt    bool              `json:"in_doubt,omitempty" doc:"Whether the row was refused because it is unclear whom it describes. Send it again with same_as."`
	Candidates []ImportCandidate `json:"candidates,omitempty" doc:"Up to three users whom a row in doubt may describe."`
}

// ImportCandidate is a user whom a row in doubt may describe.
type ImportCandidate struct {
	ID       string `json:"id" doc:"The value to send as same_as if the row describes this user."`
	UserName string `json:"user_name" doc:"The name by which you can recognize the user, usually an email address."`
	State    string `json:"state" is:"enum=active|inactive|deleted" doc:"The user's state. A deleted user cannot be the answer."`
}

// ImportMatch identifies the existing organization that an import matched.
type ImportMatch struct {
	Slug string `json:"slug" doc:"The short name of the organization that was found."`
	By   string `json:"by" is:"enum=reference_id|id|slug|name" doc:"The field that matched."`
}
