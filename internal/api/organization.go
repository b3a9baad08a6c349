package api

import "time"

// OrganizationOperations are the operations on organizations.
type OrganizationOperations struct {
	CreateOrganization Operation[NewOrganization, Organization]           `call:"POST /organizations" may:"operator organizations:write" doc:"Make an organization" is:"made refuses=403|409"`
	ListOrganizations  Operation[OrganizationQuery, Organizations]        `call:"GET /organizations" may:"operator organizations:read" doc:"List organizations"`
	GetOrganization    Operation[None, Organization]                      `call:"GET /organizations/:id" may:"break-glass organizations:read" doc:"Get an organization"`
	UpdateOrganization Operation[Patch[OrganizationChange], Organization] `call:"PATCH /organizations/:id" may:"owner organizations:write" doc:"Change an organization" is:"refuses=403|409" more:"Owners may change all but domains, root, scim, plan, suspended and reference_id."`
	DeleteOrganization Operation[None, None]                              `call:"DELETE /organizations/:id" may:"operator organizations:write" doc:"Delete an organization and everything in it" more:"People, groups, tokens, connections and sessions of the organization are gone at once. A region that keeps backups saves a copy first, from which the operator can undo the deletion."`
}

// OrganizationFields holds the editable fields of an organization. Fields without a "may" tag can be changed only by
// the operator.
type OrganizationFields struct {
	Name         string       `json:"name" may:"owner" is:"required length=200 text=name" flag:"name" usage:"name for people"`
	Domains      []string     `json:"domains" is:"items=100 length=253 text=domain" flag:"domain" usage:"e-mail domain" doc:"E-mail domains in their ASCII form, each in one organization of the region."`
	Root         *Root        `json:"root,omitempty" label:"root"`
	Profile      string       `json:"scim_profile" may:"owner" is:"enum=interop|strict|entra" flag:"scim-profile" usage:"interop, strict or entra" doc:"How strictly SCIM requests are read; interop when not given."`
	SCIM         string       `json:"scim" is:"enum=off|requested|approved|active" flag:"scim" usage:"off, requested, approved or active" doc:"How far the organization is on its way to SCIM. The base URL works while it is active. Approved and active want sign-in to be live, unless the region's settings say otherwise or the organization is made so."`
	SCIMPaused   bool         `json:"scim_paused" may:"owner" flag:"scim-paused" usage:"ask the IdP to come back later; --scim-paused=false resumes" doc:"The IdP is told to come back later (503); access and data stay as they are."`
	Principal    string       `json:"scim_principal" may:"owner" label:"principal" is:"length=100 text=name" flag:"scim-principal" usage:"what lists and logs call the IdP's connection" doc:"What lists and logs call the IdP's connection; empty: SCIM provisioning."`
	TokenMode    string       `json:"scim_token_mode" may:"owner" label:"token mode" is:"enum=many|single" flag:"scim-token-mode" usage:"many, or single: a new token voids the old one at once" doc:"Whether several bearer tokens live side by side, or a new one voids the old one at once."`
	DeletePolicy string       `json:"delete_policy" may:"owner" is:"enum=delete|deactivate" flag:"delete-policy" usage:"what a SCIM DELETE means: delete or deactivate" doc:"What becomes of a user that the IdP deletes: it may be restored for 30 days, or until somebody erases it."`
	Plan         string       `json:"plan" is:"length=64 text=name" flag:"plan" usage:"one of the region's plans" doc:"One of the plans of the region's settings; empty: the default plan."`
	Suspended    bool         `json:"suspended" flag:"suspended" usage:"sign everybody out and let nobody in but owners into the console; --suspended=false takes it back" doc:"Everybody is signed out, and nobody can sign in but owners, who see the console and no application. Directory sync goes on, so that nothing is out of date when this is taken back. For the operator to change."`
	SignIn       SignInPolicy `json:"sign_in" may:"owner"`
	BreakGlass   []string     `json:"break_glass" may:"owner" label:"break-glass" is:"items=5 length=254 text=email" flag:"break-glass" usage:"address for when the identity provider fails" doc:"Addresses that may sign in, to the settings of sign-in only, when the identity provider fails; each in one of the domains or below one."`
	Phone        PhonePolicy  `json:"phone" may:"owner" label:"phone" none:"stays as provisioned"`
	ReferenceID  string       `json:"reference_id,omitempty" is:"length=128 text=word" flag:"reference-id" usage:"its id in your own database" doc:"Its id in your own database, unique in the region. For the operator to change."`
	Withheld     []string     `json:"withheld_attributes,omitempty" may:"owner" is:"items=100 length=400 text=word" flag:"withhold" usage:"attribute of people that no application, key or webhook gets" doc:"Attributes of people that no application, key or webhook gets."`
}

