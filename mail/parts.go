package mail

import (
	"bytes"
	"encoding/base64"
	"mime/quotedprintable"
	"slices"
	"strings"

	"domicile/internal/ui"
)

// These multipart boundaries cannot occur inside a part. In quoted-printable text, '=' is always followed by two hex
// digits or a line break, and base64 does not use '_'.
const (
	boundary        = "=_part"
	relatedBoundary = "=_related"
)

// logoID is the Content-ID by which the HTML refers to the logo (RFC 2392).
const logoID = "logo@brand.invalid"

// joinParts returns a multipart body that consists of the given parts (RFC 2046 §5.1.1).
func joinParts(boundary string, parts ...string) string {
	return "--" + boundary + "\r\n" + strings.Join(parts, "\r\n--"+boundary+"\r\n") + "\r\n--" + boundary + "--\r\n"
}

func encodeTextPart(mediaType, text string) string {
	part := bytes.NewBufferString("Content-Transfer-Encoding: quoted-printable\r\nContent-Type: " + mediaType +
		"; charset=utf-8\r\n\r\n")
	body := quotedprintable.NewWriter(part)
	_, _ = body.Write([]byte(strings.ReplaceAll(text, "\n", "\r\n"))) // writes to a buffer cannot fail
	_ = body.Close()
	return part.String()
}

// encodeHTMLPartWithLogo returns a multipart/related part that contains the HTML and its logo (RFC 2387). Because the logo is
// embedded, email clients do not have to ask for permission to load it.
func encodeHTMLPartWithLogo(html string, logo *ui.Logo) string {
	part := bytes.NewBufferString("Content-Transfer-Encoding: base64\r\nContent-Type: " + logo.ContentType +
		"\r\nContent-ID: <" + logoID + ">\r\n" +
		"Content-Disposition: inline; filename=" + logo.Name + "\r\n")
	for line := range slices.Chunk([]byte(base64.StdEncoding.EncodeToString(logo.Body)), maxLine) {
		part.WriteString("\r\n")
		part.Write(line)
	}
	return `Content-Type: multipart/related; type="text/html"; boundary="` + relatedBoundary + "\"\r\n\r\n" +
		joinParts(relatedBoundary, html, part.String())
}
