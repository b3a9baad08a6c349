package scim

import (
	"encoding/base64"
	"encoding/binary"
	"time"

	"domicile/fsm/directory"
	"domicile/scim/schema"
)

// pagePosition identifies the last resource of a page.
type pagePosition struct {
	kind      Kind
	number    directory.Number
	sortValue []byte // the resource's sort value, as a JSON document; nil if the list is not sorted
}

// cursor is a position in the results of a query (RFC 9865 §2). It is sealed and handed to the client, so the service
// stores nothing. The SCIM token and the query serve as additional authenticated data (AAD), so a cursor cannot be used
// with a different token or query.
type cursor struct {
	issued directory.Time
	count  int
	pos    pagePosition
}

const (
	cursorFormat = 1
	// cursorTTL is how long a cursor remains valid.
	cursorTTL = time.Hour
)

// encodeCursor seals a cursor. The result contains only unreserved characters (RFC 3986).
func (e *Engine) encodeCursor(c cursor, aad []byte) string {
	plain := make([]byte, 0, 32+len(c.pos.sortValue))
	plain = append(plain, cursorFormat, byte(c.pos.kind))
	plain = binary.AppendUvarint(plain, uint64(c.issued))
	plain = binary.AppendUvarint(plain, uint64(c.count))
	plain = binary.AppendUvarint(plain, uint64(c.pos.number))
	plain = append(plain, c.pos.sortValue...)
	return e.Cursors.SealText(plain, aad)
}

// decodeCursor decrypts a cursor that encodeCursor returned for the same token and query. It returns the errors defined
// in RFC 9865 §2.1. A cursor from another client causes the same error as a malformed cursor.
func (e *Engine) decodeCursor(text string, aad []byte, count int) (cursor, error) {
	invalid := badRequest(schema.InvalidCursor, "the cursor is not valid for this query; start again from the first page")
	sealed, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || base64.RawURLEncoding.EncodeToString(sealed) != text {
		// The decoder ignores line breaks and trailing bits, so the check above re-encodes the cursor to detect them.
		return cursor{}, invalid
	}
	plain, err := e.Cursors.Open(nil, sealed, aad)
	if err != nil || len(plain) < 2 || plain[0] != cursorFormat || Kind(plain[1]) >= kinds {
		return cursor{}, invalid
	}
	c := cursor{pos: pagePosition{kind: Kind(plain[1])}}
	rest := plain[2:]
	var fields [3]uint64
	for i := range fields {
		value, n := binary.Uvarint(rest)
		if n <= 0 {
			return cursor{}, invalid
		}
		fields[i], rest = value, rest[n:]
	}
	c.issued, c.count, c.pos.number = directory.Time(fields[0]), int(fields[1]), directory.Number(fields[2])
	if len(rest) > 0 {
		c.pos.sortValue = rest
	}
	if e.now() > c.issued+directory.Time(cursorTTL.Microseconds()) {
		return cursor{}, badRequest(schema.ExpiredCursor,
			"the cursor has expired (cursors are valid for %s); start again from the first page", cursorTTL)
	}
	if count != c.count {
		return cursor{}, badRequest(schema.InvalidCount, "count cannot change between pages: expected %d, got %d",
			c.count, count)
	}
	return c, nil
}

// cursorAAD returns the data that a cursor is bound to: the organization, token, endpoint, filter and sort order.
func (q *compiledQuery) cursorAAD(a Actor) []byte {
	out := make([]byte, 0, 256)
	for _, part := range []string{string(a.Organization), string(a.Token), q.scope, q.filterText, q.sortText} {
		out = binary.AppendUvarint(out, uint64(len(part)))
		out = append(out, part...)
	}
	return out
}
