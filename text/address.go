package text

import (
	"strings"

	"golang.org/x/net/idna"
	"golang.org/x/text/width"

	"domicile/fsm/directory"
	"domicile/internal/message"
)

// maxHost is how long a domain may be as it was typed, in bytes: its ASCII form has 253 at most.
const maxHost = 1000

// Domain parses a domain name, also from a web address, an e-mail address or the part after its @, and from its Unicode form.
func Domain(text string) (string, error) {
	typed := strings.Trim(bare(text), quoteMarks+"<>()[],;")
	name := typed
	if _, rest, isURL := strings.Cut(name, "://"); isURL {
		name = rest
	}
	name, _, _ = strings.Cut(name, "/")
	name = name[strings.LastIndexByte(name, '@')+1:]
	if host, port, found := strings.Cut(name, ":"); found && strings.Trim(port, "0123456789") == "" {
		name = host
	}
	switch host, ok := ascii(name); {
	case typed == "":
		return "", nil
	case ok && directory.ValidateDomain(host) == nil:
		return host, nil
	case strings.Contains(name, "*"):
		return "", message.Errorf("%q is not a domain name: * stands for nothing, name each domain", short(typed))
	}
	return "", message.Errorf("%q is not a domain name: write it like acme.example", short(typed))
}

// ascii returns the ASCII form of an internationalized domain (IDNA), such as bücher.example. Full-width letters become plain ones; other
// look-alikes of ASCII are refused.
func ascii(name string) (string, bool) {
	if len(name) > maxHost {
		return "", false
	}
	name = strings.TrimSuffix(lower(strings.ReplaceAll(width.Fold.String(name), "。", ".")), ".")
	encoded, err := idna.Lookup.ToASCII(name)
	labels, typed := strings.Split(encoded, "."), strings.Split(name, ".")
	if err != nil || len(labels) != len(typed) {
		return "", false
	}
	for i, label := range labels {
		if label != typed[i] && !strings.HasPrefix(label, "xn--") {
			return "", false
		}
	}
	return encoded, true
}

// Email parses an e-mail address: people paste "Name <a@b>" and mailto links, keep a full stop from the end of a sentence, type a full-width
// @, and write the domain in Unicode.
func Email(text string) (string, error) {
	typed := bare(text)
	if typed == "" {
		return "", nil
	}
	address := width.Fold.String(typed)
	if _, inner, found := strings.Cut(address, "<"); found {
		address, _, _ = strings.Cut(inner, ">")
	}
	if scheme, rest, found := strings.Cut(address, ":"); found && strings.EqualFold(strings.TrimFunc(scheme, IsBlank), "mailto") {
		address, _, _ = strings.Cut(rest, "?")
	}
	address = strings.TrimFunc(address, func(r rune) bool { return IsBlank(r) || strings.ContainsRune(quoteMarks+".,;:!?()<>[]。", r) })
	if at := strings.LastIndexByte(address, '@'); at > 0 {
		domain, ok := ascii(strings.TrimFunc(address[at+1:], IsBlank))
		address = strings.TrimFunc(address[:at], IsBlank) + "@" + domain
		if ok && directory.EmailDomain(address) != "" {
			return address, nil
		}
	}
	return "", message.Errorf("%q is not an e-mail address: write it like kim@acme.example", short(typed))
}

// addresses splits a text into e-mail addresses. Each may have a name, which may contain commas.
func addresses(text string) []string {
	var all []string
	begun := "" // a name whose address comes after the comma
	for _, part := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(",;，；、\n\r\t", r) }) {
		switch {
		case strings.Contains(part, "<"):
			all, begun = append(all, part), ""
		case strings.ContainsAny(part, "@＠"):
			all, begun = append(all, begun), ""
			all = append(all, apart(part)...)
		default:
			begun += part
		}
	}
	return append(all, begun)
}

// apart splits addresses that are separated only by spaces. A single @ may have spaces around it.
func apart(text string) []string {
	fields := strings.FieldsFunc(text, IsBlank)
	for _, field := range fields {
		if at := strings.IndexAny(field, "@＠"); at < 1 || at == len(field)-1 {
			return []string{text}
		}
	}
	return fields
}

// URL reads a web address that is called, not compared: its scheme may have capital letters, and one without a scheme is an https address.
func URL(text string) (string, error) {
	address, err := URI(text)
	if address == "" || err != nil {
		return "", err
	}
	if scheme, rest, found := strings.Cut(address, "://"); found {
		return lower(scheme) + "://" + rest, nil
	}
	host, _, _ := strings.Cut(address, "/")
	if name, err := Domain(host); err != nil || host == "" || name != lower(host) {
		return "", message.Errorf("%q is not a web address: write it like https://acme.example/events", short(address))
	}
	return "https://" + address, nil
}

// URI reads a web address that is compared exactly, such as an issuer or a redirect URI. It removes only the surrounding spaces and quotes.
func URI(text string) (string, error) {
	address := bare(text)
	if inner, found := strings.CutPrefix(address, "<"); found {
		address = strings.TrimSuffix(inner, ">")
	}
	before, _, _ := strings.Cut(address, "?")
	switch {
	case strings.ContainsFunc(address, IsBlank) || strings.Count(before, "://") > 1 && strings.ContainsAny(before, ",;|"):
		return "", message.Errorf("%q has a space or several addresses in it: give each address by itself", short(address))
	case strings.ContainsRune(before, '*'):
		return "", message.Errorf("%q: addresses are compared to the letter, * stands for nothing; give each address", short(address))
	case strings.ContainsAny(address, "\"<>`“”„«»"):
		return "", message.Errorf("%q has quotes in it: give the address alone", short(address))
	}
	return address, nil
}

// Contact reads a web or e-mail address for support, and returns it as a link target.
func Contact(text string) (string, error) {
	typed := bare(text)
	if strings.HasPrefix(typed, "mailto:") && !strings.ContainsFunc(typed, IsBlank) { // may have a subject
		return typed, nil
	}
	if !strings.Contains(typed, "@") || strings.Contains(typed, "/") {
		return URL(typed)
	}
	address, err := Kind{Email, addresses}.Read(typed)
	return "mailto:" + address, err
}
