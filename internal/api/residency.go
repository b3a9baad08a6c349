package api

import "time"

// ResidencyOperations are the operations that report where a region's data is stored and which keys encrypt it.
type ResidencyOperations struct {
	GetResidency  Operation[None, Residency] `call:"GET /residency" may:"operator region:read" doc:"Get where the region's data is, whom its nodes call, and who administers it"`
	SaveResidency Operation[None, Download]  `call:"GET /residency.txt" may:"operator region:read" doc:"Get the residency report, signed" is:"media=text/plain"`
	GetKeyring    Operation[None, Keyring]   `call:"GET /keyring" may:"operator region:read" doc:"Get what is sealed with each key of the key ring"`
	Reseal        Operation[None, Keyring]   `call:"POST /keyring/reseal" may:"operator region:write" doc:"Seal all stored secrets with the active key" is:"refuses=409" more:"Every node must answer, and have the same active key. Repeat the request if it takes too long: it continues."`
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
	Backups        []Backup      `json:"backups" doc:"Those that are kept by schedule, and the copies of deleted organizations."`
	Keyring        Keyring       `json:"keyring"`
	Administrators []RegionAdmin `json:"administrators" doc:"The region's own keys."`
	Transfers      []Transfer    `json:"transfers" doc:"Backups and archives that were downloaded, and organizations that moved, as far back as the audit log reaches."`
}

// NodeReport is one node's part of the residency report.
type NodeReport struct {
	Node    string `json:"node"`
	Address string `json:"address"`
	Problem string `json:"problem,omitempty" doc:"Why the rest is missing."`

	Version       string    `json:"version"`
	Machine       string    `json:"machine" doc:"Its host name."`
	Volume        string    `json:"volume" doc:"The data directory, and the file system that has it."`
	KeyringFrom   string    `json:"keyring_from"`
	Keys          []string  `json:"keys" doc:"The ids of those in its key ring."`
	KeyringError  string    `json:"keyring_error,omitempty" doc:"Why it did not load the key ring that its file or command has now."`
	ActiveKey     string    `json:"active_key"`
	Resealed      bool      `json:"resealed" doc:"Its log and snapshots need no key but the active one."`
	OperatorToken bool      `json:"operator_token" doc:"It takes the operator's token."`
	Allowed       []Allowed `json:"allowed"`
	Since         time.Time `json:"counts_since"`
	Called        []Called  `json:"called"`

	BackupWarnings []string `json:"backup_warnings,omitempty" doc:"The codes of its warnings about scheduled backups, as in the last backup."`
}

// Allowed lists the destinations of one kind that the configuration allows a node to contact.
type Allowed struct {
	Kind string `json:"kind"`
	Gets string `json:"gets" doc:"What is sent there."`
	To   string `json:"to" doc:"Empty: nobody is called."`
}

// Called is a destination that a node has connected to.
type Called struct {
	Kind    string    `json:"kind"`
	Host    string    `json:"host"`
	Address string    `json:"address" doc:"IP address and port."`
	Count   uint64    `json:"count" doc:"Connections, or DNS questions."`
	First   time.Time `json:"first_at"`
	Last    time.Time `json:"last_at"`
}

// RegionAdmin is an API key that acts as the operator.
type RegionAdmin struct {
	ID            string     `json:"id"`
	Name          string     `json:"name"`
	Rights        []string   `json:"rights" doc:"None: all."`
	Organizations []string   `json:"organizations" doc:"Those that it is limited to; none: all."`
	LastUsed      *time.Time `json:"last_used_at"`
	LastIP        string     `json:"last_ip"`
}

// Transfer records that data was transferred out of or into the cluster.
type Transfer struct {
	At      time.Time `json:"at"`
	Actor   string    `json:"actor"`
	Event   string    `json:"event"`
	Subject string    `json:"subject"`
	Cluster string    `json:"cluster" doc:"The other one, with its region."`
}

// Keyring reports which data still depends on each encryption key.
type Keyring struct {
	Keys    []SealingKey   `json:"keys"`
	Unknown []string       `json:"unknown" doc:"Nodes and backups of which it is not known which keys they need."`
	Errors  []KeyringError `json:"errors,omitempty" doc:"Nodes that did not load the key ring that their file or command has now."`
}

// KeyringError explains why a node is still using its previous key ring.
type KeyringError struct {
	Node  string `json:"node"`
	Error string `json:"error"`
}

// SealingKey is an encryption key in the key ring.
type SealingKey struct {
	ID      string   `json:"id"`
	Loaded  []string `json:"loaded_on" doc:"The nodes that have it in their key ring."`
	Active  []string `json:"active_on" doc:"The nodes that seal with it."`
	Secrets int      `json:"secrets"`
	Backups int      `json:"backups" doc:"Of those that are kept by schedule, and of the copies of deleted organizations."`
	Unused  bool     `json:"unused" doc:"Nothing is left under it."`
}
