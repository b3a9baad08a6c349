package mail_test

import (
	"context"
	"strings"
	"testing"

	"domicile/internal/ui"
	"domicile/mail"
	"domicile/mail/mailtest"
)

func TestSend_linksToGuide(t *testing.T) {
	const origin = "https://us.example.com"
	branded := ui.Domicile.ForOrganization("ID", "Acme", ui.BrandSettings{Name: "Acme"})
	for name, c := range map[string]struct {
		brand                 *ui.Brand
		guide                 ui.Guide
		language, label, path string
	}{
		"region's brand":       {ui.Domicile, "docs/customers/teams.md#roles", "en", "Read the guide", "/guides/teams.html#roles"},
		"organization's brand": {branded, "docs/customers/teams.md", "de", "Anleitung lesen (Englisch)", "/guides/for/ID/teams.html"},
		"no guide":             {brand: branded, language: "en"},
		"hidden guides":        {brand: ui.Domicile.WithoutGuides(), guide: "docs/customers/teams.md", language: "en"},
	} {
		sink, email := new(mailtest.Sink), testMessage()
		email.Guide, email.Language = c.guide, ui.New().LanguageFor(c.language, "")
		s := newSender(t, mail.Config{
			Server: startSMTPServer(t, sink.Server(), false), Security: mail.None, Origin: origin,
			Brand: func(context.Context, string) *ui.Brand { return c.brand },
		})
		if err := s.Send(t.Context(), email); err != nil {
			t.Fatal(err)
		}
		got := sink.Messages()[0]
		if c.path == "" {
			if strings.Contains(got.Body+got.HTML, "guide") {
				t.Errorf("%s: the email links to a guide:\n%s\n%s", name, got.Body, got.HTML)
			}
			continue
		}
		isInText := strings.Contains(got.Body, c.label+":\n    "+origin+c.path+"\n")
		isInHTML := strings.Contains(got.HTML, `href="`+origin+c.path+`"`) && strings.Contains(got.HTML, c.label+"</a>")
		if !isInText || !isInHTML {
			t.Errorf("%s: want %q with %s in\n%s\n%s", name, c.label, c.path, got.Body, got.HTML)
		}
	}
}
