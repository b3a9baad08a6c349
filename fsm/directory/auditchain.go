package directory

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// AuditChain is a part of an audit log whose rows are pruned oldest first. Each has a hash chain of its own, so pruning leaves no gap in it.
type AuditChain uint8

// The chains.
const (
	ChainOther AuditChain = iota
	ChainBulk             // rows of which there may be as many as people, or in the region's log as organizations
	ChainFinal            // in the region's log: the last row of each organization
	NumAuditChains
)

// Chain returns the one that a row is in.
func (r *AuditRow) Chain() AuditChain {
	switch {
	case r.Event == AuditOrganizationDeleted || r.Event == AuditOrganizationMoved:
		return ChainFinal
	case r.Organization != "" || len(r.Changes) > 0 && strings.HasPrefix(r.Event, "user."):
		return ChainBulk
	}
	return ChainOther
}

// AuditLink ties a row to the one before it.
type AuditLink struct {
	Number   uint64 // in its chain, from 1; 0: the row is older than chains
	Previous Hash
	Values   []AuditValue // for subject, detail, and the old and new value of each change
}

// AuditValue stands for a text that may have to be erased. While the text is there, Bytes are its salt. Afterwards they are its digest, from which
// nobody can guess the text without the salt.
type AuditValue struct {
	Erased bool
	Bytes  [20]byte
}

// digest returns what the hash of a row has of a text.
func (v AuditValue) digest(text string) [20]byte {
	if v.Erased {
		return v.Bytes
	}
	sum := sha256.Sum256(append(v.Bytes[:], toValidUTF8(text)...))
	return [20]byte(sum[:])
}

// toValidUTF8 returns a text as it is after an export: bytes that are no UTF-8 are replaced.
func toValidUTF8(text string) string { return string([]rune(text)) }

// LinkTo links a new row to the last one of its chain; nil: there is none. Its salts follow from a secret that is forgotten.
func (r *AuditRow) LinkTo(last *AuditRow, secret []byte) {
	r.AuditLink = AuditLink{Number: 1, Values: make([]AuditValue, len(r.erasableFields()))}
	if last != nil {
		r.Number, r.Previous = last.Number+1, last.Hash()
	}
	for i := range r.Values {
		sum := sha256.Sum256(fmt.Appendf(nil, "audit salt %d %x", i, secret))
		r.Values[i].Bytes = [20]byte(sum[:])
	}
}

// IsLinked reports whether a row has all that its hash is made of.
func (r *AuditRow) IsLinked() bool { return r.Number != 0 && len(r.Values) == len(r.erasableFields()) }

// Hash covers a Linked row and all before it in its chain; docs/audit.md has the format.
func (r *AuditRow) Hash() Hash {
	parts := []string{
		fmt.Sprintf("%x", r.Previous[:]), strconv.FormatUint(r.Number, 10), FormatPair(r.Seq, r.Ordinal), strconv.FormatInt(int64(r.At), 10),
		r.Actor, r.Event, string(r.Organization),
	}
	for _, change := range r.Changes {
		parts = append(parts, change.Field)
	}
	for i, text := range r.erasableFields() {
		parts = append(parts, fmt.Sprintf("%x", r.Values[i].digest(*text)))
	}
	h := sha256.New()
	for _, part := range parts {
		fmt.Fprintf(h, "%d:%s", len(toValidUTF8(part)), toValidUTF8(part))
	}
	return Hash(h.Sum(nil))
}

// preserveHash gives a row, in which texts were erased, the hash that it had before.
func (r *AuditRow) preserveHash(before *AuditRow) {
	if !before.IsLinked() {
		return
	}
	r.Values = append([]AuditValue(nil), r.Values...)
	fields := r.erasableFields()
	for i, old := range before.erasableFields() {
		if *old != *fields[i] {
			r.Values[i] = AuditValue{Erased: true, Bytes: r.Values[i].digest(*old)}
		}
	}
}

// EqualExceptErased reports whether a row says what it said before, but for what was erased. Its hash cannot tell: it does not cover what an erasure leaves.
func (r *AuditRow) EqualExceptErased(before *AuditRow) bool {
	return r.At == before.At && r.Actor == before.Actor && r.Event == before.Event && r.Organization == before.Organization &&
		slices.EqualFunc(r.Changes, before.Changes, func(a, b AuditChange) bool { return a.Field == b.Field }) &&
		slices.EqualFunc(r.erasableFields(), before.erasableFields(), func(current, old *string) bool {
			return *current == "" && current != &r.Subject && current != &r.Detail && strings.HasPrefix(r.Event, "user.") ||
				slices.EqualFunc(strings.FieldsFunc(*current, isWordSeparator), strings.FieldsFunc(*old, isWordSeparator), func(a, b string) bool { return a == b || a == Erased })
		})
}
