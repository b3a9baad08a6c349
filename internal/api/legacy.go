package api

// LegacyValues holds the values by which an identity provider knows an earlier system.
type LegacyValues struct {
	EntityID     string `json:"entity_id" label:"legacy entity id" is:"length=1024 text=uri" flag:"entity-id" usage:"entity ID of the earlier system" doc:"The entity ID that SAML requests name, and that assertions must have as their audience."`
	ACSURL       string `json:"acs_url" label:"legacy acs url" is:"length=1024 text=uri" flag:"acs-url" usage:"ACS URL of the earlier system" doc:"The URL to which the identity provider posts SAML responses. It must forward them to the connection's own ACS URL."`
	NameIDFormat string `json:"name_id_format" label:"legacy nameid format" is:"length=1024 text=uri" flag:"name-id-format" usage:"NameID format that the earlier system requests" doc:"The NameID format that SAML requests ask for."`
	RedirectURI  string `json:"redirect_uri" label:"legacy redirect uri" is:"length=1024 text=uri" flag:"redirect-uri" usage:"redirect URI of the earlier system" doc:"The redirect URI that OpenID Connect requests name. It must forward responses to the connection's own redirect URI. Connections can share it only if all of them have shared_redirect."`
}

// Legacy describes a connection's legacy values.
type Legacy struct {
	LegacyValues
	HasKey bool `json:"has_key" label:"legacy key" doc:"Whether the connection signs requests and decrypts assertions with the earlier system's key."`
}

// LegacyChange is a request to change a connection's legacy values.
type LegacyChange struct {
	LegacyValues
	Key       Document `json:"key" is:"length=32768 writeonly text=exact" flag:"key-file" usage:"file containing the earlier system's SAML private key and its certificate, or - for standard input" doc:"The earlier system's RSA private key and its certificate, in PEM format. If empty, the current key is kept."`
	RetireKey bool     `json:"retire_key" flag:"retire-key" usage:"stop using the earlier system's key" doc:"Whether to remove the earlier system's key. Give the identity provider the connection's own certificate first."`
}
