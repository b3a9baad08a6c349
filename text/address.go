package text

import (
	"strings"

	"golang.org/x/net/idna"
	"golang.org/x/text/width"

	"domicile/fsm/directory"
	"domicile/internal/message"
)

// maxHost is the maximum length of a domain name in bytes, before conversion to ASCII. After conversion, the limit is
// 253 bytes.
const maxHost = 1000

// ParseDomain parses a domain name and returns its ASCII form. It also accepts a URL, an email address, a domain with a
// leading @, and a domain in Unicode.
func ParseDomain(text string) (string, error) {
	input := strings.Trim(trimInput(text), quoteMarks+"<>()[],;")
	name := input
	if _, rest, isURL := strings.Cut(name, "://"); isURL {
		name = rest
	}
	name, _, _ = strings.Cut(name, "/")
	name = name[strings.LastIndexByte(name, '@')+1:]
	if host, port, found := strings.Cut(name, ":"); found && strings.Trim(port, "0123456789") == "" {
		name = host
	}
	switch host, ok := toASCII(name); {
	case input == "":
		return "", nil
	case ok && directory.ValidateDomain(host) == nil:
		return host, nil
	case strings.Contains(name, "*"):
		return "", message.Errorf("%q is not a domain name. Wildcards are not supported; list each domain separately",
			truncate(input))
	}
	return "", message.Errorf("%q is not a domain name; use a format like acme.example", truncate(input))
}

// toASCII returns the ASCII form (IDNA) of an internationalized domain, such as bücher.example. Full-width letters are
// converted to ASCII. Other characters that merely look like ASCII are rejected.
func toASCII(name string) (string, bool) {
	if len(name) > maxHost {
		return "", false
	}
	name = strings.TrimSuffix(lowerASCII(strings.ReplaceAll(width.Fold.String(name), "。", ".")), ".")
	encoded, err := idna.Lookup.ToASCII(name)
	labels := strings.Split(encoded, ".")
	original := strings.Split(name, ".")
	if err != nil || len(labels) != len(original) {
		return "", false
	}
	for i, label := range labels {
		if label != original[i] && !strings.HasPrefix(label, "xn--") {
			return "", false
		}
	}
	return encoded, true
}

// ParseEmail parses an email address. It also accepts "Name <a@b>", mailto links, a trailing period, a full-width @,
// and a domain in Unicode.
func ParseEmail(text string) (string, error) {
	input := trimInput(text)
	if input == "" {
		return "", nil
	}
	address := width.Fold.String(input)
	if _, inner, found := strings.Cut(address, "<"); found {
		address, _, _ = strings.Cut(inner, ">")
	}
	if scheme, rest, found := strings.Cut(address, ":"); found &&
		strings.EqualFold(strings.TrimFunc(scheme, IsInvisible), "mailto") {
		address, _, _ = strings.Cut(rest, "?")
	}
	address = strings.TrimFunc(address, func(r rune) bool {
		return IsInvisible(r) || strings.ContainsRune(quoteMarks+".,;:!?()<>[]。", r)
	})
	if at := strings.LastIndexByte(address, '@'); at > 0 {
		domain, ok := toASCII(strings.TrimFunc(address[at+1:], IsInvisible))
		address = strings.TrimFunc(address[:at], IsInvisible) + "@" + domain
		if ok && directory.EmailDomain(address) != "" {
			return address, nil
		}
	}
	return "", message.Errorf("%q is not an email address; use a format like kim@acme.example", truncate(input))
}

// splitEmailAddresses splits a list of email addresses. Each entry may include a display name, and display names may contain
// commas.
func splitEmailAddresses(text string) []string {
	var all []string
	pending := "" // first part of a display name that contains a comma
	for _, part := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(",;，；、\n\r\t", r) }) {
		switch {
		case strings.Contains(part, "<"):
			all, pending = append(all, part), ""
		case strings.ContainsAny(part, "@＠"):
			all, pending = append(all, pending), ""
			all = append(all, splitOnSpaces(part)...)
		default:
			pending += part
		}
	}
	return append(all, pending)
}

// splitOnSpaces splits a list of email addresses that are separated only by spaces. A single address with spaces around
// its @ is left intact.
func splitOnSpaces(text string) []string {
	fields := strings.FieldsFunc(text, IsInvisible)
	for _, field := range fields {
		if at := strings.IndexAny(field, "@＠"); at < 1 || at == len(field)-1 {
			return []string{text}
		}
	}
	return fields
}

// ParseURL parses a URL to which requests will be sent. It converts the scheme to lower case, and assumes https if
// there is no scheme. Use ParseURI for URLs that must match exactly.
func ParseURL(text string) (string, error) {
	address, err := ParseURI(text)
	if address == "" || err != nil {
		return "", err
	}
	if scheme, rest, found := strings.Cut(address, "://"); found {
		return lowerASCII(scheme) + "://" + rest, nil
	}
	host, _, _ := strings.Cut(address, "/")
	if name, err := ParseDomain(host); err != nil || host == "" || name != lowerASCII(host) {
		return "", message.Errorf("%q is not a URL; use a format like https://acme.example/events", truncate(address))
	}
	return "https://" + address, nil
}

// ParseURI parses a URL that is compared exactly, such as an issuer or a redirect URI. It removes only the surrounding
// spaces, quotes and angle brackets.
func ParseURI(text string) (string, error) {
	address := trimInput(text)
	if inner, found := strings.CutPrefix(address, "<"); found {
		address = strings.TrimSuffix(inner, ">")
	}
	before, _, _ := strings.Cut(address, "?")
	switch {
	case strings.ContainsFunc(address, IsInvisible) || strings.Count(before, "://") > 1 && strings.ContainsAny(before, ",;|"):
		return "", message.Errorf("%q contains a space or multiple URLs; specify each URL separately", truncate(address))
	case strings.ContainsRune(before, '*'):
		return "", message.Errorf("%q contains a wildcard, which is not supported; list each exact URL separately",
			truncate(address))
	case strings.ContainsAny(address, "\"<>`“”„«»"):
		return "", message.Errorf("%q contains quotation marks; enter the URL without quotes", truncate(address))
	}
	return address, nil
}

// ParseContact parses a support contact, which is a URL or an email address. It returns a URL that can be used in a
// link.
func ParseContact(text string) (string, error) {
	input := trimInput(text)
	if strings.HasPrefix(input, "mailto:") && !strings.ContainsFunc(input, IsInvisible) {
		// Keep the mailto link unchanged, because it may include a subject.
		return input, nil
	}
	if !strings.Contains(input, "@") || strings.Contains(input, "/") {
		return ParseURL(input)
	}
	address, err := Kind{ParseEmail, splitEmailAddresses}.Parse(input)
	return "mailto:" + address, err
}
