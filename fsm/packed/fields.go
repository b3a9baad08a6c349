package packed

import (
	"encoding/binary"
	"slices"
	"strings"
)

// Fields reads or writes the fields of one row, so that a single function defines a format for both directions. Empty fields at
// the end of a row or a group are left out. A later level can therefore append fields without changing existing rows.
type Fields struct {
	segment   string // the bytes that references point into; when writing, only the earlier rows
	isWriting bool

	out  []byte
	used int // length of out without the empty fields at its end

	in          string
	size        int // total size of the strings that were read
	isMalformed bool
}

// A value begins with a varint. If that is odd, the rest of it is the offset at which the segment has the value already.
// Otherwise, it has the value's kind and size, and the bytes follow.
const (
	referenceBit = 1
	kindShift    = 1
	sizeShift    = 3
)

// Uint reads or writes a non-negative integer.
func Uint[T ~int | ~uint8 | ~uint32 | ~uint64](f *Fields, v *T) {
	if f.isWriting {
		f.writeUint(uint64(*v))
	} else {
		*v = T(f.readUint())
	}
}

// Bool reads or writes a boolean.
func (f *Fields) Bool(v *bool) {
	switch {
	case !f.isWriting:
		*v = f.readUint() != 0
	case *v:
		f.writeUint(1)
	default:
		f.writeUint(0)
	}
}

// Fixed reads or writes exactly len(v) bytes. If they are all zero, they take one byte.
func (f *Fields) Fixed(v []byte) {
	isSet := slices.ContainsFunc(v, func(b byte) bool { return b != 0 })
	switch f.Bool(&isSet); {
	case !isSet:
	case f.isWriting:
		f.out = append(f.out, v...)
		f.used = len(f.out)
	case len(f.in) < len(v):
		f.fail()
	default:
		f.in = f.in[copy(v, f.in):]
	}
}

// Text reads or writes a string. If an earlier row of the segment has the same string, only a reference is stored.
func Text[T ~string](f *Fields, v *T) {
	start := len(f.out)
	UniqueText(f, v)
	f.referToEarlier(start)
}

// UniqueText is like Text, but does not search the earlier rows.
func UniqueText[T ~string](f *Fields, v *T) {
	if f.isWriting {
		f.writeText(string(*v))
		return
	}
	*v = T(expand(f.readValue()))
	f.size += len(*v)
}

// Name reads or writes a string that may be an email address. Rows share the domain.
func (f *Fields) Name(v *string) {
	at := strings.LastIndexByte(*v, '@')
	if at < 0 {
		at = len(*v)
	}
	local, domain := (*v)[:at], (*v)[at:]
	UniqueText(f, &local)
	if Text(f, &domain); !f.isWriting {
		*v = local + domain
	}
}

// Group reads or writes fields that many rows have in common. A row that repeats all of them stores one reference.
func (f *Fields) Group(fields func()) {
	if !f.isWriting {
		_, group := f.readValue()
		rest := f.in
		f.in = group
		fields()
		f.in = rest
		return
	}
	start := len(f.out)
	fields()
	size := max(f.used-start, 0)
	var header [binary.MaxVarintLen64]byte
	f.out = slices.Insert(f.out[:start+size], start, appendHeader(header[:0], kindPlain, size)...)
	if size > 0 {
		f.used = len(f.out)
	}
	f.referToEarlier(start)
}

// List reads or writes a list. An empty list is decoded as nil.
func List[T any](f *Fields, v *[]T, item func(*Fields, *T)) {
	n := uint64(len(*v))
	if Uint(f, &n); n == 0 {
		return
	}
	if !f.isWriting {
		if n > uint64(len(f.in)) {
			f.fail()
			return
		}
		*v = make([]T, n)
	}
	for i := range *v {
		item(f, &(*v)[i])
	}
	f.used = len(f.out) // Empty items stay, so that the remaining input limits a list's length.
}

// SkipValue passes over a Text or a Group in Query.Match.
func (f *Fields) SkipValue() { f.readValue() }

// IsText reads a Text in Query.Match, and reports whether it equals text.
func (f *Fields) IsText(text string) bool {
	kind, short := f.readValue()
	if kind == kindPlain {
		return short == text
	}
	return string(appendExpanded(make([]byte, 0, 64), kind, short)) == text
}

func (f *Fields) writeUint(n uint64) {
	if f.out = binary.AppendUvarint(f.out, n); n != 0 {
		f.used = len(f.out)
	}
}

func appendHeader(buf []byte, kind textKind, size int) []byte {
	return binary.AppendUvarint(buf, uint64(size-minSizes[kind])<<sizeShift|uint64(kind)<<kindShift)
}

func (f *Fields) writeText(text string) {
	if text == "" {
		f.writeUint(0)
		return
	}
	if kind, short := compress(make([]byte, 0, 64), text); kind != kindPlain {
		f.out = append(appendHeader(f.out, kind, len(short)), short...)
	} else {
		f.out = append(appendHeader(f.out, kind, len(text)), text...)
	}
	f.used = len(f.out)
}

// referToEarlier replaces the value that was just written, which begins at start, if the segment has the same bytes. They need not
// have been written as a value. The segment is thus its own dictionary, and an append needs no other state.
func (f *Fields) referToEarlier(start int) {
	const maxReferenceSize = 2
	value := f.out[start:]
	if len(value) <= maxReferenceSize {
		return
	}
	// Search for the last byte, because the first is a header that many values share.
	for end := len(value); end <= len(f.segment); end++ {
		i := strings.IndexByte(f.segment[end-1:], value[len(value)-1])
		if i < 0 {
			return
		}
		if end += i; f.segment[end-len(value):end] == string(value) {
			f.out = f.out[:start]
			f.writeUint(uint64(end-len(value))<<1 | referenceBit)
			return
		}
	}
}

func (f *Fields) fail() { f.in, f.isMalformed = "", true }

func (f *Fields) readUint() uint64 {
	if f.in == "" {
		return 0
	}
	n, size := uvarint(f.in)
	if f.in = f.in[size:]; size == 0 {
		f.fail()
	}
	return n
}

func (f *Fields) readValue() (textKind, string) {
	header, from := f.readUint(), &f.in
	if header&referenceBit != 0 {
		earlier, size := f.segment[min(header>>1, uint64(len(f.segment))):], 0
		if header, size = uvarint(earlier); size == 0 || header&referenceBit != 0 {
			f.fail()
			return kindPlain, ""
		}
		earlier = earlier[size:]
		from = &earlier
	}
	kind := textKind(header >> kindShift & 3)
	size := header>>sizeShift + uint64(minSizes[kind])
	if size > min(uint64(len(*from)), maxSizes[kind]) {
		f.fail()
		return kindPlain, ""
	}
	value := (*from)[:size]
	*from = (*from)[size:]
	return kind, value
}

// uvarint is like binary.Uvarint, but reads from a string. The size is 0 if the input is malformed.
func uvarint(in string) (n uint64, size int) {
	for i := range min(len(in), binary.MaxVarintLen64) {
		if n |= uint64(in[i]&0x7f) << (7 * i); in[i] < 0x80 {
			return n, i + 1
		}
	}
	return 0, 0
}
