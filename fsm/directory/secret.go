package directory

import "domicile/internal/seal"

// SecretRow says where in an organization a secret is kept.
type SecretRow struct{ ID, Field string }

// SecretRow returns where the client secret of a connection, and of the requests for it, is kept.
func (id ConnectionID) SecretRow() SecretRow { return SecretRow{string(id), "client_secret"} }

// SecretRow returns where the secret of a webhook is kept.
func (id WebhookID) SecretRow() SecretRow { return SecretRow{string(id), "webhook_secret"} }

// In returns the one place at which the secret opens.
func (r SecretRow) In(region, cluster string, organization OrganizationID) seal.Place {
	return seal.Place{Region: region, Cluster: cluster, Organization: string(organization), Row: r.ID, Field: r.Field}
}

// Secret is a field of a record that holds a secret.
type Secret struct {
	Row    SecretRow
	Sealed *seal.Sealed
}
