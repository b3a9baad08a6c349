package directory

import (
	"slices"
	"strings"
)

// ErasedUser remembers that somebody was erased, so that neither a backup nor an import brings them back. It has either the user's id, or the
// hash of one value by which an import would identify them.
type ErasedUser struct {
	User         ResourceID
	At           Time
	Organization OrganizationID // empty before level 10
	Hash         string
}

// ErasedRetention is how long an erasure is remembered. It is longer than backups should be kept.
const ErasedRetention = 400 * day

// FormerName is a user name, address or external id that a user no longer has. Erasing the user finds log rows by it.
type FormerName struct {
	User     ResourceID
	Name     string
	External bool   // Name is an external id
	Seq      uint64 // of the command that replaced it
}

// MaxFormerNames limits the former names of one user. The oldest are dropped first.
const MaxFormerNames = 100

// LowerASCII lowers the case of ASCII letters. Unlike Fold, it does not depend on the toolchain's Unicode tables, so the ledger may call it.
func LowerASCII(text string) string {
	var lowered []byte
	for i := range len(text) {
		if c := text[i]; 'A' <= c && c <= 'Z' {
			if lowered == nil {
				lowered = []byte(text)
			}
			lowered[i] = c + ('a' - 'A')
		}
	}
	if lowered == nil {
		return text
	}
	return string(lowered)
}

var unescaper = strings.NewReplacer(`\u0026`, "&", `\u003c`, "<", `\u003e`, ">", `\`, "")

// SearchKey returns the form in which values in logs are compared. It ignores the case of ASCII letters, and JSON's escaping.
func SearchKey(text string) string {
	if strings.Contains(text, `\`) {
		text = unescaper.Replace(text)
	}
	return LowerASCII(text)
}

// SearchKeys returns the search keys of the values by which the row may identify a person, sorted.
func (r *SyncRow) SearchKeys() []string {
	var keys []string
	if r.Resource != "Group" {
		keys = append(keys, SearchKey(string(r.ID)))
		if !r.Changed { // The name in a successful write belongs to the user with that id.
			keys = append(keys, SearchKey(r.Name))
		}
	}
	for _, text := range []string{r.Detail, r.Document, r.Operations} {
		keys = appendSearchKeys(keys, text)
	}
	for _, text := range r.LeftOut {
		keys = appendSearchKeys(keys, text)
	}
	slices.Sort(keys)
	return slices.DeleteFunc(slices.Compact(keys), func(key string) bool { return key == "" || key == Erased })
}

// appendSearchKeys appends the search keys of the quoted strings and the e-mail addresses in a text. The text may be JSON, a filter, a message, or a
// truncated part of one, so it is split at quotes and not parsed.
func appendSearchKeys(keys []string, text string) []string {
	for text != "" {
		var part string
		part, text, _ = strings.Cut(text, `"`)
		if strings.Contains(part, "@") {
			for word := range strings.FieldsFuncSeq(SearchKey(part), isEmailDelimiter) {
				if strings.Contains(word, "@") {
					keys = append(keys, strings.Trim(word, ".'"))
				}
			}
		}
		isSyntax, isMemberName := strings.IndexAny(part, ":,{}[]") == 0, strings.HasPrefix(text, ":")
		if !isSyntax && !isMemberName {
			keys = append(keys, SearchKey(part))
		}
	}
	return keys
}

func isEmailDelimiter(c rune) bool { return c <= ' ' || strings.ContainsRune(",;:<>()[]=/?", c) }

// DropRequest removes the row's copy of the request and of the resource.
func (r *SyncRow) DropRequest() {
	r.Document, r.Operations, r.LeftOut = "", "", nil
}

// DropMention removes an erased person's value from a row about something else. Owners still need to know why a request failed, so the
// detail stays unless it quotes the value.
func (r *SyncRow) DropMention(key string) {
	r.DropRequest()
	switch {
	case !slices.Contains(appendSearchKeys(nil, r.Detail), key):
	case r.FailedDeactivation():
		r.Detail = NotDeactivated + Erased
	default:
		r.Detail = Erased
	}
}

// Anonymize removes all values but the id from a row about an erased person.
func (r *SyncRow) Anonymize() {
	r.DropRequest()
	if r.Detail != "" {
		r.Detail = Erased
	}
	if r.Name != "" {
		r.Name = Erased
	}
}

// WithoutValues returns a copy of the error whose Detail is the stored text without quoted values and e-mail addresses.
func (e *Error) WithoutValues() *Error {
	next, stored := *e, e.StoredDetail()
	next.Detail, next.Format, next.Args = stored, "", nil
	if first, last := strings.IndexByte(stored, '"'), strings.LastIndexByte(stored, '"'); first < last {
		next.Detail = stored[:first] + `"…"` + stored[last+1:]
	}
	words := strings.Split(next.Detail, " ")
	for i, word := range words {
		if strings.Contains(word, "@") {
			words[i] = "…"
		}
	}
	next.Detail = strings.Join(words, " ")
	return &next
}
