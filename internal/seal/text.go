package seal

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
)

// SealText is like Seal but returns base64url, for use in cookies, links and forms.
func (b *Box) SealText(plaintext, aad []byte) string {
	return base64.RawURLEncoding.EncodeToString(b.Seal(nil, plaintext, aad))
}

// OpenText decrypts the output of SealText and returns the same errors as Open. Different strings can decrypt to the
// same plaintext, so do not use a sealed string as an identifier.
func (b *Box) OpenText(text string, aad []byte) ([]byte, error) {
	sealed, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return nil, fmt.Errorf("%w: invalid base64url encoding", ErrNotAuthentic)
	}
	return b.Open(nil, sealed, aad)
}

// SealJSON encodes value as JSON and seals it with SealText.
func (b *Box) SealJSON(value any, aad []byte) (string, error) {
	plaintext, err := json.Marshal(value)
	if err != nil {
		return "", err
	}
	return b.SealText(plaintext, aad), nil
}

// OpenJSON decrypts the output of SealJSON and decodes it into dst. It rejects input longer than limit bytes without
// decrypting it.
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
