package apps

import (
	"crypto"
	"crypto/sha256"
	"encoding/asn1"
	"encoding/base64"
	"encoding/json"
	"errors"
	"math/big"

	"domicile/fsm/directory"
)

// jwtHeader is the protected header of a JWT. Keep the order of its fields: during an upgrade, a node may have to reproduce a
// token of the previous release.
type jwtHeader struct {
	Algorithm string `json:"alg"`
	KeyID     string `json:"kid"`
	Type      string `json:"typ"`
}

// signJWT returns a JWT in compact serialization (RFC 7515 §7.1), signed with ES256 or RS256. It does not use go-jose, whose
// general signer adds a tenth to the cost of a token request.
func signJWT(key crypto.Signer, algorithm, kid, typ string, claims any) (string, error) {
	header, headerErr := json.Marshal(jwtHeader{algorithm, kid, typ})
	payload, payloadErr := json.Marshal(claims)
	if err := errors.Join(headerErr, payloadErr); err != nil {
		return "", err
	}
	encoding := base64.RawURLEncoding
	token := encoding.AppendEncode(make([]byte, 0, 2*(len(header)+len(payload))), header)
	token = encoding.AppendEncode(append(token, '.'), payload)
	digest := sha256.Sum256(token)
	// Without a source of randomness, the signature is deterministic (RFC 6979), so any node can reproduce a token response.
	signature, err := key.Sign(nil, digest[:], crypto.SHA256)
	if err == nil && algorithm == directory.AlgorithmEC {
		signature, err = toES256Signature(signature)
	}
	if err != nil {
		return "", err
	}
	return string(encoding.AppendEncode(append(token, '.'), signature)), nil
}

// toES256Signature converts a P-256 signature from ASN.1 to two integers of fixed size (RFC 7518 §3.4).
func toES256Signature(der []byte) ([]byte, error) {
	const size = 32
	var parsed struct{ R, S *big.Int }
	if _, err := asn1.Unmarshal(der, &parsed); err != nil {
		return nil, err
	}
	signature := make([]byte, 2*size)
	parsed.R.FillBytes(signature[:size])
	parsed.S.FillBytes(signature[size:])
	return signature, nil
}
