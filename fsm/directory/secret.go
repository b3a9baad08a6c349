package directory

import "domicile/internal/seal"

// SecretRow says where in an organization, or in the region, a secret is kept.
type SecretRow struct{ ID, Field string }

// SecretRow returns where the client secret of a connection, and of the requests for it, is kept.
func (id ConnectionID) SecretRow() SecretRow { return SecretRow{string(id), "client_secret"} }

// SecretRow returns where the secret of a webhook is kept.
func (id WebhookID) SecretRow() SecretRow { return SecretRow{string(id), "webhook_secret"} }

// SigningKeyRow returns where a signing key of the region is kept.
func SigningKeyRow(id string) SecretRow { return SecretRow{id, "signing_key"} }

// SealContext returns the one place at which the secret opens.
func (r SecretRow) SealContext(region, cluster string, organization OrganizationID) seal.Scope {
	return seal.Scope{Region: region, Cluster: cluster, Organization: string(organization), Row: r.ID, Field: r.Field}
}

// Secret is a field of a record that holds a secret.
type Secret struct {
	Row    SecretRow
	Sealed *seal.Sealed
}

func (r SecretRow) secretsIn(fields ...*seal.Sealed) (all []Secret) {
	for _, field := range fields {
		all = append(all, Secret{r, field})
	}
	return all
}

// Secrets lists the fields of a record that hold one.
func (c *Connection) Secrets() []Secret {
	return c.ID.SecretRow().secretsIn(&c.ClientSecret, &c.PreviousSecret)
}
func (q *ConnectionRequest) Secrets() []Secret {
	return q.Connection.SecretRow().secretsIn(&q.ClientSecret)
}
func (w *Webhook) Secrets() []Secret    { return w.ID.SecretRow().secretsIn(&w.Secret, &w.Previous) }
func (k *SigningKey) Secrets() []Secret { return SigningKeyRow(k.ID).secretsIn(&k.Private) }

// Resealed is a secret as a record has it, and the same one sealed with another key or for another cluster.
type Resealed struct{ Old, New seal.Sealed }
