package api

import "time"

// Provider is the information that the region stores about an identity provider.
type Provider struct {
	_ struct{} `doc:"What the region keeps of an identity provider."`

	Issuer          string               `json:"issuer"`
	Fetched         *time.Time           `json:"fetched_at" label:"discovery document" none:"never" doc:"When its discovery document was had, to an hour."`
	KeysFetched     *time.Time           `json:"keys_fetched_at" label:"keys" none:"never" doc:"When its keys were had, to ten minutes."`
	ConnectionCount int                  `json:"connection_count" label:"connections" doc:"Connections to it, of all organizations."`
	Connections     []ProviderConnection `json:"connections" label:"-" is:"items=20" doc:"Some of them."`
	Moves           []Move               `json:"moves" label:"-" is:"items=10" doc:"Where its endpoints went to another host, the newest first."`
}

// ProviderConnection identifies a connection to an identity provider.
type ProviderConnection struct {
	Organization string `json:"organization"`
	ID           string `json:"id"`
	Enabled      bool   `json:"enabled"`
}

// Move records that the host of an endpoint in the discovery document changed.
type Move struct {
	_ struct{} `doc:"An endpoint that the discovery document named on another host than before."`

	Endpoint string    `json:"endpoint" doc:"Its member of the discovery document."`
	From     string    `json:"from" doc:"The host before."`
	To       string    `json:"to" doc:"The host after; empty where the endpoint is named no longer."`
	At       time.Time `json:"at"`
}

// Providers is a page of identity providers.
type Providers struct {
	Providers []Provider `json:"providers"`
	NextPage
}

// ProviderQuery selects a page of the region's identity providers.
type ProviderQuery struct {
	Issuer string `json:"issuer" is:"text=uri" doc:"Only this one, to the letter."`
	Paging
}
