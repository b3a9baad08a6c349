package api

import "time"

// Diagnostics is what the nodes of a region report about their own configuration and dependencies.
type Diagnostics struct {
	At      time.Time         `json:"created_at" doc:"The time on the clock of the node that handled the request."`
	Region  string            `json:"region" doc:"The ID of the region, such as us."`
	Cluster string            `json:"cluster" doc:"The ID that tells the cluster apart from others, including those in the same region."`
	Founded *time.Time        `json:"founded_at,omitempty" doc:"When the region was founded. Omitted if unknown."`
	Nodes   []NodeDiagnostics `json:"nodes" doc:"The nodes that responded."`
	Silent  []string          `json:"silent,omitempty" doc:"The nodes that did not respond."`

	SecretKeys []string `json:"secret_keys,omitempty" doc:"The IDs of the keys with which the stored secrets are encrypted."`
	LegacyKeys int      `json:"legacy_keys,omitempty" doc:"The number of connections that still have the key of an earlier system."`
}

// NodeDiagnostics is one node's part of Diagnostics.
type NodeDiagnostics struct {
	Node        string `json:"node" doc:"The name in the node's certificate."`
	Uptime      int64  `json:"uptime_seconds" doc:"How long ago the node's process started."`
	NotReady    string `json:"not_ready,omitempty" doc:"Why the node is not ready. Omitted if it is ready."`
	Level       uint64 `json:"level" doc:"The level of the node's data."`
	MaxLevel    uint64 `json:"max_level" doc:"The highest level that the node's release supports."`
	ClockOffset *int64 `json:"clock_offset_ms,omitempty" doc:"How far the leader's time is ahead of the node's clock. Omitted if the node has no recent contact with a leader."`
	ClockError  int64  `json:"clock_error_ms,omitempty" doc:"How far the node's clock is ahead of the median of the voters' clocks."`
	TimeAhead   int64  `json:"time_ahead_ms,omitempty" doc:"How far the region's latest timestamp is ahead of the median of the voters' clocks."`

	DeletionsDelayedUntil *time.Time `json:"deletions_delayed_until,omitempty" doc:"When deletions resume after a jump of the region's time. Omitted if they are not delayed."`
	MemoryLive            int64      `json:"memory_live_bytes,omitempty" doc:"The size of the node's live data."`
	MemoryBudget          int64      `json:"memory_budget_bytes,omitempty" doc:"The memory against which the live data is judged. Omitted if it is unknown."`
	RefusesGrowth         bool       `json:"refuses_growth,omitempty" doc:"Whether the node refuses requests that add much data, because the region has no memory to spare."`

	UncleanExits int `json:"unclean_exits,omitempty" doc:"How often in the last hour the node started after its previous process had not shut down."`

	URL      string   `json:"url" doc:"The region's public URL in the node's configuration."`
	LoginURL string   `json:"login_url" doc:"The URL of the sign-in page in the node's configuration."`
	Warnings []string `json:"warnings,omitempty" doc:"The warnings of 'domicile serve --check' that no other field reports."`

	BootstrapExpect int      `json:"bootstrap_expect" doc:"The number of nodes that must meet to found the region, according to the node's configuration."`
	Seeds           []string `json:"seeds,omitempty" doc:"The node's seeds, without its own address."`
	MissingSeeds    []string `json:"missing_seeds,omitempty" doc:"The addresses of the members that are not among the node's seeds."`

	Authorities              []CA     `json:"authorities" doc:"The CAs that the node trusts, newest first."`
	PeerCertificateProblem   string   `json:"peer_certificate_problem,omitempty" doc:"Why the node cannot load its certificate, key or CA file from disk."`
	PublicCertificateProblem string   `json:"public_certificate_problem,omitempty" doc:"What is wrong with the TLS certificate that the node presents to clients. Omitted if nothing is."`
	PublicCertificateInvalid bool     `json:"public_certificate_invalid,omitempty" doc:"Whether the public certificate has expired or is not yet valid."`
	Revocations              []string `json:"revocations,omitempty" doc:"The serial numbers of the revoked certificates in the node's CA file."`

	Keys          []string `json:"keys,omitempty" doc:"The IDs of the keys in the node's keyring."`
	ActiveKey     string   `json:"active_key" doc:"The ID of the key with which the node encrypts new data."`
	KeyringError  string   `json:"keyring_error,omitempty" doc:"The error that prevented the node from loading the current keyring."`
	OperatorToken string   `json:"operator_token" is:"enum=none|same|different" doc:"Whether the node accepts no operator token, the same one as the node that handled the request, or a different one."`

	MailServer  string `json:"mail_server,omitempty" doc:"Omitted if the node sends no email."`
	MailChecked bool   `json:"mail_checked" doc:"Whether the node tried its mail server. A region in quiet mode does not."`
	MailProblem string `json:"mail_problem,omitempty" doc:"Why the node cannot use its mail server. Omitted if the check passed or did not run."`

	BackupLocation string      `json:"backup_location,omitempty" doc:"Omitted if the node takes no scheduled backups."`
	BackupInterval int64       `json:"backup_interval_seconds,omitempty" doc:"The configured time between two scheduled backups."`
	BackupProblem  string      `json:"backup_problem,omitempty" doc:"Why the node cannot use the backup location."`
	BackupVerified *time.Time  `json:"backup_verified_at,omitempty" doc:"The time of the newest backup that the node has verified as the leader since it started."`
	Backups        []time.Time `json:"backups,omitempty" doc:"The times of the backups that the node sees in the location, newest first. At most 100 are listed."`
}

// MaxDiagnosedBackups is the maximum length of NodeDiagnostics.Backups.
const MaxDiagnosedBackups = 100

// Values of NodeDiagnostics.OperatorToken.
const (
	OperatorTokenNone      = "none"
	OperatorTokenSame      = "same"
	OperatorTokenDifferent = "different"
)

// CA is a certificate authority that signs the certificates of a region's nodes.
type CA struct {
	ID      string    `json:"id" doc:"The first 16 hex digits of the CA's SHA-256 fingerprint."`
	Expires time.Time `json:"expires_at" doc:"When the CA's own certificate stops being valid."`
}

// MemoryFullPercent is the share of its memory budget at which a node's live data leaves it no memory to spare.
const MemoryFullPercent = 70
