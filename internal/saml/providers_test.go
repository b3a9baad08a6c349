package saml_test

import (
	"cmp"
	"encoding/base64"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"
	"github.com/crewjam/saml/xmlenc"

	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
)

const (
	claims      = "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/"
	microsoft   = "http://schemas.microsoft.com/"
	entraGroups = microsoft + "ws/2008/06/identity/claims/groups"
	unspecified = "urn:oasis:names:tc:SAML:1.1:nameid-format:unspecified"
	ada         = "ada@acme.example"
	adaID       = "3f2c9a54-7b1e-4c0d-9e66-5a1d20c8b7f3"
)

// Fragments of metadata. See fixture.expand for the placeholders.
const (
	keyInfo     = `<KeyInfo xmlns="http://www.w3.org/2000/09/xmldsig#"><X509Data><X509Certificate>`
	endKeyInfo  = `</X509Certificate></X509Data></KeyInfo>`
	signingKey  = `<KeyDescriptor use="signing">` + keyInfo + `{key}` + endKeyInfo + `</KeyDescriptor>`
	otherKey    = `<KeyDescriptor use="signing">` + keyInfo + `{other}` + endKeyInfo + `</KeyDescriptor>`
	encryptsKey = `<KeyDescriptor use="encryption">` + keyInfo + `{other}` + endKeyInfo + `</KeyDescriptor>`
	bindings    = "urn:oasis:names:tc:SAML:2.0:bindings:"
	byRedirect  = `<SingleSignOnService Binding="` + bindings + `HTTP-Redirect" Location="{url}"/>`
	byPost      = `<SingleSignOnService Binding="` + bindings + `HTTP-POST" Location="{url}"/>`
	bySOAP      = `<SingleSignOnService Binding="` + bindings + `SOAP" Location="{url}/soap"/>`
	logout      = `<SingleLogoutService Binding="` + bindings + `HTTP-Redirect" Location="{url}/logout"/>`
	signature   = `<Signature xmlns="http://www.w3.org/2000/09/xmldsig#">` + keyInfo + `{other}` + endKeyInfo + `</Signature>`
	federation  = `<RoleDescriptor xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="fed:SecurityTokenServiceType" ` +
		`xmlns:fed="http://docs.oasis-open.org/wsfed/federation/200706">` + otherKey + `</RoleDescriptor>`
)

func entity(attributes, content string) string {
	return `<EntityDescriptor xmlns="urn:oasis:names:tc:SAML:2.0:metadata" entityID="{id}" ` + attributes + `>` + "\n" + content +
		"\n</EntityDescriptor>\n"
}

func role(attributes, content string) string {
	return `<IDPSSODescriptor protocolSupportEnumeration="urn:oasis:names:tc:SAML:2.0:protocol" ` + attributes + `>` + content +
		`</IDPSSODescriptor>`
}

// expand fills in the placeholders of metadata.
func (f *fixture) expand(metadata string) string {
	return strings.NewReplacer("{id}", f.idp.Settings().EntityID, "{url}", f.url+samltest.PathSSO,
		"{key}", base64.StdEncoding.EncodeToString(samltest.DefaultKey().Certificate),
		"{other}", base64.StdEncoding.EncodeToString(samltest.OtherKey().Certificate)).Replace(metadata)
}

// useDefaultNamespace removes the prefixes from an assertion, as Microsoft's products do.
func useDefaultNamespace(a *etree.Element) {
	a.CreateAttr("xmlns", a.RemoveAttr("xmlns:saml").Value)
	for _, e := range append(a.FindElements(".//*"), a) {
		e.Space = ""
	}
}

func addValueTypes(a *etree.Element) {
	for _, value := range a.FindElements(".//AttributeValue") {
		value.CreateAttr("xmlns:xs", "http://www.w3.org/2001/XMLSchema")
		value.CreateAttr("xmlns:xsi", "http://www.w3.org/2001/XMLSchema-instance")
		value.CreateAttr("xsi:type", "xs:string")
	}
}

// shape describes what an identity provider sends, and how it must be read. All people are made up.
type shape struct {
	entityID, metadata string
	validity           [2]time.Duration // of the conditions, in minutes from the time of issue
	respond            func(*samltest.Response)
	groupAttribute     string

	post, signed bool
	certificates int // defaults to 1
	problem      saml.Problem
	want         person
}

type person struct{ id, nameID, email, name, groups string }

