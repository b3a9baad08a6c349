package saml_test

import (
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/beevik/etree"
	"github.com/crewjam/saml/xmlenc"

	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

// samlAttack is a change to a valid response for ada, and the reason for which the result must be refused.
type samlAttack struct {
	reason oidc.Reason
	change func(*samltest.Response)
}

// wantAttacksRefused tries each attack in a new browser. The unchanged response must still work afterward.
func wantAttacksRefused(o *regiontest.SAMLOrg, attacks map[string]samlAttack) {
	o.T.Helper()
	for name, attack := range attacks {
		run(o, name, func(*testing.T) {
			b := o.NewBrowser()
			o.WantRefusal(b, o.AnswerSAML(b, o.StartSAML(b), attack.change), attack.reason)
		})
	}
	o.MustSignIn()
}

// afterSigning returns a change that is made to the signed response.
func afterSigning(edit func(*etree.Element)) func(*samltest.Response) {
	return func(r *samltest.Response) { r.Tamper = edit }
}

// beforeSigning returns a change to an element of the assertion, which the identity provider then signs.
func beforeSigning(path string, edit func(*etree.Element)) func(*samltest.Response) {
	return func(r *samltest.Response) { r.EditAssertion = func(a *etree.Element) { edit(a.FindElement(path)) } }
}

func detachElement(e *etree.Element) { e.Parent().RemoveChild(e) }

func TestAttack65_malformedResponsesAreRejected(t *testing.T) {
	t.Parallel()
	o := regiontest.NewSAMLOrg(t, "")
	var fetched atomic.Bool
	external := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { fetched.Store(true) }))
	defer external.Close()
	encode := func(document string) string { return base64.StdEncoding.EncodeToString([]byte(document)) }
	for name, fields := range map[string]func(valid string) []string{
		"DTD":          func(v string) []string { return []string{encode("<!DOCTYPE a>" + v)} },
		"external DTD": func(v string) []string { return []string{encode(`<!DOCTYPE a SYSTEM "` + external.URL + `">` + v)} },
		"entities": func(v string) []string {
			return []string{encode(`<!DOCTYPE a [<!ENTITY a "a"><!ENTITY b "&a;&a;">]>` + strings.Replace(v, "ada@", "&b;@", 1))}
		},
		"two roots":  func(v string) []string { return []string{encode(v + v)} },
		"two fields": func(v string) []string { return []string{encode(v), encode(v)} },
		"no field":   func(string) []string { return nil },
		"not base64": func(v string) []string { return []string{v} },
		"another message": func(v string) []string {
			return []string{encode(strings.ReplaceAll(v, ":Response", ":LogoutResponse"))}
		},
	} {
		run(o, name, func(*testing.T) {
			b := o.NewBrowser()
			form := url.Values{oidc.SAMLResponseField: fields(string(o.IdP.NewResponse(o.StartSAML(b)).XML()))}
			o.WantRefusal(b, o.Env.Do(b, http.MethodPost, o.Connection.SAMLSetup.ACSURL, form), oidc.ReasonSAMLMalformed)
		})
	}
	b := o.NewBrowser()
	o.WantRefusal(b, o.PostSAML(b, encode(strings.Repeat(" ", saml.MaxDocument+1))), oidc.ReasonSAMLTooLarge)
	o.WantRefusal(b, o.PostSAML(b, strings.Repeat("A", 1<<20)), oidc.ReasonSAMLTooLarge)
	if fetched.Load() {
		t.Error("the external DTD was fetched")
	}
}

