package local

import (
	"encoding/binary"
	"fmt"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// A recovery code is 100 random bits, written as 20 base32 characters (RFC 4648 §6) in four groups. Such a code cannot
// be guessed, so it is stored as an unsalted hash, like all other tokens.
const (
	recoveryBytes = 13 // a little more than 100 bits
	recoveryChars = 20
	recoveryGroup = 5
)

// newRecoveryCodes generates a set of recovery codes and returns them with their hashes.
func newRecoveryCodes() ([]seal.Secret, []directory.Hash) {
	codes := make([]seal.Secret, directory.MaxRecoveryCodes)
	hashes := make([]directory.Hash, len(codes))
	for i := range codes {
		code := strings.ToUpper(seal.RandomBase32(recoveryBytes))[:recoveryChars]
		hashes[i] = hashRecoveryCode(code)
		var groups []string
		for start := 0; start < recoveryChars; start += recoveryGroup {
			groups = append(groups, code[start:start+recoveryGroup])
		}
		codes[i] = seal.NewSecret(strings.Join(groups, "-"))
	}
	return codes, hashes
}

func hashRecoveryCode(code string) directory.Hash { return seal.HashToken("recovery code " + code) }

// lookalikeReplacer replaces digits that are not in the base32 alphabet with the letters that they resemble.
var lookalikeReplacer = strings.NewReplacer("0", "O", "1", "I", "8", "B")

// normalizeRecoveryCode returns the canonical form of a recovery code that a user entered, or "" if the input is
// malformed.
func normalizeRecoveryCode(input string) string {
	code := lookalikeReplacer.Replace(strings.ToUpper(stripSeparators(input)))
	if len(code) != recoveryChars || strings.Trim(code, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") != "" {
		return ""
	}
	return code
}

// emailCodeDigits is the length of an emailed code.
const emailCodeDigits = 8

// newEmailCode generates a random eight-digit code. The modulo bias (2^64 is not a multiple of 10^8) is at most 2^-37.
func newEmailCode() string {
	random := seal.NewRequestID()
	return fmt.Sprintf("%0*d", emailCodeDigits, binary.BigEndian.Uint64(random[:8])%100_000_000)
}

// normalizeEmailCode returns the canonical form of an emailed code that a user entered, or "" if the input is
// malformed.
func normalizeEmailCode(input string) string {
	code := stripSeparators(input)
	if len(code) != emailCodeDigits || strings.Trim(code, "0123456789") != "" {
		return ""
	}
	return code
}

// stripSeparators removes the white space and hyphens that users type between groups of characters.
func stripSeparators(input string) string {
	return strings.Map(func(r rune) rune {
		if r == ' ' || r == '-' || r == '\u00a0' || r == '\t' || r == '\n' || r == '\r' {
			return -1
		}
		return r
	}, input)
}
