package apps

import (
	"encoding/base64"
	"encoding/json"
	"errors"

	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// Sealed values pass through browsers and applications. Only nodes of this region and cluster can create or decrypt
// them.

// maxSealed is the maximum size of a sealed value in bytes. It matches browsers' size limit for a cookie.
const maxSealed = 4 << 10

var errSealed = errors.New("invalid sealed value")

// sealFunc is the Seal or SealDeterministic method of a seal.Box.
type sealFunc func(dst, plaintext, aad []byte) []byte

func sealJSON(box *seal.Box, v any, aad string) (string, error) {
	return sealJSONWith(box.Seal, v, aad)
}

func sealJSONWith(encrypt sealFunc, v any, aad string) (string, error) {
	plain, err := json.Marshal(v)
	if err != nil {
		return "", &directory.Error{Kind: directory.KindInternal, Err: err}
	}
	return base64.RawURLEncoding.EncodeToString(encrypt(nil, plain, []byte(aad))), nil
}

// openJSON decrypts a value that sealJSON produced with the same box and associated data. Different strings can decrypt
// to the same value, so the string must not be used as an identifier.
func openJSON(box *seal.Box, text, aad string, v any) error {
	if len(text) > maxSealed {
		return errSealed
	}
	raw, err := base64.RawURLEncoding.Strict().DecodeString(text)
	if err != nil {
		return errSealed
	}
	plain, err := box.Open(nil, raw, []byte(aad))
	if err != nil {
		return err
	}
	return json.Unmarshal(plain, v)
}
