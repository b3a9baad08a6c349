package saml

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	crewjam "github.com/crewjam/saml"
	"golang.org/x/text/encoding/charmap"

	"domicile/internal/message"
	"domicile/internal/textfile"
)

// Provider describes an identity provider.
type Provider struct {
	EntityID     string
	SSOURL       string
	PostRequests bool     // requests use the HTTP-POST binding instead of HTTP-Redirect
	SignRequests bool     // the identity provider wants signed requests
	Certificates []string // in DER format, sorted; see Signers

	// These fields only cause warnings, because the identity provider may work all the same.
	ValidUntil time.Time // when the metadata expires; zero if it does not say
	OmitsSAML2 bool      // the metadata lists the supported protocols, and SAML 2.0 is not among them
}

// HasExpired reports whether the metadata that describes the identity provider has expired.
func (p *Provider) HasExpired(now time.Time) bool {
	return !p.ValidUntil.IsZero() && now.After(p.ValidUntil)
}

// entity holds the parts of an EntityDescriptor or EntitiesDescriptor that we use. The library's types would reject a whole
// document because of a role or an endpoint that we never use.
type entity struct {
	XMLName    xml.Name
	EntityID   string   `xml:"entityID,attr"`
	ValidUntil string   `xml:"validUntil,attr"`
	Entities   []entity `xml:"EntityDescriptor"`
	Groups     []entity `xml:"EntitiesDescriptor"`
	Roles      []role   `xml:"IDPSSODescriptor"`
}

type role struct {
	SignRequests string `xml:"WantAuthnRequestsSigned,attr"`
	Protocols    string `xml:"protocolSupportEnumeration,attr"`
	ValidUntil   string `xml:"validUntil,attr"`
	Keys         []struct {
		Use          string   `xml:"use,attr"`
		Certificates []string `xml:"KeyInfo>X509Data>X509Certificate"`
	} `xml:"KeyDescriptor"`
	Services []struct {
		Binding  string `xml:",attr"`
		Location string `xml:",attr"`
	} `xml:"SingleSignOnService"`
}

// ParseMetadata reads an identity provider's metadata. The caller must check the result's SSOURL with CheckSSOURL.
func ParseMetadata(raw []byte) (Provider, error) {
	root, err := decodeMetadata(raw)
	if err != nil {
		return Provider{}, err
	}
	switch found := preferSAML2(root.findProviders(time.Time{})); len(found) {
	case 0:
		return Provider{}, message.Errorf(
			"the metadata describes no identity provider. Use your identity provider's metadata, not ours")
	case 1:
		return found[0].toProvider()
	default:
		return Provider{}, severalProvidersError(len(found))
	}
}

func severalProvidersError(n int) error {
	return message.Errorf("the metadata describes %d identity providers. Use the metadata of yours alone", n)
}

// FileToText converts a file with metadata or certificates to UTF-8. Binary certificates and PKCS #7 bundles become PEM.
func FileToText(raw []byte) (string, error) {
	if len(raw) > MaxDocument {
		return "", metadataTooLargeError()
	}
	certificates, derErr := parseDER(raw)
	if derErr == nil {
		var text strings.Builder
		for _, certificate := range certificates {
			text.WriteString(EncodeCertificate(string(certificate.Raw)))
		}
		return text.String(), nil
	}
	// These files are binary. Rejecting them here also keeps a private key from being sent to the API.
	if len(raw) > 1 && raw[0] == 0x30 && raw[1] >= 0x80 || isPKCS7(raw) || errors.Is(derErr, errPrivateKey) {
		return "", derErr
	}
	text, err := textfile.Decode(addByteOrderMark(raw))
	if err != nil {
		// Editors save metadata in any code page, whatever it declares. That affects its names and comments, which nothing reads.
		text, _ = charmap.Windows1252.NewDecoder().Bytes(bytes.TrimPrefix(raw, []byte("\uFEFF")))
		text, err = textfile.Decode(text)
	}
	if err != nil {
		return "", message.Errorf("the file is neither XML nor a certificate. Download it from your identity provider again")
	}
	return strings.TrimSuffix(string(text), "\x1a"), nil // the copy command of Windows appends this character
}

func decodeMetadata(raw []byte) (*entity, error) {
	text, err := FileToText(raw)
	if err != nil {
		return nil, err
	}
	document := []byte(text)
	roots := 0
	err = scan(document, func(_ *element, depth int) {
		if depth == 1 {
			roots++
		}
	})
	var root entity
	if err == nil {
		err = newDecoder(document).Decode(&root)
	}
	syntax, isSyntaxError := errors.AsType[*xml.SyntaxError](err)
	switch {
	case errors.Is(err, errTooLarge):
		return nil, metadataTooLargeError()
	case isSyntaxError && bytes.Contains(document, []byte("EntityDescriptor")):
		return nil, message.Errorf("the metadata is incomplete or damaged at line %d. Download it again", syntax.Line)
	case roots == 0 && (pemBoundary.MatchString(text) || succeeds(ParseCertificates([]string{text}))):
		return nil, message.Errorf("this is a certificate, not SAML metadata. Use the metadata, or enter the certificate as Base64 text")
	case err != nil || root.XMLName.Local != "EntityDescriptor" && root.XMLName.Local != "EntitiesDescriptor":
		return nil, message.Errorf(
			"this is not SAML metadata. Metadata is an XML document with an EntityDescriptor element and no DTD")
	case roots > 1: // several files were joined, and the decoder reads only the first
		return nil, severalProvidersError(roots)
	}
	return &root, nil
}

