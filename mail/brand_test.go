package mail_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"html"
	"image"
	"image/png"
	netmail "net/mail"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/ui"
	"domicile/mail"
	"domicile/mail/mailtest"
)

// An email uses its organization's brand. The brand name is escaped wherever it appears, and the logo is embedded.
func TestSend_usesOrganizationBrand(t *testing.T) {
	var file bytes.Buffer
	if err := png.Encode(&file, image.NewGray(image.Rect(0, 0, 400, 100))); err != nil {
		t.Fatal(err)
	}
	logo := file.String()
	name := `Müller <b>"&" Söhne</b>, it@mueller.example`
	logoAttrs := `src="data:image/png;base64,` + base64.StdEncoding.EncodeToString(file.Bytes()) + `" width="160" height="40"`
	for organization, c := range map[string]struct {
		ui.BrandSettings
		from     string
		has, not string
	}{
		"all":      {ui.BrandSettings{Name: name, Logo: logo}, name, logoAttrs, "<b>"},
		"name":     {ui.BrandSettings{Name: `Big "A", <a@b.example>`}, `Big "A", <a@b.example>`, "&lt;a@b.example&gt;", "<img"},
		"wordmark": {ui.BrandSettings{Logo: logo}, "Acme", `alt="Acme"`, "Harbour"},
		"drawing":  {ui.BrandSettings{Logo: "<svg/>"}, "Acme", ">Acme</p>", "<img"},
		"pale":     {ui.BrandSettings{Color: "#ffcc00"}, "Domicile", "color:#000000", "<img"},
		"":         {ui.BrandSettings{}, "Domicile", "color:#ffffff", "<img"},
	} {
		region, err := ui.NewBrand(ui.BrandSettings{Name: "Harbour", Logo: logo})
		if err != nil {
			t.Fatal(err)
		}
		sink, l := new(mailtest.Sink), testMessage()
		l.Organization = directory.OrganizationID(organization)
		l.Button = mail.Button{Title: "Go", URL: "https://us.example.com/"}
		s := newSender(t, mail.Config{
			Server: startSMTPServer(t, sink.Server(), false), Security: mail.None,
			Brand: func(_ context.Context, id string) *ui.Brand {
				if id != organization {
					t.Errorf("requested the brand of %q, want %q", id, organization)
				}
				return region.ForOrganization(id, "Acme", c.BrandSettings)
			},
		})
		if err := s.Send(t.Context(), l); err != nil {
			t.Fatal(err)
		}
		got := sink.Messages()[0]
		if from, err := got.Header.AddressList("From"); err != nil || len(from) != 1 ||
			*from[0] != (netmail.Address{Name: c.from, Address: "no-reply@us.example.com"}) {
			t.Errorf("%s: from %v: %v", organization, from, err)
		}
		if !strings.Contains(got.HTML, c.has) || strings.Contains(got.HTML, c.not) ||
			!strings.Contains(html.UnescapeString(got.HTML), c.Name) || !strings.Contains(got.Body, c.Name) {
			t.Errorf("%s: want %s and no %s in\n%s\n%s", organization, c.has, c.not, got.Body, got.HTML)
		}
	}
}
