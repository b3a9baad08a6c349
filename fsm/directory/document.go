package directory

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"
	"unsafe"
)

// Document is the JSON of a person as memory keeps it: fragments that most of them have, such as the names of members, take a byte or two. It
// is in no log, snapshot or answer, so other fragments may take their place in any release.
type Document struct{ packed string } // the length of the text, and what pack made of it; the length 0 stands before a text as it is

// Codes are bytes that no text has which is packed: control characters, and bytes that UTF-8 does not know. The first fragments have one byte,
// the others two.
const (
	lastControl = 0x1f
	firstHigh   = 0xf5
	twoBytes    = 0xff
)

// fragments begin with a quote, because that is where pack looks for them, and none ends within a name. Of each text comes first what begins it,
// and then what ends another text before it.
var fragments = func() (list []string) {
	addStrings := func(names string) {
		for _, name := range strings.Fields(names) {
			list = append(list, `"`+name+`":"`, `","`+name+`":"`)
		}
	}
	const schemas = "urn:ietf:params:scim:schemas:"
	list = []string{
		`"schemas":["` + schemas + `core:2.0:User"`, `"` + schemas + `extension:enterprise:2.0:User"`, `"name":{"formatted":"`, `"name":{"familyName":"`,
		`"emails":[{"value":"`, `"phoneNumbers":[{"value":"`, `"type":"work","primary":true}`, `"active":true`, `","type":"work"`,
	}
	addStrings("userName displayName familyName givenName title nickName userType locale timezone preferredLanguage externalId department division " +
		"organization costCenter employeeNumber")
	list = append(list, `"addresses":[{`, `"manager":{"value":"`, `"primary":true`, `"active":false`, `","type":"home"`, `","type":"mobile"`, `","type":"other"`)
	addStrings("streetAddress locality region postalCode country formatted middleName honorificPrefix honorificSuffix profileUrl type value")
	return list
}()

// codeOf returns the code of a fragment, and its first byte alone where one is enough.
func codeOf(fragment int) (first, second byte) {
	switch low := fragment + 1; {
	case low <= lastControl:
		return byte(low), 0
	case low-lastControl+firstHigh-1 < twoBytes:
		return byte(low - lastControl + firstHigh - 1), 0
	default:
		return twoBytes, byte(fragment)
	}
}

// fragmentByCode has the fragment of each code of one byte.
var fragmentByCode = func() (table [256]string) {
	for i, fragment := range fragments {
		if first, _ := codeOf(i); first != twoBytes {
			table[first] = fragment
		}
	}
	return table
}()

// fragmentBuckets are the fragments by what follows their quote, the longest first.
var fragmentBuckets = func() (table [256][]int) {
	for i, fragment := range fragments {
		bucket := &table[bucketOf(fragment)]
		pos := 0
		for pos < len(*bucket) && len(fragments[(*bucket)[pos]]) >= len(fragment) {
			pos++
		}
		*bucket = append((*bucket)[:pos], append([]int{i}, (*bucket)[pos:]...)...)
	}
	return table
}()

// bucketOf needs six bytes.
func bucketOf(text string) byte { return text[1] ^ text[3]<<1 ^ text[4]<<2 ^ text[5]<<3 }

func isCode(c byte) bool { return c <= lastControl || c >= firstHigh }

// bytesBeforeCode counts the bytes of a little-endian word that stand before the first code.
func bytesBeforeCode(word uint64) int {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	control, high := (word-ones*(lastControl+1))&^word, (^word-ones*(0x100-firstHigh))&word
	return bits.TrailingZeros64((control|high)&highs) / 8
}

// canPack reports whether a text has no byte that is a code.
func canPack(text string) bool {
	for len(text) >= 8 && bytesBeforeCode(binary.LittleEndian.Uint64([]byte(text[:8]))) == 8 {
		text = text[8:]
	}
	return !slices.ContainsFunc([]byte(text[:min(len(text), 8)]), isCode)
}

// appendPacked appends a text with codes in place of fragments.
func appendPacked(out []byte, text string) []byte {
	for {
		quote := strings.IndexByte(text, '"')
		if quote < 0 || len(text)-quote < 6 {
			return append(out, text...)
		}
		out, text = append(out, text[:quote]...), text[quote:]
		found := -1
		for _, i := range fragmentBuckets[bucketOf(text)] {
			if strings.HasPrefix(text, fragments[i]) {
				found = i
				break
			}
		}
		if found < 0 {
			out, text = append(out, '"'), text[1:]
			continue
		}
		first, second := codeOf(found)
		if out = append(out, first); first == twoBytes {
			out = append(out, second)
		}
		text = text[len(fragments[found]):]
	}
}

// Pack makes a document of its text.
func Pack(text string) Document { return Document{string(appendDocument(nil, text))} }

