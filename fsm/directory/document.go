package directory

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"
	"unsafe"
)

// Document is the compressed in-memory form of a user's SCIM JSON. Common fragments, such as attribute names, are
// replaced by codes of one or two bytes. This form never appears in the log, in snapshots or in responses, so any
// release can change the fragments.
//
// A document starts with the length of the JSON as a uvarint, followed by the packed bytes. If the length is 0,
// unpacked JSON follows instead.
type Document struct{ packed string }

// Fragment codes use only control characters and bytes that are invalid in UTF-8, because JSON text does not normally
// contain these bytes. The first fragments in the list have one-byte codes, and the rest have two-byte codes.
const (
	lastControl = 0x1f
	firstHigh   = 0xf5
	twoBytes    = 0xff
)

// fragments lists the strings that are replaced by codes. Each fragment starts with a quotation mark, because
// appendPacked looks for fragments only there. No fragment ends in the middle of a name.
//
// Each string attribute has two consecutive fragments, such as `"title":"` and `","title":"`. The second one includes
// the end of the preceding string value.
var fragments = func() (list []string) {
	addStrings := func(names string) {
		for name := range strings.FieldsSeq(names) {
			list = append(list, `"`+name+`":"`, `","`+name+`":"`)
		}
	}
	const schemas = "urn:ietf:params:scim:schemas:"
	list = []string{
		`"schemas":["` + schemas + `core:2.0:User"`, `"` + schemas + `extension:enterprise:2.0:User"`,
		`"name":{"formatted":"`, `"name":{"familyName":"`,
		`"emails":[{"value":"`, `"phoneNumbers":[{"value":"`, `"type":"work","primary":true}`, `"active":true`,
		`","type":"work"`,
	}
	addStrings("userName displayName familyName givenName title nickName userType locale timezone preferredLanguage externalId department division " +
		"organization costCenter employeeNumber")
	list = append(list, `"addresses":[{`, `"manager":{"value":"`, `"primary":true`, `"active":false`, `","type":"home"`,
		`","type":"mobile"`, `","type":"other"`)
	addStrings("streetAddress locality region postalCode country formatted middleName honorificPrefix honorificSuffix profileUrl type value")
	return list
}()

// fragmentCode returns the code of the fragment with the given index. For a one-byte code, the second byte is 0.
func fragmentCode(fragment int) (first, second byte) {
	switch low := fragment + 1; {
	case low <= lastControl:
		return byte(low), 0
	case low-lastControl+firstHigh-1 < twoBytes:
		return byte(low - lastControl + firstHigh - 1), 0
	default:
		return twoBytes, byte(fragment)
	}
}

// fragmentByCode maps each one-byte code to its fragment.
var fragmentByCode = func() (table [256]string) {
	for i, fragment := range fragments {
		if first, _ := fragmentCode(i); first != twoBytes {
			table[first] = fragment
		}
	}
	return table
}()

// fragmentBuckets is a hash table of fragment indexes, keyed by hashToBucket. Within a bucket, longer fragments come
// first.
var fragmentBuckets = func() (table [256][]int) {
	for i, fragment := range fragments {
		bucket := &table[hashToBucket(fragment)]
		pos := 0
		for pos < len(*bucket) && len(fragments[(*bucket)[pos]]) >= len(fragment) {
			pos++
		}
		*bucket = append((*bucket)[:pos], append([]int{i}, (*bucket)[pos:]...)...)
	}
	return table
}()

// hashToBucket hashes a few of the bytes that follow the opening quote. The text must be at least six bytes long.
func hashToBucket(text string) byte { return text[1] ^ text[3]<<1 ^ text[4]<<2 ^ text[5]<<3 }

func isFragmentCode(c byte) bool { return c <= lastControl || c >= firstHigh }

// findFirstFragmentCode treats word as eight little-endian bytes and returns the index of the first byte that is a fragment
// code. It returns 8 if there is none.
func findFirstFragmentCode(word uint64) int {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	control := (word - ones*(lastControl+1)) &^ word
	high := (^word - ones*(0x100-firstHigh)) & word
	return bits.TrailingZeros64((control|high)&highs) / 8
}

