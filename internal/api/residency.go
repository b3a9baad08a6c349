package api

import "time"

// ResidencyOperations are the operations that report where a region's data is stored and which keys encrypt it.
type ResidencyOperations struct {
	GetResidency  Operation[None, Residency] `call:"GET /residency" may:"operator region:read" doc:"Report where the region's data is stored, which hosts the nodes contact, and who administers the region"`
	SaveResidency Operation[None, Download]  `call:"GET /residency.txt" may:"operator region:read" doc:"Download the signed residency report" is:"media=text/plain"`
	GetKeyring    Operation[None, Keyring]   `call:"GET /keyring" may:"operator region:read" doc:"Get the keyring's encryption keys and where each key is used"`
	Reseal        Operation[None, Keyring]   `call:"POST /keyring/reseal" may:"operator region:write" doc:"Re-encrypt all stored secrets with the active key" is:"refuses=409" more:"All nodes must be reachable and have the same active key. If the request times out, send it again to resume."`
}

// ResidencyTitle is the first line of a signed report.
const ResidencyTitle = "Data residency report"

// Residency is a cluster's data residency report for auditors.
type Residency struct {
	At             time.Time     `json:"created_at"`
	Region         string        `json:"region"`
	Name           string        `json:"name"`
	Cluster        string        `json:"cluster"`
	Organizations  int           `json:"organizations"`
	Nodes          []NodeReport  `json:"nodes"`
	Backups        []Backup      `json:"backups" doc:"The scheduled backups that are currently stored, and the saved copies of deleted organizations."`
	Keyring        Keyring       `json:"keyring"`
	Administrators []RegionAdmin `json:"administrators" doc:"The region's API keys."`
	Transfers      []Transfer    `json:"transfers" doc:"The backup downloads, archive downloads and organization moves that are recorded in the audit log."`
	LegacyURLs     []LegacyURL   `json:"legacy_urls" doc:"The URLs of an earlier system through which responses of identity providers still pass."`
}

// LegacyURL is a URL outside Domicile that receives the responses for some enabled connections.
type LegacyURL struct {
	URL         string `json:"url"`
	Connections int    `json:"connections"`
	Readable    int    `json:"readable" doc:"The number of these connections whose SAML assertions the URL's host can read."`
}

// NodeReport is one node's part of the residency report.
type NodeReport struct {
	Node    string `json:"node"`
	Address string `json:"address"`
	Problem string `json:"problem,omitempty" doc:"The error that prevented the node's details from being included in the report."`

	Version       string    `json:"version"`
	Machine       string    `json:"machine" doc:"The host name of the node."`
	Volume        string    `json:"volume" doc:"The data directory and the file system that contains it."`
	KeyringFrom   string    `json:"keyring_from"`
	Keys          []string  `json:"keys" doc:"The IDs of the keys in the node's keyring."`
	KeyringError  string    `json:"keyring_error,omitempty" doc:"The error that prevented the node from loading the current keyring from the configured file or command."`
	ActiveKey     string    `json:"active_key"`
	Resealed      bool      `json:"resealed" doc:"Whether the active key alone can decrypt the node's log and snapshots."`
	OperatorToken bool      `json:"operator_token" doc:"Whether the node accepts the operator token."`
	Allowed       []Allowed `json:"allowed"`
	Since         time.Time `json:"counts_since"`
	Called        []Called  `json:"called"`

	BackupWarnings []string `json:"backup_warnings,omitempty" doc:"The node's warning codes for scheduled backups. These are the same codes that getLastBackup returns."`
}

// Allowed lists the destinations that a node is allowed to contact for one kind of outbound connection.
type Allowed struct {
	Kind string `json:"kind"`
	Gets string `json:"gets" doc:"A description of the data that is sent over this kind of connection."`
	To   string `json:"to" doc:"The allowed destinations. Empty if the node makes no connections of this kind."`
}

// Called is a destination that a node has connected to.
type Called struct {
	Kind    string    `json:"kind"`
	Host    string    `json:"host"`
	Address string    `json:"address" doc:"The IP address and port."`
	Count   uint64    `json:"count" doc:"The number of connections or DNS queries."`
	First   time.Time `json:"first_at"`
	Last    time.Time `json:"last_at"`
}

// RegionAdmin is a region-wide API key, which has the operator's authority.
type RegionAdmin struct {
	ID            string     `json:"id"`
	Name          string     `json:"name"`
	Permissions   []string   `json:"rights" doc:"The permissions of the API key. If empty, the key has all permissions."`
	Organizations []string   `json:"organizations" doc:"The organizations that the API key is restricted to. If empty, the key can access all organizations."`
	LastUsed      *time.Time `json:"last_used_at"`
	LastIP        string     `json:"last_ip"`
}

// Transfer records a transfer of data into or out of the cluster.
type Transfer struct {
	At      time.Time `json:"at"`
	Actor   string    `json:"actor"`
	Event   string    `json:"event"`
	Subject string    `json:"subject"`
	Cluster string    `json:"cluster" doc:"The other cluster in the transfer, and its region."`
}

// Keyring reports which data still depends on each encryption key.
type Keyring struct {
	Keys    []SealingKey   `json:"keys"`
	Unknown []string       `json:"unknown" doc:"The nodes and backups whose encryption keys could not be determined."`
	Errors  []KeyringError `json:"errors,omitempty" doc:"The nodes that could not load the current keyring from their configured file or command."`
}

// UnfinishedMove is the entry of Keyring.Unknown that stands for the archives of organizations that are being moved.
const UnfinishedMove = "an unfinished organization move"

// KeyringError explains why a node is still using its previous keyring.
type KeyringError struct {
	Node  string `json:"node"`
	Error string `json:"error"`
}

// SealingKey is an encryption key in the keyring.
type SealingKey struct {
	ID      string   `json:"id"`
	Loaded  []string `json:"loaded_on" doc:"The nodes that have this key in their keyring."`
	Active  []string `json:"active_on" doc:"The nodes that use this key to encrypt new data."`
	Secrets int      `json:"secrets"`
	Backups int      `json:"backups" doc:"The number of stored backups that depend on this key. Includes scheduled backups and copies of deleted organizations."`
	Unused  bool     `json:"unused" doc:"Whether the key is no longer needed to decrypt any data."`
}
