package admin

import (
	"encoding/binary"
	"strings"
	"time"
)

// formSecretLifetime is how long a user has to resubmit a rejected form without retyping its secrets.
const formSecretLifetime = time.Hour

// SealFormSecret encrypts a secret that a user entered in a form, so that the page can hold it until the form is
// resubmitted. The scope identifies the caller, the page and the field. The result can be decrypted only with the same
// scope.
func (s *Service) SealFormSecret(secret string, scope ...string) string {
	// The conversion to uint64 is safe because the expiry is after 1970.
	expiry := binary.BigEndian.AppendUint64(nil, uint64(s.deps.Now().Add(formSecretLifetime).Unix()))
	return s.formSecrets.SealText(append(expiry, secret...), encodeScope(scope))
}

// OpenFormSecret decrypts a value from SealFormSecret. It returns "" if the value is invalid, has expired, or was
// sealed for another scope.
func (s *Service) OpenFormSecret(sealed string, scope ...string) string {
	text, err := s.formSecrets.OpenText(sealed, encodeScope(scope))
	if err != nil || len(text) < 8 || uint64(s.deps.Now().Unix()) >= binary.BigEndian.Uint64(text) {
		// The value is invalid or has expired. The conversion to uint64 is safe because the current Unix time is
		// positive.
		return ""
	}
	return string(text[8:])
}

func encodeScope(scope []string) []byte { return []byte(strings.Join(scope, "\x00")) }
