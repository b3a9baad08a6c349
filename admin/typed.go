package admin

import (
	"encoding/binary"
	"strings"
	"time"
)

// formSecretLifetime is how long a secret that was typed stays good in a form that was refused.
const formSecretLifetime = time.Hour

// SealFormSecret seals a secret that somebody typed into a form, so that a page can have it until the form is sent again. Only for the same words, which
// name the visitor, the page and the field, it can be opened.
func (s *Service) SealFormSecret(secret string, scope ...string) string {
	expiry := binary.BigEndian.AppendUint64(nil, uint64(s.deps.Now().Add(formSecretLifetime).Unix())) //nolint:gosec // after 1970
	return s.formSecrets.SealText(append(expiry, secret...), encodeScope(scope))
}

// OpenFormSecret opens what SealFormSecret made; empty: it is over, or was made for something else.
func (s *Service) OpenFormSecret(sealed string, scope ...string) string {
	text, err := s.formSecrets.OpenText(sealed, encodeScope(scope))
	if err != nil || len(text) < 8 || uint64(s.deps.Now().Unix()) >= binary.BigEndian.Uint64(text) { //nolint:gosec // after 1970
		return ""
	}
	return string(text[8:])
}

func encodeScope(scope []string) []byte { return []byte(strings.Join(scope, "\x00")) }