// canPack reports whether text can be packed. It cannot be packed if it contains any byte that is reserved for codes.
func canPack(text string) bool {
	for len(text) >= 8 && findFirstFragmentCode(binary.LittleEndian.Uint64([]byte(text[:8]))) == 8 {
		text = text[8:]
	}
	return !slices.ContainsFunc([]byte(text[:min(len(text), 8)]), isFragmentCode)
}

// appendPacked appends text to out, replacing fragments with their codes.
func appendPacked(out []byte, text string) []byte {
	for {
		quote := strings.IndexByte(text, '"')
		if quote < 0 || len(text)-quote < 6 {
			return append(out, text...)
		}
		out, text = append(out, text[:quote]...), text[quote:]
		found := -1
		for _, i := range fragmentBuckets[hashToBucket(text)] {
			if strings.HasPrefix(text, fragments[i]) {
				found = i
				break
			}
		}
		if found < 0 {
			out, text = append(out, '"'), text[1:]
			continue
		}
		first, second := fragmentCode(found)
		if out = append(out, first); first == twoBytes {
			out = append(out, second)
		}
		text = text[len(fragments[found]):]
	}
}

// PackDocument compresses JSON text into a Document.
func PackDocument(text string) Document { return Document{string(appendPackedWithLength(nil, text))} }

func appendPackedWithLength(out []byte, text string) []byte {
	if !canPack(text) {
		return append(append(out, 0), text...)
	}
	return appendPacked(binary.AppendUvarint(out, uint64(len(text))), text)
}

// SetDocument packs a SCIM document into u.Attributes. It also copies all of the user's strings, so that the buffer
// they were decoded from can be garbage collected. Strings that also occur in the packed document share its memory.
func (u *User) SetDocument(document string) {
	var buf [2048]byte
	out := appendPackedWithLength(buf[:0], document)
	end := len(out)
	all := string(append(out, u.ID...)) // append the ID, which is not part of the document
	u.Attributes = Document{all[:end]}
	u.Emails = slices.Clone(u.Emails)
	for text := range u.yieldStringFields {
		if i := strings.Index(all, *text); i >= 0 {
			*text = all[i:][:len(*text)]
		} else {
			*text = strings.Clone(*text)
		}
	}
}