func TestAttack67_onlyTheConnectionsKeysCanSign(t *testing.T) {
	t.Parallel()
	foreign := samltest.OtherKey()
	rename := func(root *etree.Element) { root.FindElement("//NameID").SetText("boss@acme.example") }
	wantAttacksRefused(regiontest.NewSAMLOrg(t, ""), map[string]samlAttack{
		"unsigned":    {oidc.ReasonSAMLUnsigned, func(r *samltest.Response) { r.SignAssertion = false }},
		"SHA-1":       {oidc.ReasonSAMLSHA1, func(r *samltest.Response) { r.SHA1 = true }},
		"foreign key": {oidc.ReasonSAMLCertificate, func(r *samltest.Response) { r.Key = foreign }},
		"foreign key without key info": {
			oidc.ReasonSAMLSignature, func(r *samltest.Response) { r.Key, r.NoKeyInfo = foreign, true },
		},
		"foreign key with the trusted certificate": {oidc.ReasonSAMLSignature, func(r *samltest.Response) {
			r.Key = &samltest.Key{Private: foreign.Private, Certificate: r.Key.Certificate}
		}},
		"changed assertion": {oidc.ReasonSAMLSignature, afterSigning(rename)},
		"changed response": {oidc.ReasonSAMLSignature, func(r *samltest.Response) {
			r.SignResponse, r.SignAssertion, r.Tamper = true, false, rename
		}},
		"empty signature value": {oidc.ReasonSAMLSignature, afterSigning(func(root *etree.Element) {
			root.FindElement("//SignatureValue").SetText("")
		})},
		"signature in another namespace": {oidc.ReasonSAMLUnsigned, afterSigning(func(root *etree.Element) {
			root.FindElement("//Signature").CreateAttr("xmlns:ds", "urn:example:other")
		})},
	})
}

// The attacker holds a signed response for ada, and wants a copy that names the boss to be read instead. The cases include the
// eight variants from "On Breaking SAML" (Somorovsky et al., 2012).
func TestAttack68_signatureWrappingIsRejected(t *testing.T) {
	t.Parallel()
	forge := func(signed *etree.Element) *etree.Element {
		forged := signed.Copy()
		detachElement(forged.SelectElement("Signature"))
		forged.FindElement(".//NameID").SetText("boss@acme.example")
		return forged
	}
	// wrapAssertion takes the assertion apart. The edit gets the response without it, and adds the parts in its own way.
	wrapAssertion := func(reason oidc.Reason, edit func(root, signed, forged, signature *etree.Element)) samlAttack {
		return samlAttack{reason, afterSigning(func(root *etree.Element) {
			signed := root.SelectElement("Assertion")
			root.RemoveChild(signed)
			edit(root, signed, forge(signed), signed.SelectElement("Signature"))
		})}
	}
	// wrapResponse forges a signed response. The edit gets the original without its signature, which stays in the forgery.
	wrapResponse := func(reason oidc.Reason, edit func(root, original, signature *etree.Element)) samlAttack {
		return samlAttack{reason, func(r *samltest.Response) {
			r.SignResponse, r.SignAssertion = true, false
			r.Tamper = func(root *etree.Element) {
				original := root.Copy()
				detachElement(original.SelectElement("Signature"))
				root.FindElement("//NameID").SetText("boss@acme.example")
				root.CreateAttr("ID", "_forged")
				edit(root, original, root.SelectElement("Signature"))
			}
		}}
	}
	addAll := func(parent *etree.Element, children ...*etree.Element) *etree.Element {
		for _, child := range children {
			parent.AddChild(child)
		}
		return parent
	}
	const malformed, badSignature = oidc.ReasonSAMLMalformed, oidc.ReasonSAMLSignature
	type e = *etree.Element
	wantAttacksRefused(regiontest.NewSAMLOrg(t, ""), map[string]samlAttack{
		"original response in the signature": wrapResponse(malformed, func(_, original, sig e) { sig.AddChild(original) }),
		"original response before the signature": wrapResponse(malformed,
			func(root, original, _ e) { root.InsertChildAt(1, original) }),
		"only the signature of the response": wrapResponse(badSignature, func(_, _, _ e) {}),
		"forgery first": wrapAssertion(malformed, func(root, signed, forged, _ e) {
			forged.CreateAttr("ID", "_forged")
			addAll(root, forged, signed)
		}),
		"forgery last, with the same ID": wrapAssertion(malformed,
			func(root, signed, forged, _ e) { addAll(root, signed, forged) }),
		"original in the forgery": wrapAssertion(malformed,
			func(root, signed, forged, _ e) { addAll(root, addAll(forged, signed)) }),
		"signature in the forgery": wrapAssertion(malformed, func(root, signed, forged, sig e) {
			addAll(root, addAll(forged, sig), signed)
		}),
		"original in the signature": wrapAssertion(malformed, func(root, signed, forged, sig e) {
			addAll(root, addAll(forged, sig))
			sig.AddChild(signed)
		}),
		"original in Extensions": wrapAssertion(malformed, func(root, signed, forged, _ e) {
			addAll(root, addAll(etree.NewElement("samlp:Extensions"), signed), forged)
		}),
		"original in Object": wrapAssertion(malformed, func(root, signed, forged, sig e) {
			addAll(root, addAll(forged, sig))
			sig.CreateElement("ds:Object").AddChild(signed)
		}),
		"only the signature of the assertion": wrapAssertion(badSignature, func(root, _, forged, sig e) {
			addAll(root, addAll(forged, sig))
		}),
		"signature moved to the response": wrapAssertion(badSignature, func(root, _, forged, sig e) { addAll(root, sig, forged) }),
		"signature in Extensions": wrapAssertion(oidc.ReasonSAMLUnsigned, func(root, _, forged, sig e) {
			addAll(root, addAll(etree.NewElement("samlp:Extensions"), sig), forged)
		}),
		"second SignedInfo": wrapAssertion(badSignature, func(root, _, forged, sig e) {
			addAll(root, addAll(forged, addAll(sig, sig.SelectElement("SignedInfo").Copy())))
		}),
		"second Subject": wrapAssertion(badSignature, func(root, signed, forged, _ e) {
			addAll(root, addAll(signed, forged.SelectElement("Subject")))
		}),
		"forgery in a signed error": {oidc.ReasonSAMLUnsigned, func(r *samltest.Response) {
			failure := *r
			failure.Status, failure.SignResponse = []string{samltest.StatusPrefix + "Responder"}, true
			failure.Tamper = func(signed e) { r.Tamper = func(root e) { root.InsertChildAt(1, signed.Copy()) } }
			failure.XML()
			r.NameID, r.SignAssertion = "boss@acme.example", false
		}},
	})
}