var shapes = map[string]shape{
	"Entra ID": {
		metadata: "\uFEFF" + entity(`ID="_1"`, signature+federation+role("", signingKey+logout+byRedirect+byPost)),
		validity: [2]time.Duration{-5, 60}, groupAttribute: entraGroups,
		respond: func(r *samltest.Response) {
			r.NameID, r.EditAssertion = "ada_home.example#EXT#@acme.example", useDefaultNamespace
			r.Attributes = attributes(microsoft+"identity/claims/tenantid", "t", microsoft+"identity/claims/objectidentifier", adaID,
				microsoft+"identity/claims/displayname", "Ada Berg", claims+"givenname", "A", claims+"surname", "B",
				claims+"emailaddress", ada, claims+"name", r.NameID, entraGroups, "g1")
		},
		want: person{adaID, "ada_home.example#EXT#@acme.example", ada, "Ada Berg", "g1"},
	},
	"Okta": {
		metadata: entity("", role(`WantAuthnRequestsSigned="false"`, signingKey+byPost+byRedirect)),
		validity: [2]time.Duration{-5, 5}, groupAttribute: "groups",
		respond: func(r *samltest.Response) {
			r.SignResponse, r.NameIDFormat, r.EditAssertion = true, unspecified, addValueTypes
			r.Attributes = append(attributes("firstName", "Ada", "lastName", "Berg"),
				samltest.Attribute{Name: "groups", Values: []string{"Everyone", "Sales"}})
		},
		want: person{"", ada, ada, "Ada Berg", "Everyone,Sales"},
	},
	"Google": {
		metadata: entity(`validUntil="2020-01-01T00:00:00.000Z"`, role("", signingKey+byRedirect+byPost)),
		validity: [2]time.Duration{-5, 5},
		respond:  func(r *samltest.Response) { r.SignResponse, r.SignAssertion, r.NameIDFormat = true, false, "" },
		want:     person{nameID: ada, email: ada},
	},
	"JumpCloud": {
		entityID: "Acme at JumpCloud", metadata: entity("", role("", signingKey+byPost)), post: true,
		validity: [2]time.Duration{-5, 5},
		respond:  func(r *samltest.Response) { r.NameIDFormat = "urn:oasis:names:tc:SAML:1.0:nameid-format:unspecified" },
		want:     person{nameID: ada, email: ada},
	},
	"OneLogin": {
		entityID: "https://app.onelogin.com/saml/metadata/1", metadata: entity("", role("", signingKey+byPost+bySOAP)), post: true,
		validity: [2]time.Duration{-3, 3}, groupAttribute: "memberOf",
		respond: func(r *samltest.Response) {
			r.Attributes = attributes("User.email", ada, "User.FirstName", "Ada", "User.LastName", "Berg", "PersonImmutableID", "",
				"memberOf", "Staff;Sales")
		},
		want: person{"", ada, ada, "Ada Berg", "Staff,Sales"},
	},
	"OneLogin with SHA-1": {
		metadata: entity("", role("", signingKey+byRedirect)), validity: [2]time.Duration{-3, 3},
		respond: func(r *samltest.Response) { r.SHA1 = true }, problem: saml.WeakSignature,
	},
	"AD FS during a rollover": {
		metadata: entity("", signature+federation+`<SPSSODescriptor WantAssertionsSigned="true">`+otherKey+`</SPSSODescriptor>`+
			role("", encryptsKey+otherKey+signingKey+logout+byRedirect+byPost)), certificates: 2,
		validity: [2]time.Duration{0, 60},
		respond: func(r *samltest.Response) {
			r.Issued, r.NameID, r.NameIDFormat, r.EditAssertion = r.Issued.Add(3*time.Second), `ACME\ada`, "", useDefaultNamespace
			r.Attributes = attributes(claims+"emailaddress", ada, claims+"givenname", "Ada", claims+"surname", "Berg")
		},
		want: person{"", `ACME\ada`, ada, "Ada Berg", ""},
	},
	"AD FS without a claim rule": {
		metadata: entity("", role("", signingKey+byRedirect)), validity: [2]time.Duration{0, 60},
		respond: func(r *samltest.Response) { r.NameID = "" }, problem: saml.BadNameID,
	},
	"PingOne": {
		metadata: entity("", role("", signingKey+byPost+byRedirect)), validity: [2]time.Duration{-1, 5},
		respond: func(r *samltest.Response) {
			r.NameID, r.NameIDFormat, r.Attributes = adaID, "", attributes("saml_subject", adaID)
			r.EditAssertion = func(a *etree.Element) {
				a.SelectElement("AuthnStatement").CreateAttr("SessionNotOnOrAfter", r.Issued.Add(5*time.Minute).Format(time.RFC3339))
			}
		},
		want: person{nameID: adaID},
	},
	"PingFederate": {
		metadata: entity(`cacheDuration="PT1440M"`, role("", otherKey+signingKey+byRedirect)), certificates: 2,
		validity: [2]time.Duration{-5, 5},
		respond:  func(r *samltest.Response) { r.NoKeyInfo, r.Destination = true, "" },
		want:     person{nameID: ada, email: ada},
	},
	"Shibboleth": {
		metadata: `<!-- Example metadata --><EntitiesDescriptor>` + entity("", `<SPSSODescriptor/>`) + entity("",
			role("", `<Extensions/><KeyDescriptor>`+keyInfo+"\n  {key}\n"+endKeyInfo+`</KeyDescriptor>`+encryptsKey+
				`<SingleSignOnService Binding="urn:mace:shibboleth:1.0:profiles:AuthnRequest" Location="{url}/old"/>`+byRedirect)+
				`<AttributeAuthorityDescriptor>`+otherKey+`</AttributeAuthorityDescriptor>`) + `</EntitiesDescriptor>`,
		validity: [2]time.Duration{0, 5},
		respond: func(r *samltest.Response) {
			encrypt(r)
			gcm := xmlenc.OAEP()
			gcm.BlockCipher = xmlenc.AES128GCM
			r.SignAssertion, r.Encrypter, r.NameID, r.NameIDFormat = false, gcm, "_9f1c", samltest.FormatTransient
			r.Attributes = attributes("urn:oasis:names:tc:SAML:attribute:subject-id", "k7@acme.example",
				"urn:oid:0.9.2342.19200300.100.1.3", ada, "urn:oid:2.5.4.42", "Ada", "urn:oid:2.5.4.4", "Berg")
		},
		want: person{"k7@acme.example", "", ada, "Ada Berg", ""},
	},
	"Keycloak": {
		metadata: entity("", role(`WantAuthnRequestsSigned="true"`, signingKey+logout+byPost+byRedirect+bySOAP)), signed: true,
		validity: [2]time.Duration{0, 1}, groupAttribute: "Role",
		respond: func(r *samltest.Response) {
			r.SignResponse, r.SignAssertion, r.NameID, r.NameIDFormat = true, false, "G-"+adaID, samltest.FormatPersistent
			r.Attributes = attributes("Role", "view-profile", "email", ada, "Role", "sales")
		},
		want: person{"", "G-" + adaID, ada, "", "view-profile,sales"},
	},
}

