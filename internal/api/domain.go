package api

import "time"

// DomainOperations are the operations on email domains.
type DomainOperations struct {
	ClaimDomain  Operation[NewDomain, Domain]  `call:"POST /organizations/:id/domains" may:"break-glass domains:set-up" doc:"Claim an e-mail domain" is:"made refuses=409" more:"The answer says which TXT record proves it. A claim that is there already stays as it is."`
	ListDomains  Operation[None, Domains]      `call:"GET /organizations/:id/domains" may:"break-glass domains:read" doc:"List an organization's domains and claims"`
	GetDomain    Operation[None, Domain]       `call:"GET /organizations/:id/domains/:name" may:"break-glass domains:read" doc:"Get a domain or claim"`
	DeleteDomain Operation[None, None]         `call:"DELETE /organizations/:id/domains/:name" may:"break-glass domains:write" doc:"Give up a domain" is:"refuses=409"`
	VerifyDomain Operation[None, Domain]       `call:"POST /organizations/:id/domains/:name/verify" may:"break-glass domains:set-up" doc:"Look for the TXT record of a claim now" is:"asks-others refuses=409|429" more:"Asks every DNS resolver of the region. A proved domain is looked at again every week; it is lost after three looks over seven days that found no record."`
	LookUpDomain Operation[None, DomainLookup] `call:"GET /domains/:name" may:"operator domains:read" doc:"Look up whether this region knows an e-mail domain, and where it leads" more:"A domain that is unknown here is no error. Claims that are not proved do not count, and a subdomain is a domain of its own. Each region answers for itself."`
}

// NewDomain is a request to claim a domain.
type NewDomain struct {
	Name string `json:"name" is:"required length=253 text=domain"`
}

// Domain is an organization's domain, or an unverified claim to a domain.
type Domain struct {
	Name     string        `json:"name" is:"length=253"`
	State    string        `json:"state" is:"enum=pending|verified|lost|accepted|unclaimed" doc:"pending: claimed and not proved. verified: proved. lost: it was proved, and the record has gone for good. accepted: the operator gave it; nobody proved it. unclaimed: a request names it, and its claim was given up."`
	Belongs  bool          `json:"belongs" label:"leads people here" doc:"It leads people to the organization now."`
	Record   *DomainRecord `json:"record,omitempty"`
	Claimed  *time.Time    `json:"claimed_at"`
	Verified *time.Time    `json:"verified_at" none:"never"`
	Checked  *time.Time    `json:"checked_at" none:"never"`
	Missing  *time.Time    `json:"missing_since"`
	Look     *DomainLook   `json:"look,omitempty"`
}

// DomainRecord is the DNS record that verifies a claim.
type DomainRecord struct {
	_ struct{} `doc:"What proves the claim, in the domain's DNS."`

	Type  string `json:"type" label:"record type"`
	Name  string `json:"name" label:"record name"`
	Value string `json:"value" label:"record value"`
}

// DomainLook is the result of the DNS check that a request performed.
type DomainLook struct {
	_ struct{} `doc:"What was found just now."`

	Outcome   string           `json:"outcome" is:"enum=found|missing|unclear" doc:"found: every resolver that answered sees the record. missing: none does. unclear: they differ, or none answered; it counts for nothing."`
	Resolvers []DomainSighting `json:"resolvers" label:"-"`
	FoundAt   string           `json:"found_at,omitempty" label:"-" doc:"The name at which the record was found, where that is another one than its own."`
	Enter     string           `json:"enter,omitempty" label:"-" doc:"With found_at: the record's name as the form of a DNS service wants it, which adds the domain by itself."`
}

// DomainSighting is the response of one DNS resolver.
type DomainSighting struct {
	_ struct{} `doc:"What one of the region's DNS resolvers said."`

	Found   bool     `json:"found,omitempty" doc:"The record is among them."`
	Records []string `json:"records" doc:"The TXT records at the name; at most 20."`
	Problem string   `json:"problem,omitempty" doc:"Why there is no answer."`
}

// DomainLookup identifies the organization and connection that serve an email domain.
type DomainLookup struct {
	Name         string `json:"name" is:"length=253"`
	Known        bool   `json:"known" doc:"It belongs to an organization of this region."`
	SignsIn      bool   `json:"single_sign_on" label:"single sign-on" doc:"Its people can sign in through an identity provider: the organization has an enabled connection and a plan with sign-in, and is not suspended."`
	Organization string `json:"organization_id,omitempty"`
	Slug         string `json:"organization_slug,omitempty"`
	Connection   string `json:"connection_id,omitempty" doc:"The connection through which they sign in."`
	MovedTo      string `json:"moved_to,omitempty" doc:"Address of the region to which its organization has moved."`
}

// Domains is a list of domains.
type Domains struct {
	Domains []Domain `json:"domains"`
}
