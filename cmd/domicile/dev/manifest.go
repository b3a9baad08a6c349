package dev

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"text/tabwriter"

	"domicile/internal/newfile"
)

// Manifest is the content of dev.json. It has everything that a developer or a test needs to use a running dev
// installation. Future releases may add fields.
type Manifest struct {
	Regions []RegionManifest `json:"regions"`
	IdP     IdPManifest      `json:"idp"`
	SAML    SAMLManifest     `json:"saml"`
	Google  GoogleManifest   `json:"google"`
	Mail    MailManifest     `json:"mail"`
	DNS     string           `json:"dns"` // host:port of the only DNS server that the nodes use to verify domains
	Manual  string           `json:"manual"`

	Documents DocumentsManifest `json:"client_documents"`
}

// RegionManifest describes a region.
type RegionManifest struct {
	ID            string                 `json:"id"`
	Name          string                 `json:"name"`
	URL           string                 `json:"url"`
	LoginURL      string                 `json:"login_url"`
	Nodes         []NodeManifest         `json:"nodes"`
	OperatorToken string                 `json:"operator_token"`
	Console       string                 `json:"console"` // single-use link that opens the console as the operator
	Organizations []OrganizationManifest `json:"organizations"`
}

// NodeManifest describes a node process.
type NodeManifest struct {
	ID   string `json:"id"`
	URL  string `json:"url"`
	Ops  string `json:"ops"`
	PID  int    `json:"pid"`
	Data string `json:"data"`
}

// OrganizationManifest describes a demo organization.
type OrganizationManifest struct {
	ID         string             `json:"id"`
	Slug       string             `json:"slug"`
	Name       string             `json:"name"`
	Domains    []string           `json:"domains"`
	SCIM       SCIMManifest       `json:"scim"`
	Connection ConnectionManifest `json:"connection"`
	// link that opens the console after the owner signs in at the demo identity provider
	Console string `json:"console"`
}

// SCIMManifest holds the base URL and the token that an IdP needs for provisioning.
type SCIMManifest struct {
	Base  string `json:"base"`
	Token string `json:"token"`
}

// ConnectionManifest describes the connection through which an organization's users sign in.
type ConnectionManifest struct {
	ID     string `json:"id"`
	Issuer string `json:"issuer"`
}

// IdPManifest describes the demo identity provider.
type IdPManifest struct {
	Issuer string              `json:"issuer"`
	Users  []LoginManifest     `json:"users"`
	Spare  SpareClientManifest `json:"spare"`
}

// SpareClientManifest describes the spare client and email domain of the demo identity provider. The client belongs to no
// organization, and the domain's accounts have not been provisioned yet.
type SpareClientManifest struct {
	ClientID     string `json:"client_id"`
	ClientSecret string `json:"client_secret"`
	SecretFile   string `json:"client_secret_file"`
	Domain       string `json:"domain"`
}

// LoginManifest holds the credentials of a demo account.
type LoginManifest struct {
	Email    string `json:"email"`
	Password string `json:"password"`
	// whether the user is an organization owner, with full access to the organization's console
	Owner bool `json:"owner,omitempty"`
}

// SAMLManifest describes the SAML side of the demo identity provider.
type SAMLManifest struct {
	MetadataURL  string                    `json:"metadata_url"`
	Organization *SAMLOrganizationManifest `json:"organization,omitempty"` // nil if it could not be created
}

// SAMLOrganizationManifest describes the demo organization that signs in with SAML. It is not listed with its region's
// organizations, because programs expect each of those to have a SCIM token and an issuer.
type SAMLOrganizationManifest struct {
	Region     string   `json:"region"`
	ID         string   `json:"id"`
	Slug       string   `json:"slug"`
	Name       string   `json:"name"`
	Connection string   `json:"connection"`
	Users      []string `json:"users"` // email addresses; the accounts have no password
}

// GoogleManifest describes the stand-in that receives all of the nodes' requests for Google. A connection to it has Google's issuer.
type GoogleManifest struct {
	URL          string                      `json:"url"`
	Spare        SpareCustomerManifest       `json:"spare"`
	Organization *GoogleOrganizationManifest `json:"organization,omitempty"` // nil without sample data
}

// SpareCustomerManifest describes a Google Workspace and an OAuth client that belong to no organization.
type SpareCustomerManifest struct {
	SpareClientManifest
	GoogleCustomerManifest
}

// GoogleCustomerManifest describes a Google Workspace at the stand-in.
type GoogleCustomerManifest struct {
	Customer      string                `json:"customer"`
	Administrator LoginManifest         `json:"administrator"`
	Users         []LoginManifest       `json:"users"` // other users who can sign in; the directory has more
	Groups        []GoogleGroupManifest `json:"groups"`
}

// GoogleGroupManifest names a group at the stand-in.
type GoogleGroupManifest struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// GoogleOrganizationManifest describes the sample organization that is connected to Google Workspace. Its owner is the Google
// administrator. It has no SCIM token, so it is not listed with its region's organizations.
type GoogleOrganizationManifest struct {
	Region     string `json:"region"`
	ID         string `json:"id"`
	Slug       string `json:"slug"`
	Name       string `json:"name"`
	Domain     string `json:"domain"`
	Connection string `json:"connection"`
	GoogleCustomerManifest
}

var ownerSuffix = map[bool]string{true: "  owner of their organization"}

// MailManifest describes how to reach the mail sink.
type MailManifest struct {
	SMTP  string `json:"smtp"`
	Inbox string `json:"inbox"`
}

