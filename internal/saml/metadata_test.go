package saml_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
	"domicile/internal/seal"
)

// savedForms lists what editors, shells and browsers do to a text file.
var savedForms = map[string]func(string) string{
	"unchanged":             func(s string) string { return s },
	"CRLF":                  strings.NewReplacer("\n", "\r\n").Replace,
	"CR":                    strings.NewReplacer("\n", "\r").Replace,
	"one line":              strings.NewReplacer("\n", " ").Replace,
	"indented":              strings.NewReplacer("\n", " \n\t  ").Replace,
	"non-breaking spaces":   strings.NewReplacer("\n", "\u00a0\n").Replace,
	"blank lines around":    func(s string) string { return "\n\n" + s + "\n\n" },
	"byte order mark":       func(s string) string { return "\uFEFF" + s },
	"a line of text before": func(s string) string { return "This file has no style information.\n" + s },
	"end-of-file character": func(s string) string { return s + "\x1a" },
	"Windows-1252":          func(s string) string { return must(charmap.Windows1252.NewEncoder().String(s)) },
	"Shift JIS":             strings.NewReplacer("ü", "\x81\x40").Replace,
	"a mark before Latin-1": func(s string) string { return "\uFEFF" + strings.ReplaceAll(s, "ü", "\xFC") },
	"UTF-16 LE": func(s string) string {
		return must(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(s))
	},
	"UTF-16 BE": func(s string) string {
		return must(unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder().String(s))
	},
}

func TestParseMetadata_readsFilesAsPeopleSaveThem(t *testing.T) {
	f := newFixture(t)
	metadata := f.expand(`<?xml version="1.0" encoding="utf-16"?>` + "\n" +
		entity("", role("", signingKey+byRedirect)+"<Organization>Müller</Organization>"))
	for name, save := range savedForms {
		if got, err := saml.ParseMetadata([]byte(save(metadata))); err != nil || !reflect.DeepEqual(got, f.sp.Provider) {
			t.Errorf("%s: %q, %v", name, got.EntityID, err)
		}
	}
}

func TestParseMetadata_explainsWhatIsWrong(t *testing.T) {
	f := newFixture(t)
	valid := entity("", role("", signingKey+byRedirect))
	for _, c := range []struct{ metadata, want string }{
		{"", "not SAML metadata"},
		{"<!doctype html><title>Sign in</title>", "not SAML metadata"},
		{`{"issuer":"x"}`, "not SAML metadata"},
		{saml.EncodeCertificate(string(samltest.DefaultKey().Certificate)), "this is a certificate"},
		{string(samltest.DefaultKey().Certificate), "this is a certificate"},
		{`<!DOCTYPE a [<!ENTITY b "c">]>` + valid, "no DTD"},
		{"PK\x03\x04\x00\x00", "neither XML nor a certificate"},
		{valid[:len(valid)-30], "damaged at line 2"},
		{string(must(f.sp.Metadata())), "not ours"},
		{"<EntitiesDescriptor>" + valid + valid + "</EntitiesDescriptor>", "2 identity providers"},
		{valid + valid, "2 identity providers"},
		{strings.Replace(valid, "{id}", " ", 1), "no entity ID"},
		{entity("", role("", signingKey+bySOAP)), "no SingleSignOnService"},
		{entity("", federation+role("", encryptsKey+byRedirect)), "certificate is missing"},
		{strings.Replace(valid, "{key}", "AAAA", 1), "cannot be read"},
		{valid + strings.Repeat(" ", saml.MaxDocument), "larger than 512 KiB"},
		{entity("", strings.Repeat("<a>", 100)), "too deeply nested"},
	} {
		if _, err := saml.ParseMetadata([]byte(f.expand(c.metadata))); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v, want %q", err, c.want)
		}
	}
}

