package webhook

import (
	"net/http"
	"regexp"

	"domicile/fsm/directory"
	"domicile/internal/seal"
)

var (
	validHeaderName  = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]*$`)
	validHeaderValue = regexp.MustCompile(`^[ -~]*$`)
	// reservedHeaderName matches the headers that HTTP, a proxy or the signature depends on.
	reservedHeaderName = regexp.MustCompile(
		`(?i)^(host|connection|keep-alive|expect|te|trailer|transfer-encoding|upgrade|accept-encoding|(content|proxy|webhook)-.*)$`)
)

// applyHeader validates the header of a log stream, and seals the new value, if there is one. No error contains the name or the value,
// because a token is easily pasted into the wrong field.
func (s *Service) applyHeader(w *directory.Webhook, oldName, value string) (err error) {
	switch {
	case w.HeaderName == "" && value == "":
		return nil
	case !validHeaderName.MatchString(w.HeaderName):
		return directory.Errorf(directory.KindInvalid, "header_name",
			"enter the name of the header, such as Authorization; it can contain only letters, digits, hyphens and underscores")
	case reservedHeaderName.MatchString(w.HeaderName):
		return directory.Errorf(directory.KindInvalid, "header_name", "this header is reserved; use another name")
	case !validHeaderValue.MatchString(value):
		return directory.Errorf(directory.KindInvalid, "header_value", "the value of the header must be one line of printable ASCII characters")
	case value == "" && w.HeaderName != oldName:
		return directory.Errorf(directory.KindInvalid, "header_value", "enter the value of the header")
	case value != "":
		w.HeaderValue, err = s.Keyring.Seal(s.headerScope(w), seal.NewSecret(value))
	}
	return err
}

func (s *Service) headerScope(w *directory.Webhook) seal.Scope {
	return w.ID.HeaderRow().SealContext(s.Identity.Region, s.Identity.Cluster, w.Organization)
}

// streamHeaders returns the headers that a log stream adds to its requests, or nil for an ordinary webhook.
func (s *Service) streamHeaders(w *directory.Webhook) (http.Header, error) {
	if !w.IsStream() {
		return nil, nil
	}
	header := http.Header{"Content-Type": {formats[w.Format].contentType}}
	if len(w.HeaderValue) > 0 {
		value, err := s.Keyring.Open(s.headerScope(w), w.HeaderValue)
		if err != nil {
			return nil, err
		}
		header.Set(w.HeaderName, value.Reveal())
	}
	return header, nil
}