func metadataTooLargeError() error {
	return message.Errorf("the metadata is larger than %d KiB or too deeply nested", MaxDocument>>10)
}

// foundProvider is an entity with an identity provider's role, and the expiry that applies to it.
type foundProvider struct {
	*entity
	validUntil time.Time
}

// findProviders returns the identity providers in e. The expiry of a group applies to everything in it.
func (e *entity) findProviders(validUntil time.Time) (found []foundProvider) {
	validUntil = limitValidity(validUntil, e.ValidUntil)
	if len(e.Roles) > 0 {
		found = append(found, foundProvider{e, validUntil})
	}
	for _, child := range slices.Concat(e.Entities, e.Groups) {
		found = append(found, child.findProviders(validUntil)...)
	}
	return found
}

// limitValidity returns the earlier of an expiry, which may be zero, and a validUntil attribute, which may be unreadable.
func limitValidity(until time.Time, attribute string) time.Time {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", time.DateOnly} {
		if parsed, err := time.Parse(layout, trimXMLSpace(attribute)); err == nil && (until.IsZero() || parsed.Before(until)) {
			return parsed.UTC()
		}
	}
	return until
}

func (r role) omitsSAML2() bool {
	protocols := strings.Fields(r.Protocols)
	return len(protocols) > 0 && !slices.Contains(protocols, protocolNamespace)
}

func (e foundProvider) omitsSAML2() bool {
	return !slices.ContainsFunc(e.Roles, func(r role) bool { return !r.omitsSAML2() })
}

// preferSAML2 leaves out the roles or identity providers for other protocols, unless there are no others.
func preferSAML2[T interface{ omitsSAML2() bool }](all []T) []T {
	if preferred := slices.DeleteFunc(slices.Clone(all), T.omitsSAML2); len(preferred) > 0 {
		return preferred
	}
	return all
}

func (e foundProvider) toProvider() (Provider, error) {
	p := Provider{EntityID: strings.TrimSpace(e.EntityID), ValidUntil: e.validUntil, OmitsSAML2: e.omitsSAML2()}
	locations := make(map[string]string)
	var encoded []string
	for _, r := range preferSAML2(e.Roles) {
		p.ValidUntil = limitValidity(p.ValidUntil, r.ValidUntil)
		p.SignRequests = p.SignRequests || slices.Contains([]string{"true", "1"}, trimXMLSpace(r.SignRequests))
		for _, service := range r.Services {
			binding := trimXMLSpace(service.Binding)
			locations[binding] = cmp.Or(locations[binding], strings.TrimSpace(service.Location))
		}
		for _, key := range r.Keys {
			if key.Use != "encryption" {
				encoded = append(encoded, key.Certificates...)
			}
		}
	}
	// Some identity providers put a name with spaces in the path. The URL would be rejected when the connection is next edited.
	p.SSOURL = strings.ReplaceAll(cmp.Or(locations[crewjam.HTTPRedirectBinding], locations[crewjam.HTTPPostBinding]), " ", "%20")
	p.PostRequests = locations[crewjam.HTTPRedirectBinding] == ""
	switch {
	case p.EntityID == "":
		return Provider{}, message.Errorf("the metadata has no entity ID. Set one at your identity provider")
	case p.SSOURL == "" && p.OmitsSAML2:
		return Provider{}, message.Errorf(
			"the metadata offers only SAML 1.1 or another protocol. Turn on SAML 2.0 at your identity provider")
	case p.SSOURL == "":
		return Provider{}, message.Errorf("the metadata has no SingleSignOnService with the HTTP-Redirect or HTTP-POST binding")
	}
	var err error
	p.Certificates, err = ParseCertificates(encoded)
	return p, err
}

// CheckSSOURL checks the URL that browsers are sent to. Only development mode allows HTTP.
func CheckSSOURL(location string, allowHTTP bool) error {
	u, err := url.Parse(location)
	if err != nil || u.Host == "" || u.User != nil || u.Scheme != "https" && (u.Scheme != "http" || !allowHTTP) {
		return message.Errorf("the identity provider's sign-in URL must be an absolute https URL")
	}
	return nil
}

// maxRedirects limits the redirects that FetchMetadata follows.
const maxRedirects = 3

// FetchMetadata downloads and reads an identity provider's metadata. The client's transport must guard every request,
// because redirects are followed. The metadata's own signature is ignored: TLS authenticates the document.
func FetchMetadata(ctx context.Context, client *http.Client, location string) (Provider, error) {
	raw, err := download(ctx, *client, location)
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err
	}
	if err != nil {
		return Provider{}, message.Errorf("cannot download the metadata: %v. Check the URL, or upload the metadata as a file", err)
	}
	return ParseMetadata(raw)
}

func download(ctx context.Context, client http.Client, location string) ([]byte, error) {
	client.CheckRedirect = func(_ *http.Request, via []*http.Request) error {
		if len(via) > maxRedirects {
			return http.ErrUseLastResponse
		}
		return nil
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, location, nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Accept", "application/samlmetadata+xml, application/xml, */*;q=0.1")
	resp, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("unexpected status %d", resp.StatusCode)
	}
	return io.ReadAll(io.LimitReader(resp.Body, MaxDocument+1))
}