// Comments are not signed. A parser that stops at one would sign in the holder of a longer address as ada.
func TestAttack69_markupCannotShortenNameID(t *testing.T) {
	t.Parallel()
	o := regiontest.NewSAMLOrg(t, "")
	o.MustSignIn()
	for name, c := range map[string]struct {
		reason oidc.Reason
		suffix string
	}{
		"comment":                {oidc.ReasonNewcomerDomain, "<!---->.evil.example"},
		"CDATA":                  {oidc.ReasonNewcomerDomain, "<![CDATA[.evil.example]]>"},
		"comment around":         {oidc.ReasonSAMLSignature, "<!--.evil.example-->"},
		"processing instruction": {oidc.ReasonSAMLSignature, "<?a .evil.example?>"},
	} {
		run(o, name, func(*testing.T) {
			b := o.NewBrowser()
			response := o.IdP.NewResponse(o.StartSAML(b))
			response.NameID += ".evil.example"
			document := strings.Replace(string(response.XML()), ".evil.example", c.suffix, 1)
			o.WantRefusal(b, o.PostSAML(b, base64.StdEncoding.EncodeToString([]byte(document))), c.reason)
		})
	}
}

func TestAttack70_failedResponsesAreNotTrusted(t *testing.T) {
	t.Parallel()
	setStatus := func(codes ...string) samlAttack {
		return samlAttack{oidc.ReasonProviderRefused, afterSigning(func(root *etree.Element) {
			parent := root.SelectElement("Status")
			detachElement(parent.SelectElement("StatusCode"))
			for _, code := range codes {
				parent = parent.CreateElement("samlp:StatusCode")
				parent.CreateAttr("Value", samltest.StatusPrefix+code)
			}
		})}
	}
	wantAttacksRefused(regiontest.NewSAMLOrg(t, ""), map[string]samlAttack{
		"denied":                    setStatus("Responder", "RequestDenied"),
		"success as the inner code": setStatus("Requester", "Success"),
		"no status":                 {oidc.ReasonSAMLMalformed, setStatus().change},
	})
}

