package api

import "time"

// Credentials holds the local sign-in methods of an email address, which work without an identity provider.
type Credentials struct {
	_ struct{} `doc:"What an address signs in with here, without an identity provider."`

	ID          string     `json:"id"`
	Email       string     `json:"email" is:"length=254"`
	AccountKind string     `json:"standing" is:"enum=root|break_glass|invited" doc:"What the address is to the organization. An address that becomes nothing to it loses its credentials."`
	Passkeys    []Passkey  `json:"passkeys"`
	Recovery    int        `json:"recovery_codes_left" doc:"Recovery codes that were not used yet."`
	Link        *time.Time `json:"setup_link_expires_at" doc:"When the last of the setup links that were mailed and not used expires, or expired; null: there is none."`
	Created     time.Time  `json:"created_at"`
	Modified    time.Time  `json:"updated_at"`
}

// CredentialsList is a page of credentials.
type CredentialsList struct {
	Credentials []Credentials `json:"credentials"`
	NextPage
}

// SetupMail is a request to send an enrollment link to an email address.
type SetupMail struct {
	Email string `json:"email" is:"required length=254 text=email"`
}

// Passkey is a passkey that is registered for an email address.
type Passkey struct {
	Name     string     `json:"name" doc:"What its owner calls it."`
	Created  time.Time  `json:"created_at"`
	LastUsed *time.Time `json:"last_used_at"`
}
