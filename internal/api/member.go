package api

import "time"

// Member is a node of the region.
type Member struct {
	_ struct{} `doc:"A node of the region."`

	ID      string `json:"id" doc:"Names one life of the node's data directory."`
	Node    string `json:"node" doc:"The name in the node's certificate."`
	Address string `json:"address" doc:"host:port of the peer link."`
	Voter   bool   `json:"voter" doc:"False until the node has caught up."`
	Leader  bool   `json:"leader"`
	Self    bool   `json:"self" doc:"The node that answers."`
	State   string `json:"state,omitempty" is:"enum=up|down" doc:"Whether it answered the node that was asked."`
	Version string `json:"version,omitempty" doc:"The release that it runs; not given where it is not known."`

	Seq         uint64     `json:"seq,omitempty" label:"-" doc:"The newest change that it has applied."`
	Certificate *time.Time `json:"certificate_expires,omitempty" label:"-" doc:"When its certificate for other nodes ends."`
	DiskFree    uint64     `json:"disk_free,omitempty" label:"-" doc:"Bytes that are free where its data is."`
	DiskSize    uint64     `json:"disk_size,omitempty" label:"-"`
	DiskFull    bool       `json:"disk_full,omitempty" label:"-" doc:"So little of its disk is free that it refuses writes."`
	Issuer      string     `json:"issuer,omitempty" label:"-" doc:"The CA that signed the certificate it presents to other nodes: the first 16 hex digits of the CA's SHA-256 fingerprint. Not given where it is not known."`

	Divergence string `json:"divergence,omitempty" is:"enum=excluded|disputed|mismatched" doc:"Given if its data differs from that of other nodes. excluded: a majority has other data, and the node serves nothing. disputed: no version has a majority, and writes are stopped. mismatched: no version has a majority, and the region keeps serving."`
}

// Members is a list of the region's nodes.
type Members struct {
	Members []Member        `json:"members"`
	Removed []RemovedMember `json:"removed,omitempty" doc:"Nodes that may not join, because an operator removed them."`
}

// RemovedMember is a node that an operator has removed.
type RemovedMember struct {
	_ struct{} `doc:"A node that an operator has removed. Nobody joins under its name until it is let in again."`

	Node    string    `json:"node"`
	Removed time.Time `json:"removed" doc:"When."`
	By      string    `json:"by,omitempty" doc:"Who removed it."`
}

// LeaderTransfer selects the node that becomes the new leader.
type LeaderTransfer struct {
	To *string `json:"to,omitempty" is:"text=word" doc:"A member's id or its node name. Default: any voter that answers."`
}
