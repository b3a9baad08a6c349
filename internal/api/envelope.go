package api

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
)

// Nearly all of an envelope is its last member, a long base64 string. The methods in this file copy that string instead of
// passing it through encoding/json, which would take most of the time of a move.

const (
	envelopeDataStart = `,"data":"`
	envelopeEnd       = `"}`
	maxEnvelopeData   = 1_000_000 // the length in the tag of Envelope.Data
)

// AppendJSON appends the bytes that json.Marshal returns for the envelope.
func (e *Envelope) AppendJSON(out []byte) []byte {
	header, data := *e, ""
	if isBase64URL(e.Data) {
		header.Data, data = "", e.Data
	}
	text, _ := json.Marshal(header) // cannot fail for strings and numbers
	out = slices.Grow(out, len(text)+len(data))
	return append(append(append(out, text[:len(text)-len(envelopeEnd)]...), data...), envelopeEnd...)
}

// ParseJSON has the same result as decode(text, e), where decode is json.Unmarshal or a stricter function.
func (e *Envelope) ParseJSON(text []byte, decode func([]byte, any) error) error {
	// If the text is valid without the data, the two quotes that remain at its end can only be the value of the last member.
	body, ends := bytes.CutSuffix(text, []byte(envelopeEnd))
	header, data, found := bytes.Cut(body, []byte(envelopeDataStart))
	if ends && found && len(data) <= maxEnvelopeData && isBase64URL(data) &&
		decode(slices.Concat(header, []byte(envelopeDataStart+envelopeEnd)), e) == nil {
		e.Data = string(data)
		return nil
	}
	return decode(text, e)
}

// notBase64URL is 1 for each byte outside the alphabet, and 0 otherwise.
var notBase64URL = func() (table [256]byte) {
	for c := range table {
		if !strings.ContainsRune("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_", rune(c)) {
			table[c] = 1
		}
	}
	return table
}()

func isBase64URL[T string | []byte](text T) bool {
	found := byte(0)
	for ; len(text) >= 4; text = text[4:] {
		found |= notBase64URL[text[0]] | notBase64URL[text[1]] | notBase64URL[text[2]] | notBase64URL[text[3]]
	}
	for i := range len(text) {
		found |= notBase64URL[text[i]]
	}
	return found == 0
}