// Root is an organization's root user, which is not visible through SCIM.
type Root struct {
	_ struct{} `doc:"The root user, whom SCIM never sees. An empty address takes it away."`

	Email string `json:"email" is:"required length=254 text=email" flag:"root-email" usage:"address of the root user"`
}

// SignInPolicy holds an organization's sign-in and session settings.
type SignInPolicy struct {
	_ struct{} `is:"partial" doc:"What an organization chooses about sessions. Members that are not given stay as they are."`

	SessionLifetime int64 `json:"session_lifetime" label:"sessions" is:"seconds max=2592000" flag:"session-lifetime" usage:"when a session ends at the latest; 0: the default, 12h" doc:"Seconds, a minute to 30 days, after which a session ends at the latest; 0 puts the default back, 12 hours."`
	SessionIdle     int64 `json:"session_idle" label:"unused sessions" is:"seconds max=2592000" flag:"session-idle" usage:"when an unused session ends; 0: never for that" doc:"Seconds, a minute to 30 days, after which an unused session ends; 0: sessions do not end for want of use."`
	RequireSSO      bool  `json:"require_sso" label:"sso required" flag:"require-sso" usage:"invited people in the domains sign in through the identity provider only" doc:"Invited people with an address in one of the organization's domains sign in through its identity provider only."`
}

// PhonePolicy controls whether provisioned users can change their phone number.
type PhonePolicy struct {
	_ struct{} `is:"partial" doc:"What provisioned people may do with their telephone number; applications are told as organization.phone_policy."`

	MayChange   bool `json:"may_change" label:"may be changed" flag:"phone-may-change" usage:"provisioned people may change their telephone number" doc:"They may set another one themselves."`
	MustConfirm bool `json:"must_confirm" label:"must be confirmed" flag:"phone-must-confirm" usage:"a changed telephone number must be confirmed" doc:"A changed one counts only once it is confirmed, with a code that is sent to it."`
}

// NewOrganization is a request to create an organization.
type NewOrganization struct {
	Slug string `json:"slug" is:"required length=63 text=slug" doc:"Unique in the region: lower-case letters, digits, inner hyphens."`
	OrganizationFields
}

// OrganizationChange is a request to update an organization.
type OrganizationChange struct {
	_ struct{} `doc:"Members that are not given stay as they are."`

	OrganizationFields
}

// Organization is an organization with its SCIM and sign-in URLs.
type Organization struct {
	ID   string `json:"id"`
	Slug string `json:"slug" is:"length=63" doc:"Unique in the region: lower-case letters, digits, inner hyphens."`
	OrganizationFields
	SCIMNote string    `json:"scim_note,omitempty" doc:"What the operator said when SCIM was approved or returned."`
	SCIMBase string    `json:"scim_base,omitempty" label:"scim base" is:"format=uri" doc:"What an administrator pastes into the IdP; given while SCIM is active."`
	SCIMPath string    `json:"scim_path,omitempty" doc:"In the answer to a GET of the organization: the base path that an import took over."`
	LoginURL string    `json:"login_url" label:"login" is:"format=uri"`
	Created  time.Time `json:"created_at"`
	Modified time.Time `json:"updated_at"`
}

// Organizations is a page of organizations.
type Organizations struct {
	Organizations []Organization `json:"organizations"`
	NextPage
}

// OrganizationQuery selects a page of organizations.
type OrganizationQuery struct {
	Slug        string  `json:"slug" is:"length=63 text=slug" doc:"Only the organization with this slug."`
	ReferenceID *string `json:"reference_id,omitempty" is:"length=128 text=word" flag:"reference-id" usage:"its id in your own database" doc:"Only the organization with this reference id; an empty one finds none."`
	Search      string  `json:"search" is:"length=200 text=name" doc:"Only organizations with this in their name, slug or a domain, in any letter case, or with this reference id."`
	Paging
}