func TestParseMetadata_escapesSpacesInSignInURL(t *testing.T) {
	f := newFixture(t)
	metadata := strings.Replace(f.expand(entity("", role("", signingKey+byRedirect))), f.url, f.url+"/Acme Corp", 1)
	if got, err := saml.ParseMetadata([]byte(metadata)); err != nil || !strings.HasPrefix(got.SSOURL, f.url+"/Acme%20Corp") {
		t.Errorf("%q, %v", got.SSOURL, err)
	}
}

func TestCheckSSOURL_requiresHTTPSOutsideDevelopment(t *testing.T) {
	plain := newFixture(t).url
	host := strings.TrimPrefix(plain, "http://")
	for location, want := range map[string][2]bool{
		"https://" + host + "/sso?id=1": {true, true}, plain: {false, true},
		"https://user@" + host: {}, "javascript://" + host + "/%0a1": {}, "//" + host: {}, "/sso": {}, "": {},
	} {
		if got := [2]bool{saml.CheckSSOURL(location, false) == nil, saml.CheckSSOURL(location, true) == nil}; got != want {
			t.Errorf("%q is accepted: %v, want %v", location, got, want)
		}
	}
}

func TestParseCertificates_readsFilesAsPeopleSaveThem(t *testing.T) {
	der, otherDER := string(samltest.DefaultKey().Certificate), string(samltest.OtherKey().Certificate)
	one, other := saml.EncodeCertificate(der), saml.EncodeCertificate(otherDER)
	const begin, end = "-----BEGIN CERTIFICATE-----\n", "-----END CERTIFICATE-----\n"
	check := func(name, file string, want ...string) {
		text, err := saml.FileToText([]byte(file))
		got, parseErr := saml.ParseCertificates([]string{text})
		if slices.Sort(want); !slices.Equal(got, want) {
			t.Errorf("%s: %d certificates, want %d: %v, %v", name, len(got), len(want), err, parseErr)
		}
	}
	for name, save := range savedForms {
		check(name, save(one+other), der, otherDER)
	}
	check("DER", der, der)
	check("only base64", base64.StdEncoding.EncodeToString([]byte(der)), der)
	check("twice", one+one, der)
	check("dashes", strings.ReplaceAll(one, "-----", "—–"), der)
	check("descriptions", "subject=CN = A\n"+one+"subject=CN = B\n"+other+"Regards", der, otherDER)
	bare := base64.StdEncoding.EncodeToString([]byte(otherDER))
	check("base64 below PEM", one+"\n"+bare, der, otherDER)
	check("base64 above PEM", bare+"\n"+one, der, otherDER)
	check("damaged base64 below PEM", one+bare[:400])
	check("base64 without its start below PEM", one+bare[1:])
	check("base64 in short lines below PEM", one+bare[:50]+"\n"+bare[50:], der, otherDER)
	check("first line lost", strings.TrimPrefix(one, begin), der)
	check("last line lost", strings.TrimSuffix(one, end), der)
	check("a line lost between two", strings.TrimSuffix(one, end)+other, der, otherDER)
}

func TestParseCertificates_rejectsWeakKeysAndOtherFiles(t *testing.T) {
	now := time.Now()
	weak := saml.EncodeCertificate(string(must(seal.NewSAMLCertificate(must(rsa.GenerateKey(rand.Reader, 1024)), "a", now, now))))
	curve := string(must(seal.NewSAMLCertificate(must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)), "a", now, now)))
	if got, err := saml.ParseCertificates([]string{weak, saml.EncodeCertificate(curve)}); !slices.Equal(got, []string{curve}) {
		t.Errorf("%d certificates, %v, want only the one with an ECDSA key", len(got), err)
	}
	for text, want := range map[string]string{
		weak: "at least 2048 bits", must(ownKey()).Reveal(): "private key", " \n": "missing", weak[:200]: "cannot be read",
		"AB:CD:EF:01": "cannot be read",
	} {
		if _, err := saml.ParseCertificates([]string{text}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
