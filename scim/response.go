package scim

import (
	"strconv"
	"strings"
	"sync"

	"domicile/scim/schema"
	"domicile/text"
)

// Response is an encoded SCIM response.
type Response struct {
	Status int
	// Body is JSON, or nil if the response has no body. It comes from a pool, so call Release after writing it.
	Body []byte
	// ETag is the version of the resource. It is empty for lists.
	ETag string
	// Location is the absolute URL of the resource.
	Location string
	// NoOp is true if a write changed nothing.
	NoOp bool
	// Quirks lists the deviations from the RFCs that were tolerated in the request.
	Quirks []schema.QuirkUse

	buffer *buffer
}

// Release returns Body to its pool. Body must not be used afterwards. It is safe to call Release more than once.
func (r *Response) Release() {
	if r.buffer == nil {
		return
	}
	r.buffer.bytes = r.Body[:0]
	r.buffer.free()
	r.buffer, r.Body = nil, nil
}

// buffer holds reusable memory for a response body and for the records on one page of a list. Buffers larger than
// maxPooled are not reused.
type buffer struct {
	pool    *sync.Pool
	bytes   []byte
	records []record
}

const maxPooled = 1 << 20

func (e *Engine) newBuffer() *buffer {
	b, ok := e.buffers.Get().(*buffer)
	if !ok {
		b = &buffer{pool: &e.buffers, bytes: make([]byte, 0, 4<<10)}
	}
	b.bytes = b.bytes[:0]
	return b
}

func (b *buffer) free() {
	clear(b.records) // let the garbage collector free old ledger state
	b.records = b.records[:0]
	if cap(b.bytes) <= maxPooled {
		b.pool.Put(b)
	}
}

// setBody makes b the response body. The response takes ownership of b.
func (r *Response) setBody(b *buffer) { r.buffer, r.Body = b, b.bytes }

// etag returns the entity tag for a version (RFC 7644 §3.14). The tag is weak because responses for the same version
// differ depending on the selected attributes.
func etag(version uint64) string { return string(appendETag(make([]byte, 0, 24), version)) }

func appendETag(out []byte, version uint64) []byte {
	out = append(out, 'W', '/', '"')
	out = strconv.AppendUint(out, version, 10)
	return append(out, '"')
}

// checkIfMatch returns a 412 error if If-Match is set and does not match version.
func (c Conditions) checkIfMatch(version uint64) error {
	if c.IfMatch == "" || matchesETag(c.IfMatch, version) {
		return nil
	}
	return &Error{Status: statusPreconditionFailed,
		Detail: "the resource has changed: its current version is " + etag(version) + ", but If-Match specifies " +
			truncateETags(c.IfMatch)}
}

// truncateETags shortens a list of entity tags for an error message. It does not quote the result, because the tags are
// already quoted.
func truncateETags(header string) string {
	const maxLength = 64
	if strings.ContainsFunc(header, isUnprintable) {
		return "another"
	}
	if len(header) > maxLength {
		return header[:maxLength] + "…"
	}
	return header
}

// prefers reports whether the Prefer header contains a preference, such as return=minimal.
func (c Conditions) prefers(preference string) bool {
	for part := range strings.SplitSeq(c.Prefer, ",") {
		part, _, _ = strings.Cut(part, ";")
		if strings.EqualFold(strings.ReplaceAll(part, " ", ""), preference) {
			return true
		}
	}
	return false
}

// matchesETag reports whether a header's list of entity tags matches version.
func matchesETag(header string, version uint64) bool {
	return text.MatchesETag(header, strconv.FormatUint(version, 10))
}