// yieldStringFields yields pointers to the user's strings, except for the document.
func (u *User) yieldStringFields(yield func(*string) bool) {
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

// splitLengthPrefix returns the packed bytes and their unpacked length. A length of 0 means that the bytes are not packed.
func (d Document) splitLengthPrefix() (packed string, length int) {
	shift := 0
	for i := range len(d.packed) {
		length |= int(d.packed[i]&0x7f) << shift
		if shift += 7; d.packed[i] < 0x80 {
			return d.packed[i+1:], length
		}
	}
	return "", 0
}

// Len returns the length of the unpacked JSON, in bytes.
func (d Document) Len() int {
	packed, length := d.splitLengthPrefix()
	if length == 0 {
		return len(packed)
	}
	return length
}

// Text returns the unpacked JSON.
func (d Document) Text() string {
	packed, length := d.splitLengthPrefix()
	if length == 0 {
		return packed
	}
	text := d.Append(make([]byte, 0, length))
	return unsafe.String(unsafe.SliceData(text), length) // safe because nothing else refers to text
}

// TextIn is like Text, but reuses a buffer. The result and its substrings are valid only until the buffer is used again.
func (d Document) TextIn(buffer *[]byte) string {
	*buffer = d.Append((*buffer)[:0])
	return unsafe.String(unsafe.SliceData(*buffer), len(*buffer))
}

// Append appends the unpacked JSON to out.
func (d Document) Append(out []byte) []byte {
	packed, length := d.splitLengthPrefix()
	if length == 0 {
		return append(out, packed...)
	}
	pos := len(out)
	out = slices.Grow(out, length)[:pos+length]
	for i := 0; i < len(packed); {
		if i+8 <= len(packed) { // copy eight bytes at once, then keep only those before the first code
			word := binary.LittleEndian.Uint64([]byte(packed[i : i+8]))
			binary.LittleEndian.PutUint64(out[pos:], word)
			plain := findFirstFragmentCode(word)
			if pos, i = pos+plain, i+plain; plain == 8 {
				continue
			}
		}
		switch c := packed[i]; {
		case c == twoBytes:
			pos, i = pos+copy(out[pos:], fragments[packed[i+1]]), i+2
		case isFragmentCode(c):
			pos, i = pos+copy(out[pos:], fragmentByCode[c]), i+1
		default:
			out[pos] = c
			pos, i = pos+1, i+1
		}
	}
	return out
}

// LookupString returns the value of a top-level string attribute without unpacking the document. If that is not
// possible, it returns certain == false.
//
// The document's attributes must be in the order that the SCIM service uses: all strings come before all objects,
// except for the "name" object.
func (d Document) LookupString(name string) (text string, ok, certain bool) {
	packed, length := d.splitLengthPrefix()
	codes, known := codesByName[name]
	if length == 0 || !known {
		return "", false, false
	}
	pos := 1 // skip the opening brace
	for pos < len(packed) && packed[pos] != codes[0] && packed[pos] != codes[1] {
		if mayOpenObject[packed[pos]] {
			return "", false, strings.IndexByte(packed, codes[0]) < 0 && strings.IndexByte(packed, codes[1]) < 0
		}
		pos++
	}
	if pos >= len(packed) {
		return "", false, true
	}
	return readPackedString(packed, pos)
}

// LookupEnterpriseString is like LookupString for an attribute of the enterprise extension.
func (d Document) LookupEnterpriseString(name string) (text string, ok, certain bool) {
	packed, length := d.splitLengthPrefix()
	codes, known := codesByName[name]
	if length == 0 || !known {
		return "", false, false
	}
	_, extension, _ := strings.Cut(packed, enterpriseOpening)
	for pos := range len(extension) {
		switch c := extension[pos]; {
		case c == codes[0] || c == codes[1]:
			return readPackedString(extension, pos)
		case c == '}' || mayOpenObject[c]:
			return "", false, strings.IndexByte(extension, codes[0]) < 0 && strings.IndexByte(extension, codes[1]) < 0
		}
	}
	return "", false, true
}

// enterpriseOpening is the packed form of the enterprise extension's key and opening brace. No attribute's name has a colon, so it
// occurs only at the top level.
var enterpriseOpening = string(appendPacked(nil, `"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User":{`))

// readPackedString returns the string value that follows the code of its name at pos, unless the value has escapes.
func readPackedString(packed string, pos int) (text string, ok, certain bool) {
	end := pos + 1
	for end < len(packed) && packed[end] != '"' && packed[end] != '\\' && !isFragmentCode(packed[end]) {
		end++
	}
	if end == len(packed) || packed[end] == '\\' {
		return "", false, false
	}
	return packed[pos+1 : end], true, true
}

// codesByName maps the name of a string attribute to the two codes that can precede its value. An attribute is omitted
// if either code is longer than one byte.
var codesByName = func() map[string][2]byte {
	table := make(map[string][2]byte)
	for i, fragment := range fragments {
		name, isString := strings.CutSuffix(fragment, `":"`)
		first, _ := fragmentCode(i)
		next, _ := fragmentCode(i + 1)
		if name = name[1:]; isString && !strings.Contains(name, `"`) && first != twoBytes && next != twoBytes {
			table[name] = [2]byte{first, next}
		}
	}
	return table
}()

// mayOpenObject marks the bytes in a packed document that can start a JSON object other than "name".
var mayOpenObject = func() (table [256]bool) {
	for c, fragment := range fragmentByCode {
		table[c] = strings.Contains(fragment, "{") && !strings.HasPrefix(fragment, `"name":`)
	}
	table['{'], table[twoBytes] = true, true
	return table
}()
