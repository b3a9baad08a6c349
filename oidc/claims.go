package oidc

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"unicode/utf8"

	"domicile/fsm/directory"
)

var errClaims = errors.New("claims must be a single well-formed JSON object")

// claimSet holds the members of a JSON object, keyed by their exact names. Decoding into a struct would be unsafe:
// encoding/json matches "SUB" and "ſub" to "sub", and lets the last duplicate win.
type claimSet map[string]json.RawMessage

// caseSensitiveClaimNames returns the claim and header names that must be spelled exactly. parseClaims rejects variants that
// differ only by case.
func caseSensitiveClaimNames() []string {
	return []string{
		"iss", "sub", "aud", "exp", "nbf", "iat", "jti", "azp", "nonce", "acr", "amr", "auth_time", "at_hash", "c_hash",
		"events", "sid", "email", "email_verified", "xms_edov", "preferred_username", "upn", "oid", "tid", "hd",
		"session_expiry",
		"alg", "kid", "typ", "crit",
	}
}

// parseClaims parses a single JSON object. It rejects duplicate members, invalid UTF-8 and trailing data. It also
// rejects case variants of the names in caseSensitiveClaimNames, which it detects with Unicode case folding.
func parseClaims(text []byte) (claimSet, error) {
	if !utf8.Valid(text) {
		return nil, errClaims
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	if token, err := decoder.Token(); err != nil || token != json.Delim('{') {
		return nil, errClaims
	}
	claims := claimSet{}
	names := caseSensitiveClaimNames()
	for decoder.More() {
		token, err := decoder.Token()
		if err != nil {
			return nil, errClaims
		}
		name, _ := token.(string)
		var value json.RawMessage
		if err := decoder.Decode(&value); err != nil {
			return nil, errClaims
		}
		if _, duplicate := claims[name]; duplicate || isCaseVariant(name, names) {
			return nil, errClaims
		}
		claims[name] = value
	}
	if _, err := decoder.Token(); err != nil {
		return nil, errClaims
	}
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		return nil, errClaims
	}
	return claims, nil
}

func isCaseVariant(name string, names []string) bool {
	for _, registered := range names {
		if name != registered && strings.EqualFold(name, registered) {
			return true
		}
	}
	return false
}

func (c claimSet) has(name string) bool {
	_, ok := c[name]
	return ok
}

// findByPath returns the claim with exactly the given name or, failing that, the value at a path such as realm_access.roles. The
// names in a path may contain dots. The value is nil if it is absent or null. The result is unreadable if the path leads through
// something that is not an object.
func (c claimSet) findByPath(path string) (value json.RawMessage, readable bool) {
	isNull := func(raw json.RawMessage) bool { return raw == nil || string(raw) == "null" }
	if raw := c[path]; !isNull(raw) {
		return raw, true
	}
	readable = true
	for i := len(path) - 1; i > 0; i-- {
		if path[i] != '.' || isNull(c[path[:i]]) || isEmptyContainer(c[path[:i]]) {
			continue
		}
		var inner claimSet
		if json.Unmarshal(c[path[:i]], &inner) != nil {
			readable = false
			continue
		}
		value, ok := inner.findByPath(path[i+1:])
		if value != nil {
			return value, true
		}
		readable = readable && ok
	}
	return nil, readable
}

// isEmptyContainer reports whether a value is an empty list or object. PHP and Lua write one in place of the other.
func isEmptyContainer(raw json.RawMessage) bool { return len(bytes.Trim(raw, "[]{} \t\r\n")) == 0 }

// stringClaim returns the value of a string claim. It returns false if the claim is missing or has another type.
func (c claimSet) stringClaim(name string) (string, bool) {
	raw, ok := c[name]
	if !ok || len(raw) == 0 || raw[0] != '"' {
		return "", false
	}
	var s string
	err := json.Unmarshal(raw, &s)
	return s, err == nil
}

// numericDate returns the value of a NumericDate claim (RFC 7519 §2) in whole seconds.
func (c claimSet) numericDate(name string) (int64, bool) {
	raw, ok := c[name]
	if !ok || len(raw) == 0 || (raw[0] != '-' && (raw[0] < '0' || raw[0] > '9')) {
		return 0, false
	}
	var f float64
	if json.Unmarshal(raw, &f) != nil || f < 0 || f > 1<<40 {
		return 0, false
	}
	return int64(f), true
}

// audience returns the aud claim, which may be a string or an array of strings.
func (c claimSet) audience() []string {
	if one, ok := c.stringClaim("aud"); ok {
		return []string{one}
	}
	var list []string
	if json.Unmarshal(c["aud"], &list) != nil {
		return nil
	}
	return list
}

// stringListClaim returns the value of a claim that is an array of strings, truncated to directory.MaxSessionMethods
// elements. It returns nil for any other type.
func (c claimSet) stringListClaim(name string) []string {
	var list []string
	if json.Unmarshal(c[name], &list) != nil {
		return nil
	}
	return list[:min(len(list), directory.MaxSessionMethods)]
}

// boolClaim returns the value of a boolean claim. Some identity providers send booleans as strings or numbers.
func (c claimSet) boolClaim(name string) (value, present bool) {
	switch string(c[name]) {
	case "true", `"true"`, "1", `"1"`:
		return true, true
	case "", "null", `""`: // missing or empty
		return false, false
	default:
		return false, true
	}
}