func appendDocument(out []byte, text string) []byte {
	if !canPack(text) {
		return append(append(out, 0), text...)
	}
	return appendPacked(binary.AppendUvarint(out, uint64(len(text))), text)
}

// SetDocument gives a user this document, and memory of its own for all texts; those that are parts of the document stand there. The user would keep
// alive the command or frame that brought it otherwise.
func (u *User) SetDocument(document string) {
	var buf [2048]byte
	out := appendDocument(buf[:0], document)
	end := len(out)
	all := string(append(out, u.ID...)) // which is in no document
	u.Attributes = Document{all[:end]}
	u.Emails = slices.Clone(u.Emails)
	for text := range u.stringFields {
		if i := strings.Index(all, *text); i >= 0 {
			*text = all[i:][:len(*text)]
		} else {
			*text = strings.Clone(*text)
		}
	}
}

// stringFields yields those of a user, but for the document.
func (u *User) stringFields(yield func(*string) bool) {
	for _, text := range [...]*string{(*string)(&u.ID), &u.UserName, &u.UserNameKey, &u.ExternalID, &u.DisplayName} {
		if !yield(text) {
			return
		}
	}
	for i := range u.Emails {
		if !yield(&u.Emails[i]) {
			return
		}
	}
}

// body returns the packed text, and how long it was; 0: it is the text itself.
func (d Document) body() (packed string, length int) {
	shift := 0
	for i := range len(d.packed) {
		length |= int(d.packed[i]&0x7f) << shift
		if shift += 7; d.packed[i] < 0x80 {
			return d.packed[i+1:], length
		}
	}
	return "", 0
}

// Len is the length of the text.
func (d Document) Len() int {
	packed, length := d.body()
	if length == 0 {
		return len(packed)
	}
	return length
}

// Text returns the JSON.
func (d Document) Text() string {
	packed, length := d.body()
	if length == 0 {
		return packed
	}
	text := d.Append(make([]byte, 0, length))
	return unsafe.String(unsafe.SliceData(text), length) // nobody else has it
}

// Append appends the JSON.
func (d Document) Append(out []byte) []byte {
	packed, length := d.body()
	if length == 0 {
		return append(out, packed...)
	}
	pos := len(out)
	out = slices.Grow(out, length)[:pos+length]
	for i := 0; i < len(packed); {
		if i+8 <= len(packed) { // copies eight bytes, and keeps those before a code
			word := binary.LittleEndian.Uint64([]byte(packed[i : i+8]))
			binary.LittleEndian.PutUint64(out[pos:], word)
			plain := bytesBeforeCode(word)
			if pos, i = pos+plain, i+plain; plain == 8 {
				continue
			}
		}
		switch c := packed[i]; {
		case c == twoBytes:
			pos, i = pos+copy(out[pos:], fragments[packed[i+1]]), i+2
		case isCode(c):
			pos, i = pos+copy(out[pos:], fragmentByCode[c]), i+1
		default:
			out[pos] = c
			pos, i = pos+1, i+1
		}
	}
	return out
}

// LookupString finds a text of the document itself, none of an object in it, where that can be seen without unpacking: sure is false where it cannot.
// The members must come as the SCIM service orders them: texts stand before all objects but the name.
func (d Document) LookupString(name string) (text string, ok, certain bool) {
	packed, length := d.body()
	codes, known := codesByName[name]
	if length == 0 || !known {
		return "", false, false
	}
	pos := 1 // behind the document's own brace
	for pos < len(packed) && packed[pos] != codes[0] && packed[pos] != codes[1] {
		if mayOpenObject[packed[pos]] {
			return "", false, strings.IndexByte(packed, codes[0]) < 0 && strings.IndexByte(packed, codes[1]) < 0
		}
		pos++
	}
	if pos >= len(packed) {
		return "", false, true
	}
	end := pos + 1
	for end < len(packed) && packed[end] != '"' && packed[end] != '\\' && !isCode(packed[end]) {
		end++
	}
	if end == len(packed) || packed[end] == '\\' {
		return "", false, false
	}
	return packed[pos+1 : end], true, true
}

// codesByName has the two codes before the texts of each name, where both take one byte.
var codesByName = func() map[string][2]byte {
	table := make(map[string][2]byte)
	for i, fragment := range fragments {
		name, isString := strings.CutSuffix(fragment, `":"`)
		first, _ := codeOf(i)
		next, _ := codeOf(i + 1)
		if name = name[1:]; isString && !strings.Contains(name, `"`) && first != twoBytes && next != twoBytes {
			table[name] = [2]byte{first, next}
		}
	}
	return table
}()

// mayOpenObject tells which bytes of a packed text may begin another object than the name.
var mayOpenObject = func() (table [256]bool) {
	for c, fragment := range fragmentByCode {
		table[c] = strings.Contains(fragment, "{") && !strings.HasPrefix(fragment, `"name":`)
	}
	table['{'], table[twoBytes] = true, true
	return table
}()
