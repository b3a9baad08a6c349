package api

import "time"

// DomainOperations are the operations on email domains.
type DomainOperations struct {
	ClaimDomain  Operation[NewDomain, Domain]  `call:"POST /organizations/:id/domains" may:"break-glass domains:set-up" doc:"Claim an email domain" is:"made refuses=409" more:"The response includes the TXT record to publish for verification. If the organization has already claimed the domain, nothing changes."`
	ListDomains  Operation[None, Domains]      `call:"GET /organizations/:id/domains" may:"break-glass domains:read" doc:"List an organization's domains, including unverified ones"`
	GetDomain    Operation[None, Domain]       `call:"GET /organizations/:id/domains/:name" may:"break-glass domains:read" doc:"Get a domain, whether or not it is verified"`
	DeleteDomain Operation[None, None]         `call:"DELETE /organizations/:id/domains/:name" may:"break-glass domains:write" doc:"Remove a domain" is:"refuses=409"`
	VerifyDomain Operation[None, Domain]       `call:"POST /organizations/:id/domains/:name/verify" may:"break-glass domains:set-up" doc:"Check a domain's TXT record now" is:"asks-others refuses=409|429" more:"Queries all of the region's DNS resolvers. A verified domain is rechecked every week. If three checks over at least seven days find no record, the domain's state changes to \"lost\"."`
	LookUpDomain Operation[None, DomainLookup] `call:"GET /domains/:name" may:"operator domains:read" doc:"Look up the organization and connection for an email domain" more:"Looking up an unknown domain does not return an error. Unverified claims are ignored, and subdomains are treated as separate domains. Only this region is searched."`

	AddSubdomains     Operation[NewSubdomains, Domains]           `call:"POST /organizations/:id/domains/:name/subdomains" may:"owner subdomains:write" doc:"Add subdomains of a verified domain" is:"refuses=409" more:"The subdomains need no DNS record, and end when this domain is removed or lost. Either all are added or none. The request is rejected if another organization has one of them, or a domain between it and this one. A name that the organization already has stays as it is. The response lists the named domains."`
	MoveUsersToDomain Operation[DomainChange, DomainChangeResult] `call:"POST /organizations/:id/domains/:name/move-users" may:"owner domain-moves:write" doc:"Move a domain's just-in-time and invited users to another domain" is:"refuses=409" more:"Each user gets the same address in the other domain, as if an owner had edited it. Deactivated, blocked and deleted users are moved too, and stay without access. Owners, administrators and conflicts are skipped. A request moves at most 5,000 users, and can be repeated."`
}

// NewDomain is a request to claim a domain.
type NewDomain struct {
	Name string `json:"name" is:"required length=253 text=domain" doc:"The part of the users' email addresses after the @, such as acme.example. It does not cover subdomains."`

	Replaces string `json:"replaces,omitempty" is:"length=253 text=domain" doc:"A mistyped domain whose claim is withdrawn. It must be pending, and claimed with the same API key or setup link. No connection or pending request may list it."`
}

// NewSubdomains is a request to add subdomains of a verified domain.
type NewSubdomains struct {
	Names []string `json:"names" is:"required items=100 length=253 text=domain" doc:"The full names of the subdomains, such as uk.acme.example. There are no wildcards."`

	Connection string `json:"connection_id,omitempty" is:"length=128 text=word" doc:"The connection through which the subdomains' users sign in. Required if the organization has several connections, and one of them lists a domain above a subdomain. If you name that connection, the subdomains are added to its list. Otherwise name a connection that lists no domains."`
}

// Domain is an organization's domain, or an unverified claim to a domain.
type Domain struct {
	Name         string        `json:"name" is:"length=253" doc:"The domain in lowercase ASCII form, such as acme.example."`
	State        string        `json:"state" is:"enum=pending|verified|lost|accepted|unclaimed" doc:"The state of the domain. A 'pending' domain is claimed but not yet verified. A 'verified' domain was verified through DNS, or through its parent. A 'lost' domain was verified, but its DNS record has been missing for too long. An 'accepted' domain was added by the operator without verification. An 'unclaimed' domain is listed in a connection request but is no longer claimed."`
	Belongs      bool          `json:"belongs" label:"leads people here" doc:"Whether users with an email address in this domain are currently routed to the organization."`
	Parent       string        `json:"parent,omitempty" is:"length=253" doc:"The domain through which this subdomain is verified, and with which it ends. Omitted for any other domain."`
	Record       *DomainRecord `json:"record,omitempty" doc:"The DNS record to publish, and to keep published. Omitted if the organization has not claimed the domain, or if it has a parent."`
	Claimed      *time.Time    `json:"claimed_at" doc:"When the organization asked to verify the domain. Null if the operator added it without a claim."`
	ClaimedBy    string        `json:"claimed_by,omitempty" label:"-" doc:"The ID of the actor that claimed the domain, if that was an API key or a setup link."`
	Verified     *time.Time    `json:"verified_at" none:"never" doc:"When the DNS record proved the claim. Null if it never has."`
	Checked      *time.Time    `json:"checked_at" none:"never" doc:"The time of the last recorded DNS check. Null if there was none."`
	MissingSince *time.Time    `json:"missing_since" doc:"When checks stopped finding the record of a verified domain. Null unless it is missing."`
	CheckResult  *DomainLook   `json:"look,omitempty" doc:"What the DNS resolvers returned. Set only if this request checked the record."`
}

