package mail

import (
	"bytes"
	"encoding/base64"
	"mime/quotedprintable"
	"slices"
	"strings"

	"domicile/internal/ui"
)

// Boundaries are between the parts of a message. No part has one: in texts '=' is followed by two digits or by the end of the line, and base64
// has no '_'.
const (
	boundary        = "=_part"
	relatedBoundary = "=_related"
)

// logoID is what the HTML of a letter calls its logo (RFC 2392).
const logoID = "logo@brand.invalid"

// joinParts returns parts as the body of a message or of another part (RFC 2046 §5.1.1).
func joinParts(boundary string, parts ...string) string {
	return "--" + boundary + "\r\n" + strings.Join(parts, "\r\n--"+boundary+"\r\n") + "\r\n--" + boundary + "--\r\n"
}

func textPart(mediaType, text string) string {
	part := bytes.NewBufferString("Content-Transfer-Encoding: quoted-printable\r\nContent-Type: " + mediaType + "; charset=utf-8\r\n\r\n")
	body := quotedprintable.NewWriter(part)
	_, _ = body.Write([]byte(strings.ReplaceAll(text, "\n", "\r\n"))) // memory does not fail
	_ = body.Close()
	return part.String()
}

// withLogo returns the part with the HTML together with the logo that it shows (RFC 2387). So a mail program has nothing to fetch, and no
// reason to ask first.
func withLogo(html string, logo *ui.Logo) string {
	part := bytes.NewBufferString("Content-Transfer-Encoding: base64\r\nContent-Type: " + logo.ContentType + "\r\nContent-ID: <" + logoID + ">\r\n" +
		"Content-Disposition: inline; filename=" + logo.Name + "\r\n")
	for line := range slices.Chunk([]byte(base64.StdEncoding.EncodeToString(logo.Body)), maxLine) {
		part.WriteString("\r\n")
		part.Write(line)
	}
	return `Content-Type: multipart/related; type="text/html"; boundary="` + relatedBoundary + "\"\r\n\r\n" + joinParts(relatedBoundary, html, part.String())
}
