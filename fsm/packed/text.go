package packed

import (
	"encoding/binary"
	"math"
	"strconv"
	"strings"
)

// textKind says how a string is stored. The values are stored and must not be renumbered.
type textKind uint8

const (
	kindPlain   textKind = 0
	kindHex     textKind = 1 // lowercase hexadecimal digits, two in a byte
	kindUUID    textKind = 2 // a plain prefix such as "token:", and the 16 bytes of a lowercase UUID
	kindAddress textKind = 3 // the 4 bytes of an IPv4 address, or the position of "::" and the groups of an IPv6 address
)

// minSizes holds the smallest size of each kind. A header has only the excess, so it usually fits in one byte.
var minSizes = [...]int{kindPlain: 0, kindHex: 4, kindUUID: 16, kindAddress: 4}

// maxSizes keeps a malformed segment from expanding one large value for each of many references.
var maxSizes = [...]uint64{kindPlain: math.MaxUint64, kindHex: maxHexLength / 2, kindUUID: 16 + maxUUIDPrefix, kindAddress: maxIPv6Length + 2}

const (
	uuidLength    = 36
	maxUUIDPrefix = 15
	maxHexLength  = 64
	maxIPv6Length = 39
	noGap         = 0xff
)

// compress appends the short form of text to buf. If text has none, it returns kindPlain.
func compress(buf []byte, text string) (textKind, []byte) {
	if prefix := len(text) - uuidLength; 0 <= prefix && prefix <= maxUUIDPrefix {
		if short, ok := appendUUID(append(buf, text[:prefix]...), text[prefix:]); ok {
			return kindUUID, short
		}
	}
	if 2*minSizes[kindHex] <= len(text) && len(text) <= maxHexLength && len(text)%2 == 0 {
		if short, ok := appendHex(buf, text); ok {
			return kindHex, short
		}
	}
	// The parsers accept other spellings too, so an address is compressed only if it expands to the same text.
	if short, ok := appendAddress(buf, text); ok && len(short) >= minSizes[kindAddress] {
		if string(expandAddress(make([]byte, 0, 64), string(short))) == text {
			return kindAddress, short
		}
	}
	return kindPlain, nil
}

// expand reverses compress. The short form must have at least the minimum size of its kind.
func expand(kind textKind, short string) string {
	if kind == kindPlain {
		return short
	}
	return string(appendExpanded(make([]byte, 0, 64), kind, short))
}

// appendExpanded is like expand for a kind other than kindPlain.
func appendExpanded(text []byte, kind textKind, short string) []byte {
	switch kind {
	case kindHex:
		text = expandHex(text, short)
	case kindUUID:
		prefix := len(short) - minSizes[kindUUID]
		text, short = append(text, short[:prefix]...), short[prefix:]
		for _, size := range uuidGroups {
			text, short = append(expandHex(text, short[:size]), '-'), short[size:]
		}
		text = text[:len(text)-1]
	case kindAddress:
		text = expandAddress(text, short)
	}
	return text
}

// uuidGroups holds the number of bytes in each group of a UUID.
var uuidGroups = [...]int{4, 2, 2, 2, 6}

func appendUUID(buf []byte, text string) (_ []byte, ok bool) {
	for _, size := range uuidGroups {
		if buf, ok = appendHex(buf, text[:2*size]); !ok {
			return nil, false
		}
		if text = text[2*size:]; text != "" {
			if text, ok = strings.CutPrefix(text, "-"); !ok {
				return nil, false
			}
		}
	}
	return buf, true
}

const digits = "0123456789abcdef"

// digitValues maps each lowercase hexadecimal digit to its value, and every other byte to 0xff.
var digitValues = func() (values [256]byte) {
	for c := range values {
		values[c] = byte(strings.IndexByte(digits, byte(c)))
	}
	return values
}()

func appendHex(buf []byte, text string) ([]byte, bool) {
	for i := 0; i < len(text); i += 2 {
		high, low := digitValues[text[i]], digitValues[text[i+1]]
		if high|low > 0xf {
			return nil, false
		}
		buf = append(buf, high<<4|low)
	}
	return buf, true
}

func expandHex(text []byte, short string) []byte {
	for i := range len(short) {
		text = append(text, digits[short[i]>>4], digits[short[i]&0xf])
	}
	return text
}

// appendAddress does not use package netip, because the bytes must not depend on the toolchain.
func appendAddress(buf []byte, text string) ([]byte, bool) {
	if len(text) > maxIPv6Length || strings.ContainsFunc(text, func(c rune) bool {
		return c != '.' && c != ':' && (c > 0xff || digitValues[c] > 0xf)
	}) {
		return nil, false
	}
	if strings.Count(text, ".") == 3 {
		for part := range strings.SplitSeq(text, ".") {
			n, _ := strconv.ParseUint(part, 10, 8)
			buf = append(buf, byte(n))
		}
		return buf, true
	}
	gap := byte(noGap)
	if before, _, ok := strings.Cut(text, "::"); ok {
		gap = byte(strings.Count(before, ":") + min(len(before), 1))
	}
	buf = append(buf, gap)
	for group := range strings.SplitSeq(text, ":") {
		if group != "" {
			n, _ := strconv.ParseUint(group, 16, 16)
			buf = binary.BigEndian.AppendUint16(buf, uint16(n))
		}
	}
	return buf, true
}

func expandAddress(text []byte, short string) []byte {
	if len(short) == 4 {
		for i := range 4 {
			text = append(strconv.AppendUint(text, uint64(short[i]), 10), '.')
		}
		return text[:len(text)-1]
	}
	gap, groups := int(short[0]), (len(short)-1)/2
	for i := range groups + 1 {
		switch {
		case i == gap:
			text = append(text, "::"...)
		case 0 < i && i < groups:
			text = append(text, ':')
		}
		if i < groups {
			text = strconv.AppendUint(text, uint64(short[2*i+1])<<8|uint64(short[2*i+2]), 16)
		}
	}
	return text
}