// DomainRecord is the DNS record that verifies a claim.
type DomainRecord struct {
	Type  string `json:"type" label:"record type" doc:"Always TXT."`
	Name  string `json:"name" label:"record name" doc:"The full DNS name at which to publish the record."`
	Value string `json:"value" label:"record value" doc:"The text that the record must contain."`
}

// DomainLook is the result of checking a domain's DNS record during an API request.
type DomainLook struct {
	Outcome      string           `json:"outcome" is:"enum=found|missing|unclear" doc:"The result of the check. 'found' means that every resolver that responded returned the record. 'missing' means that no resolver returned it. 'unclear' means that the resolvers disagreed or none responded, so the result is ignored."`
	Resolvers    []DomainSighting `json:"resolvers" label:"-" doc:"What each of the region's DNS resolvers returned."`
	FoundAt      string           `json:"found_at,omitempty" label:"-" doc:"The DNS name at which the record was found, if it differs from the expected name."`
	RelativeName string           `json:"enter,omitempty" label:"-" doc:"The record name to enter if your DNS provider appends the domain automatically. Set only when found_at is set."`
}

// DomainSighting is the response of one DNS resolver.
type DomainSighting struct {
	Found   bool     `json:"found,omitempty" doc:"Whether the expected record was among the results."`
	Records []string `json:"records" doc:"Up to 20 of the TXT records that the lookup returned."`
	Problem string   `json:"problem,omitempty" doc:"The reason that the lookup failed."`
}

// DomainLookup identifies the organization and connection that serve an email domain.
type DomainLookup struct {
	Name         string `json:"name" is:"length=253" doc:"The domain in lowercase ASCII form, such as acme.example."`
	Known        bool   `json:"known" doc:"Whether the domain belongs to an organization in this region."`
	SignsIn      bool   `json:"single_sign_on" label:"single sign-on" doc:"Whether the domain's users can sign in through an identity provider. True only if the organization is not suspended, has an enabled connection, and is on a plan that includes single sign-on."`
	RequireSSO   bool   `json:"require_sso" is:"optional" label:"require sso" doc:"Whether the domain's organization has set require_sso. Unlike single_sign_on, it stays true while the connection is disabled or the organization is suspended. False if the domain is unknown, also after a move."`
	Organization string `json:"organization_id,omitempty" doc:"The organization that the domain belongs to. Omitted if the domain is unknown."`
	Slug         string `json:"organization_slug,omitempty" doc:"The short name of that organization. Omitted if the domain is unknown."`
	Connection   string `json:"connection_id,omitempty" doc:"The ID of the connection through which the domain's users sign in."`
	MovedTo      string `json:"moved_to,omitempty" doc:"The URL of the region to which the domain's organization has moved."`
}

// Domains is a list of domains.
type Domains struct {
	Domains []Domain `json:"domains" doc:"All domains of the organization, including unverified claims."`
}

// DomainChange is a request to move users from one domain to another.
type DomainChange struct {
	To     string `json:"to" is:"required length=253 text=domain" flag:"to" usage:"the users' new domain" doc:"The new domain, which must be one of the organization's verified domains."`
	DryRun bool   `json:"dry_run" flag:"dry-run" usage:"show who would be moved or skipped, without changing anything" doc:"Whether to report the changes without applying them."`
}

// DomainChangeResult lists the users who were moved to another domain, or would be in a dry run.
type DomainChangeResult struct {
	DryRun            bool        `json:"dry_run" doc:"Whether this is only a preview, and nothing was changed."`
	Count             int         `json:"count" doc:"The number of users who get the new address."`
	Moved             []MovedUser `json:"moved" doc:"The first 1,000 of these users."`
	SkippedCount      int         `json:"skipped_count" doc:"The number of users who keep their address."`
	Skipped           []MovedUser `json:"skipped" doc:"The first 1,000 of these users, each with a reason."`
	Remaining         int         `json:"remaining" doc:"The number of users whom the request did not reach. Unless it is 0, repeat the request."`
	Provisioned       int         `json:"provisioned" doc:"The number of the domain's users who come from directory sync, which must change their addresses."`
	ChangesConnection bool        `json:"changes_connection" doc:"Whether another connection serves the new domain than the old one."`
}

// MovedUser is a user's address in the old and the new domain.
type MovedUser struct {
	ID      string `json:"id" doc:"The user's permanent ID, which is the sub claim in ID tokens."`
	From    string `json:"from" doc:"The address in the old domain."`
	To      string `json:"to" doc:"The address in the new domain."`
	Deleted bool   `json:"deleted,omitempty" doc:"Whether the user is deleted, and stays so."`
	Reason  string `json:"reason,omitempty" is:"enum=self|taken|leaver|blocked|reserved|shared|unverified|protected|invalid|changed" doc:"Why the user is skipped. 'self': the user is the caller. 'taken', 'leaver' and 'blocked': another user has or had the new address, who is active, has left or is blocked. 'reserved': one of the addresses is the root user's or a break-glass account's. 'shared': another user has the old address too. 'unverified': the old address was imported as unverified. 'protected': the user is an owner or an administrator, whose address you must change separately. 'invalid': the new address would be too long. 'changed': the user or the new address changed during the request."`
}

// Values of MovedUser.Reason.
const (
	SkipSelf       = "self"
	SkipTaken      = "taken"
	SkipLeaver     = "leaver"
	SkipBlocked    = "blocked"
	SkipReserved   = "reserved"
	SkipShared     = "shared"
	SkipUnverified = "unverified"
	SkipProtected  = "protected"
	SkipInvalid    = "invalid"
	SkipChanged    = "changed"
)
