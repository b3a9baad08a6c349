package doctor

import (
	"net/http"
	"time"

	"domicile/internal/api"
)

// Report is everything that the command has fetched.
type Report struct {
	Address         string    // the URL through which the reports were fetched
	Asked, Answered time.Time // this machine's time before and after Diagnostics was fetched

	Members     Fetched[api.Members]
	Diagnostics Fetched[api.Diagnostics]
	LastBackup  Fetched[api.LastBackup]
	Quiet       Fetched[api.Quiet]

	Direct Visit   // the signing keys at Address
	Public []Visit // the signing keys at each of the region's public origins

	Recovery *Recovery // nil if no recovery file was given
}

// Fetched is the result of one API request.
type Fetched[T any] struct {
	Value T
	Failure
}

// Failure says why a request failed. It is zero if the request succeeded.
type Failure struct {
	Problem   string
	Status    int  // the HTTP status, or 0 if Domicile did not respond
	Untrusted bool // whether the server's certificate was rejected
}

func (f Failure) failed() bool { return f.Problem != "" }

// fix returns what to do about the failure.
func (f Failure) fix() string {
	switch {
	case f.Untrusted:
		return "Install a current certificate for this host name, with its intermediate certificates. For a private CA, set SSL_CERT_FILE on this machine."
	case f.Status == 0:
		return "Check DNS, the firewall, the load balancer and the nodes. To bypass the load balancer, pass a node's address as --url."
	case f.Status == http.StatusUnauthorized:
		return "Pass the region's current operator token with --token-file."
	case f.Status == http.StatusForbidden:
		return "Use the operator token, or an API key with nodes:read, region:read and backups:read."
	case f.Status == http.StatusNotFound:
		return "Check that --url is the region's URL, and that the load balancer forwards /api/v1."
	case f.Status == http.StatusServiceUnavailable:
		return "Run the command again when the region has a leader. Until then, only the operator token works (docs/operate/troubleshooting.md#no-leader)."
	}
	return "Run the command again. If the error persists, see the nodes' logs."
}

// Visit is the result of requesting the region's public signing keys, without credentials. The keys tell two regions
// apart even if they have the same cluster ID.
type Visit struct {
	URL string
	Failure
	KeyIDs              []string
	NotBefore, NotAfter time.Time // of the server's certificate; zero for plain HTTP
}

// Recovery describes a recovery file, without its secrets.
type Recovery struct {
	Region, Cluster string
	Keys            []string
	Authorities     []string // newest first
	Revocations     []string // serial numbers
	Nodes           []string
	Founded         time.Time // zero if the file records no founding
	CAKeyProblem    string    // why the file's CA key cannot sign certificates

	Keyring Fetched[api.Keyring] // the keys that the region uses
	Token   Failure              // the result of a request with the file's operator token; see IsForRegion
}