func TestAttack71_responsesForOthersAreRejected(t *testing.T) {
	t.Parallel()
	o := regiontest.NewSAMLOrg(t, "")
	setup, otherOrigin := o.Connection.SAMLSetup, o.IdP.Settings().URL
	elsewhere := strings.Replace(setup.ACSURL, o.Server.URL, otherOrigin, 1)
	wantAttacksRefused(o, map[string]samlAttack{
		"issuer": {oidc.ReasonSAMLIssuer, func(r *samltest.Response) { r.Issuer += "/" }},
		"issuer of the assertion": {
			oidc.ReasonSAMLIssuer, beforeSigning("Issuer", func(e *etree.Element) { e.SetText("urn:example:other") }),
		},
		"destination":     {oidc.ReasonSAMLDestination, func(r *samltest.Response) { r.Destination = elsewhere }},
		"recipient":       {oidc.ReasonSAMLDestination, func(r *samltest.Response) { r.Recipient = elsewhere }},
		"no recipient":    {oidc.ReasonSAMLDestination, func(r *samltest.Response) { r.Recipient = "" }},
		"longer audience": {oidc.ReasonSAMLAudience, func(r *samltest.Response) { r.Audiences[0] += "0" }},
		"no audience":     {oidc.ReasonSAMLAudience, func(r *samltest.Response) { r.Audiences = nil }},
		"second restriction": {oidc.ReasonSAMLAudience, func(r *samltest.Response) {
			r.Audiences = append(r.Audiences, "urn:example:other")
		}},
	})
	run(o, "forged host", func(*testing.T) {
		b := o.NewBrowser()
		response := o.IdP.NewResponse(o.StartSAML(b))
		response.Destination, response.Recipient = elsewhere, elsewhere
		host, cookie := strings.TrimPrefix(otherOrigin, "https://"), o.CookiesMatching(b, "_tx_")[0]
		o.WantRefusal(b, o.Send(http.MethodPost, setup.ACSURL, regiontest.FormType,
			url.Values{oidc.SAMLResponseField: {response.Encode()}}.Encode(),
			"Host", host, "X-Forwarded-Host", host, "Cookie", cookie.String()), oidc.ReasonSAMLDestination)
	})
}

func TestAttack73_assertionMustBeCurrentAndComplete(t *testing.T) {
	t.Parallel()
	o := regiontest.NewSAMLOrg(t, "")
	const data = "Subject/SubjectConfirmation/SubjectConfirmationData"
	setTime := func(path, name string, offset time.Duration) samlAttack {
		return samlAttack{oidc.ReasonSAMLTime, beforeSigning(path, func(e *etree.Element) {
			e.CreateAttr(name, o.Ledger.Now().Add(offset).UTC().Format(time.RFC3339))
		})}
	}
	wantAttacksRefused(o, map[string]samlAttack{
		"old assertion in a new response": setTime(".", "IssueInstant", -time.Hour),
		"expired conditions":              setTime("Conditions", "NotOnOrAfter", -6*time.Minute),
		"future conditions":               setTime("Conditions", "NotBefore", time.Hour),
		"expired confirmation":            setTime(data, "NotOnOrAfter", -6*time.Minute),
		"endless confirmation": {oidc.ReasonSAMLTime, beforeSigning(data,
			func(e *etree.Element) { e.RemoveAttr("NotOnOrAfter") })},
		"not a bearer": {oidc.ReasonSAMLMalformed, beforeSigning(data+"/..", func(e *etree.Element) {
			e.CreateAttr("Method", "urn:oasis:names:tc:SAML:2.0:cm:holder-of-key")
		})},
		"no conditions":     {oidc.ReasonSAMLMalformed, beforeSigning("Conditions", detachElement)},
		"no authentication": {oidc.ReasonSAMLMalformed, beforeSigning("AuthnStatement", detachElement)},
	})
}

// If an unsigned ciphertext were decrypted, the reason for the refusal would depend on its plaintext.
func TestAttack81_onlySignedResponsesAreDecrypted(t *testing.T) {
	t.Parallel()
	o := regiontest.NewSAMLOrg(t, `"saml":{"encrypt_assertions":true}`)
	certificate, gcm := certificate(o), xmlenc.OAEP()
	gcm.BlockCipher = xmlenc.AES128GCM
	damage := func(root *etree.Element) {
		root.FindElement("//EncryptedData/CipherData/CipherValue").SetText(base64.StdEncoding.EncodeToString(make([]byte, 64)))
	}
	wantAttacksRefused(o, map[string]samlAttack{
		"CBC":         {oidc.ReasonSAMLEncryption, func(r *samltest.Response) { r.EncryptTo = certificate }},
		"damaged CBC": {oidc.ReasonSAMLEncryption, func(r *samltest.Response) { r.EncryptTo, r.Tamper = certificate, damage }},
		"GCM":         {oidc.ReasonSAMLEncryption, func(r *samltest.Response) { r.EncryptTo, r.Encrypter = certificate, gcm }},
		"damaged after signing": {oidc.ReasonSAMLSignature, func(r *samltest.Response) {
			r.EncryptTo, r.SignResponse, r.Tamper = certificate, true, damage
		}},
	})
}
