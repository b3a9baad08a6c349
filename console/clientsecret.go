package console

import (
	"time"

	"domicile/internal/api"
)

// secretAdvice tells an owner what to do next about the secrets of an OAuth client. Its text has a verb for the client's name.
type secretAdvice struct {
	Text, Action string
	IsUrgent     bool
}

// adviseOnSecrets returns nil unless a secret expires soon or has expired. During a rotation, it never suggests another one while
// the newest secret is valid, because that would revoke the secret that the identity provider may use.
func adviseOnSecrets(client api.ScimClient) *secretAdvice {
	switch {
	case client.SecretExpires != nil && time.Now().After(*client.SecretExpires):
		return &secretAdvice{Text: "The secret of the OAuth client “%s” has expired.", Action: "Rotate secret", IsUrgent: true}
	case expiresSoon(client.SecretExpires) && client.Rotating:
		return &secretAdvice{
			Text:   "The new secret of the OAuth client “%s” expires soon. When your identity provider uses it, finish the rotation and rotate again.",
			Action: "Finish rotation",
		}
	case expiresSoon(client.SecretExpires):
		return &secretAdvice{
			Text: "The secret of the OAuth client “%s” expires soon. Rotate it, or directory sync will stop.", Action: "Rotate secret",
		}
	case expiresSoon(client.PreviousSecretExpires):
		return &secretAdvice{
			Text:   "The previous secret of the OAuth client “%s” expires soon. Enter the new one in your identity provider.",
			Action: "Finish rotation",
		}
	}
	return nil
}