// Variable is the environment variable that tells commands the data directory of a running installation.
const Variable = "DOMICILE_DEV"

func manifestPath(dir string) string { return filepath.Join(dir, "dev.json") }

// ReadManifest reads DIR/dev.json.
func ReadManifest(dir string) (Manifest, error) {
	var m Manifest
	raw, err := os.ReadFile(manifestPath(dir))
	if err != nil {
		return m, fmt.Errorf("cannot read the dev installation in %s: %w", dir, err)
	}
	if err := json.Unmarshal(raw, &m); err != nil {
		return m, fmt.Errorf("read %s: %w", manifestPath(dir), err)
	}
	return m, nil
}

// readManifestIfExists is like ReadManifest, but returns an empty manifest if the file does not exist.
func readManifestIfExists(dir string) (Manifest, error) {
	m, err := ReadManifest(dir)
	if errors.Is(err, os.ErrNotExist) {
		return Manifest{}, nil
	}
	return m, err
}

// write atomically replaces DIR/dev.json with a file that only its owner can read.
func (m *Manifest) write(dir string) error {
	raw, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return fmt.Errorf("write dev.json: %w", err)
	}
	return newfile.Write(manifestPath(dir), append(raw, '\n'))
}

// findOrganization looks up a demo organization by region and slug.
func (m *Manifest) findOrganization(region, slug string) (OrganizationManifest, bool) {
	for _, r := range m.Regions {
		for _, o := range r.Organizations {
			if r.ID == region && o.Slug == slug {
				return o, true
			}
		}
	}
	return OrganizationManifest{}, false
}

// printSummary writes a human-readable summary of the installation to w.
func (m *Manifest) printSummary(w io.Writer, dir string) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w)
	for _, r := range m.Regions {
		fmt.Fprintf(t, "  %s\tsign in\t%s\n", r.Name, r.LoginURL)
		fmt.Fprintf(t, "  \tAPI, SCIM\t%s\n", r.URL)
		for _, n := range r.Nodes {
			fmt.Fprintf(t, "  \tnode %s\t%s  ops %s  process %d\n", n.ID, n.URL, n.Ops, n.PID)
		}
		fmt.Fprintf(t, "  \tconsole\tfor the operator (single use): %s\n", r.Console)
		for _, o := range r.Organizations {
			fmt.Fprintf(t, "  \t\tfor the owner of %s: %s\n", o.Name, o.Console)
		}
		for _, o := range r.Organizations {
			fmt.Fprintf(t, "  \t%s\tSCIM base %s\n", o.Name, o.SCIM.Base)
		}
	}
	fmt.Fprintf(t, "  Demo people\t\t")
	for i, u := range m.IdP.Users {
		if i > 0 {
			fmt.Fprintf(t, "  \t\t")
		}
		fmt.Fprintf(t, "%s  password %s%s\n", u.Email, u.Password, ownerSuffix[u.Owner])
	}
	fmt.Fprintf(t, "  Demo provider\t\t%s  spare client %s, secret in %s, accounts at %s\n",
		m.IdP.Issuer, m.IdP.Spare.ClientID, m.IdP.Spare.SecretFile, m.IdP.Spare.Domain)
	fmt.Fprintf(t, "  Demo SAML\tmetadata\t%s\n", m.SAML.MetadataURL)
	if o := m.SAML.Organization; o != nil {
		fmt.Fprintf(t, "  \t%s\tsign in to %s as %s\n", o.Name, o.Region, strings.Join(o.Users, " or "))
	}
	fmt.Fprintf(t, "  Demo Google\t\t%s  spare client %s, same secret, administrator %s\n",
		m.Google.URL, m.Google.Spare.ClientID, m.Google.Spare.Administrator.Email)
	if o := m.Google.Organization; o != nil {
		fmt.Fprintf(t, "  \t%s\tsign in to %s as %s\n", o.Name, o.Region, o.Administrator.Email)
	}
	fmt.Fprintf(t, "  Demo agent\tclient ID\t%s  served from %s\n", m.Documents.Sample, m.Documents.Dir)
	fmt.Fprintf(t, "  Mail\t\t%s\n", m.Mail.Inbox)
	fmt.Fprintf(t, "  Manual\t\t%s\n", m.Manual)
	_ = t.Flush()
	if len(m.Regions) == 0 || len(m.Regions[0].Organizations) == 0 {
		return
	}
	o := m.Regions[0].Organizations[0]
	program := os.Args[0] // as the user typed it: bin/domicile in a checkout, and domicile once it is installed
	fmt.Fprintf(w, `
  Provision a user:

    curl -s %s/Users \
      -H 'Authorization: Bearer %s' \
      -H 'Content-Type: application/scim+json' \
      -d '{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"rosa@acme.example","displayName":"Rosa"}'

  In another terminal, point the command line at this environment:

    export DOMICILE_DEV='%s'

  See what a user can access, and which group grants it:

    %s explain %s %s

  Watch the events that applications receive:

    %s events tail

  Kill a node, then restart it (it does not restart automatically):

    kill -9 %d
    %s dev restart %s

  These details, including the secrets, are in %s. Ctrl-C stops everything and keeps the data.

`, o.SCIM.Base, o.SCIM.Token, strings.ReplaceAll(dir, "'", `'\''`), program, o.Slug, m.IdP.Users[0].Email, program,
		m.Regions[0].Nodes[0].PID, program, m.Regions[0].Nodes[0].ID, manifestPath(dir))
}
