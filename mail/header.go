package mail

import (
	"encoding/base64"
	"net/mail"
	"strings"
	"unicode/utf8"
)

const (
	maxLine = 76 // maximum octets in a foldable header line (RFC 5322 §2.1.1, RFC 2047 §2)
	maxWord = 60 // maximum octets in a word; longer words are encoded so that they can be folded
	// wordBytes is the number of input bytes in one base64 encoded-word. It is small enough for the first word to fit
	// on the line with "Subject: ".
	wordBytes = 39
)

// foldHeader formats a header field, folded onto as many lines as needed. The value must not contain line breaks.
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

// encodeText encodes text for use in a header. Unless the text is plain (see isPlainHeaderText), it is split at character
// boundaries into RFC 2047 encoded-words. Decoders ignore the spaces between these words.
func encodeText(text string) string {
	if isPlainHeaderText(text) {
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

// isPlainHeaderText reports whether text can be used in a header and folded without encoding. Text that looks like an
// encoded-word is not plain, because the recipient would decode it. Nor are repeated spaces, which recipients merge at a fold.
func isPlainHeaderText(text string) bool {
	for word := range strings.SplitSeq(text, " ") {
		if len(word) > maxWord {
			return false
		}
	}
	return isASCII(text) && !strings.Contains(text, "=?") && !strings.Contains(text, "  ")
}

// encodeAddress formats an email address and its display name for use in a header.
func encodeAddress(a *mail.Address) string {
	if isPlainHeaderText(a.Name) {
		return a.String()
	}
	return encodeText(sanitizeLine(a.Name, len(a.Name))) + " " + (&mail.Address{Address: a.Address}).String()
}
