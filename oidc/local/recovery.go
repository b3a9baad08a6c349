package local

import (
	"encoding/binary"
	"fmt"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// A recovery code is 100 random bits as 20 letters and digits of base32 (RFC 4648 §6), in four groups. Such a code cannot be guessed,
// so a plain hash of it is enough, as for all our tokens.
const (
	recoveryBytes = 13 // a little more than 100 bits
	recoveryChars = 20
	recoveryGroup = 5
)

// newRecoveryCodes makes a set of recovery codes and their hashes.
func newRecoveryCodes() ([]seal.Secret, []directory.Hash) {
	codes := make([]seal.Secret, directory.MaxRecoveryCodes)
	hashes := make([]directory.Hash, len(codes))
	for i := range codes {
		code := strings.ToUpper(seal.RandomBase32(recoveryBytes))[:recoveryChars]
		hashes[i] = recoveryHash(code)
		var groups []string
		for start := 0; start < recoveryChars; start += recoveryGroup {
			groups = append(groups, code[start:start+recoveryGroup])
		}
		codes[i] = seal.NewSecret(strings.Join(groups, "-"))
	}
	return codes, hashes
}

func recoveryHash(code string) directory.Hash { return seal.HashToken("recovery code " + code) }

// lookalikeReplacer are digits that base32 does not have, and the letters that were meant.
var lookalikeReplacer = strings.NewReplacer("0", "O", "1", "I", "8", "B")

// normalizeRecoveryCode reads a recovery code as a person types it; empty if it cannot be one.
func normalizeRecoveryCode(input string) string {
	code := lookalikeReplacer.Replace(strings.ToUpper(stripSeparators(input)))
	if len(code) != recoveryChars || strings.Trim(code, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") != "" {
		return ""
	}
	return code
}

// emailCodeDigits is the length of a code that is mailed.
const emailCodeDigits = 8

// newEmailCode makes a code of eight digits. The modulo bias (2^64 is not a multiple of 10^8) is at most 2^-37.
func newEmailCode() string {
	random := seal.NewRequestID()
	return fmt.Sprintf("%0*d", emailCodeDigits, binary.BigEndian.Uint64(random[:8])%100_000_000)
}

// normalizeEmailCode reads a code as a person types it; empty if it cannot be one.
func normalizeEmailCode(input string) string {
	code := stripSeparators(input)
	if len(code) != emailCodeDigits || strings.Trim(code, "0123456789") != "" {
		return ""
	}
	return code
}

// stripSeparators removes the separators that people type between groups.
func stripSeparators(input string) string {
	return strings.Map(func(r rune) rune {
		if r == ' ' || r == '-' || r == '\u00a0' || r == '\t' || r == '\n' || r == '\r' {
			return -1
		}
		return r
	}, input)
}