func TestProviders_metadataAndResponsesAreUnderstood(t *testing.T) {
	for name, s := range shapes {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.idp.Change(func(settings *samltest.Settings) { settings.EntityID = cmp.Or(s.entityID, settings.EntityID) })
			p, err := saml.ParseMetadata([]byte(f.expand(s.metadata)))
			if err != nil || p.SSOURL != f.url+samltest.PathSSO || p.PostRequests != s.post || p.SignRequests != s.signed ||
				len(p.Certificates) != max(s.certificates, 1) ||
				!slices.Contains(p.Certificates, string(samltest.DefaultKey().Certificate)) {
				t.Fatalf("%q, post %t, signed %t, %d certificates, %v", p.SSOURL, p.PostRequests, p.SignRequests, len(p.Certificates), err)
			}
			f.sp.Provider = p
			assertion, err := f.verify(f.respond(s.respond, s.setValidity).Encode())
			var profile saml.Profile
			if err == nil {
				profile, err = assertion.Profile(saml.Overrides{})
			}
			if problemOf(err) != s.problem {
				t.Fatalf("%#v, want %q", err, s.problem)
			} else if err != nil {
				return
			}
			got := person{id: profile.ID.Value, nameID: profile.NameID, email: profile.Email.Value, name: profile.Name.Value}
			if s.groupAttribute != "" {
				groups, _ := assertion.Groups(s.groupAttribute)
				got.groups = strings.Join(groups, ",")
			}
			if got != s.want {
				t.Errorf("%+v, want %+v", got, s.want)
			}
		})
	}
}

func (s shape) setValidity(r *samltest.Response) {
	edit := r.EditAssertion
	r.EditAssertion = func(a *etree.Element) {
		for i, name := range []string{"NotBefore", "NotOnOrAfter"} {
			a.SelectElement("Conditions").CreateAttr(name, r.Issued.Add(s.validity[i]*time.Minute).Format("2006-01-02T15:04:05.000Z"))
		}
		if edit != nil {
			edit(a)
		}
	}
}
