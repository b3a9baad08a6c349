package mail

import (
	"encoding/base64"
	"net/mail"
	"strings"
	"unicode/utf8"
)

const (
	maxLine = 76 // octets of a header line, where it has a space to be folded at (RFC 5322 §2.1.1, RFC 2047 §2)
	maxWord = 60 // octets of a word that needs no encoding to be folded
	// wordBytes is how much text an encoded word holds, in base64: the first one fits on a line with "Subject: ".
	wordBytes = 39
)

// foldHeader returns a header field, on as many lines as it needs. Its value holds no line ends.
func foldHeader(name, value string) string {
	var field strings.Builder
	words := strings.Split(value, " ")
	line := name + ": " + words[0]
	for _, word := range words[1:] {
		if len(line)+1+len(word) > maxLine && strings.TrimSpace(line) != "" {
			field.WriteString(line + "\r\n")
			line = ""
		}
		line += " " + word
	}
	return field.String() + line + "\r\n"
}

// encodeText encodes a text for a header. Text that is not plain becomes encoded words, each of whole characters; the spaces between
// them are not part of the text.
func encodeText(text string) string {
	if isPlain(text) {
		return text
	}
	var words []string
	for text != "" {
		n := 0
		for n < len(text) {
			_, size := utf8.DecodeRuneInString(text[n:])
			if n+size > wordBytes {
				break
			}
			n += size
		}
		words = append(words, "=?utf-8?B?"+base64.StdEncoding.EncodeToString([]byte(text[:n]))+"?=")
		text = text[n:]
	}
	return strings.Join(words, " ")
}

// isPlain reports whether a text reads the same without encoding, and can be folded. What somebody typed may look like an
// encoded word.
func isPlain(text string) bool {
	for word := range strings.SplitSeq(text, " ") {
		if len(word) > maxWord {
			return false
		}
	}
	return isASCII(text) && !strings.Contains(text, "=?")
}

// encodeAddress returns an address with its display name.
func encodeAddress(a *mail.Address) string {
	if isPlain(a.Name) {
		return a.String()
	}
	return encodeText(sanitizeLine(a.Name, len(a.Name))) + " " + (&mail.Address{Address: a.Address}).String()
}
