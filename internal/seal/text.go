package seal

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
)

// SealText is Seal for what travels in a cookie, a link or a form: it returns base64url.
func (b *Box) SealText(plaintext, aad []byte) string {
	return base64.RawURLEncoding.EncodeToString(b.Seal(nil, plaintext, aad))
}

// OpenText opens what SealText made. Several texts may open to the same bytes, so a text is no name for what is in it. Errors as for Open.
func (b *Box) OpenText(text string, aad []byte) ([]byte, error) {
	sealed, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return nil, fmt.Errorf("%w: not base64url", ErrNotAuthentic)
	}
	return b.Open(nil, sealed, aad)
}

// SealJSON is SealText for a value.
func (b *Box) SealJSON(value any, aad []byte) (string, error) {
	plaintext, err := json.Marshal(value)
	if err != nil {
		return "", err
	}
	return b.SealText(plaintext, aad), nil
}

// OpenJSON reads what SealJSON made. It refuses a text of more than limit bytes without opening it.
func (b *Box) OpenJSON(text string, limit int, aad []byte, dst any) error {
	if len(text) > limit {
		return fmt.Errorf("%w: too long", ErrNotAuthentic)
	}
	plaintext, err := b.OpenText(text, aad)
	if err != nil {
		return err
	}
	return json.Unmarshal(plaintext, dst)
}
