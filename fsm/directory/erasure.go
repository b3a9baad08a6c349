package directory

import (
	"slices"
	"strings"
)

// ErasedUser records that a person was erased, so that neither a backup nor an import can recreate the person. Each
// record holds either the user ID or a hashed identifier. Imports use the hashes to recognize the person.
type ErasedUser struct {
	User         ResourceID
	At           Time
	Organization OrganizationID // empty before v0.19
	Hash         string
}

// ErasedRetention is how long the record of an erasure is kept. It is longer than the recommended retention of backups.
const ErasedRetention = 400 * day

// FormerName is a user's previous user name, email address or external ID. Erasure uses former names to find all log
// rows that mention the user, and sign-ins use them to tell that a name has changed hands.
type FormerName struct {
	User     ResourceID
	Name     string
	External bool   // whether Name is an external ID
	Seq      uint64 // seq of the command that replaced the name
}

// MaxFormerNames is the maximum number of former names per user. The oldest are dropped first.
const MaxFormerNames = 100

// LowerASCII converts ASCII letters to lower case. Unlike Fold, it does not depend on the toolchain's Unicode tables,
// so the ledger may call it.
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

// SearchKey normalizes a value so that it can be compared with values in logs. The comparison ignores JSON escaping and
// ASCII case.
func SearchKey(text string) string {
	if strings.Contains(text, `\`) {
		text = unescaper.Replace(text)
	}
	return LowerASCII(text)
}

// SearchKeys returns the sorted search keys of all values in the row that may identify a person.
func (r *SyncRow) SearchKeys() []string {
	var keys []string
	if r.Resource != "Group" {
		keys = append(keys, SearchKey(string(r.ID)))
		if !r.Changed { // rows for successful writes are found by user ID, so the name is not indexed
			keys = append(keys, SearchKey(r.Name))
		}
	}
	for _, text := range []string{r.Detail, r.Document, r.Operations} {
		keys = appendSearchKeys(keys, text)
	}
	for _, text := range r.Ignored {
		keys = appendSearchKeys(keys, text)
	}
	slices.Sort(keys)
	return slices.DeleteFunc(slices.Compact(keys), func(key string) bool { return key == "" || key == Erased })
}

// appendSearchKeys appends a search key for each quoted string and email address in text. The text may be JSON, a
// filter or a message, and may be truncated. It is therefore split at quotes instead of being parsed.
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

// DropRequestData removes the copies of the request and the resource from the row.
func (r *SyncRow) DropRequestData() {
	r.Document = ""
	r.Operations = ""
	r.Ignored = nil
}

// RedactMention removes a reference to an erased person from a row about a different resource. The value to remove is
// identified by its search key. The Detail field is kept unless it quotes that value, because owners still need to know
// why a request failed.
func (r *SyncRow) RedactMention(key string) {
	r.DropRequestData()
	switch {
	case !slices.Contains(appendSearchKeys(nil, r.Detail), key):
	case r.IsFailedDeactivation():
		r.Detail = NotDeactivated + Erased
	default:
		r.Detail = Erased
	}
}

// Anonymize removes an erased person's data from a row about that person. Only the ID is kept.
func (r *SyncRow) Anonymize() {
	r.DropRequestData()
	if r.Detail != "" {
		r.Detail = Erased
	}
	if r.Name != "" {
		r.Name = Erased
	}
}

// WithoutValues returns a copy of the error with all quoted values and email addresses removed.
func (e *Error) WithoutValues() *Error {
	next := *e
	next.Format = ""
	next.Args = nil
	if first, last := strings.IndexByte(e.Detail, '"'), strings.LastIndexByte(e.Detail, '"'); first < last {
		next.Detail = e.Detail[:first] + `"…"` + e.Detail[last+1:]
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
