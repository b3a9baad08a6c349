package ui

import (
	"io/fs"
	"regexp"
	"strings"
	"testing"
	"time"

	"domicile/internal/message"
)

// translatedString matches the string literals that templates pass to a translation function.
var translatedString = regexp.MustCompile(`[{(](?:t|bold) "((?:[^"\\]|\\.)*)"`)

// Every string in the templates, and every label, is translated into every language.
func TestTexts_areTranslated(t *testing.T) {
	pages, found := New(), 0
	for _, file := range append(must(fs.Glob(templates, "templates/*.html")),
		must(fs.Glob(templates, "templates/console/*.html"))...) {
		for _, match := range translatedString.FindAllStringSubmatch(string(must(fs.ReadFile(templates, file))), -1) {
			found++
			for _, l := range pages.Languages()[1:] {
				if !l.Has(match[1]) {
					t.Errorf("%s: translations/%s has no %q", file, l.Code, match[1])
				}
			}
		}
	}
	if found < 50 {
		t.Errorf("found only %d strings", found)
	}
	for _, table := range []map[string]string{labels, valueLabels, scimLabels, roleNames, sourceNames, {"": "yes", "-": "no"}} {
		for _, text := range table {
			for _, l := range pages.Languages()[1:] {
				if !l.Has(text) {
					t.Errorf("translations/%s has no %q", l.Code, text)
				}
			}
		}
	}
}

// A translation has the same format verbs as the original, in the same order. Named placeholders may appear in any
// order.
func TestTranslations_keepPlaceholders(t *testing.T) {
	values := regexp.MustCompile(`%[a-z]`)
	names := regexp.MustCompile(`\{[a-z]+\}`)
	for _, l := range New().Languages() {
		for english, forms := range l.texts {
			for name, text := range forms {
				if got, want := values.FindAllString(text, -1), values.FindAllString(english, -1); strings.Join(got,
					"") != strings.Join(want, "") {
					t.Errorf("%s: %q (%s) has the verbs %q, want %q", l.Code, text, name, got, want)
				}
				for _, value := range append(names.FindAllString(text, -1), names.FindAllString(english, -1)...) {
					if !strings.Contains(text, value) || !strings.Contains(english, value) {
						t.Errorf("%s: %q (%s) and its original do not both have %s", l.Code, text, name, value)
					}
				}
			}
		}
	}
}

// If a string has plural forms in another language, it must also have them in English, so that no page says "1
// requests".
func TestTranslations_haveEnglishPluralForms(t *testing.T) {
	languages := New().Languages()
	for _, l := range languages[1:] {
		for english, forms := range l.texts {
			if forms["one"] != "" && !languages[0].Has(english) {
				t.Errorf("translations/en has no singular form of %q", english)
			}
		}
	}
}

func TestLanguage_formatsDatesAndDurations(t *testing.T) {
	german := New().LanguageFor("de", "")
	english := New().LanguageFor("en", "")
	end := time.Date(2027, 1, 11, 0, 0, 0, 0, time.UTC)
	for got, want := range map[string]string{
		english.FormatLastDay(end): "Jan 10, 2027", german.FormatLastDay(end): "10.01.2027",
		english.FormatDate(end):               "Jan 11, 2027",
		english.FormatDuration(7 * 24 * 3600): "7 days", german.FormatDuration(24 * 3600): "1 Tag",
		english.FormatDuration(12 * 3600): "12 hours", english.FormatDuration(5400): "90 minutes",
		english.FormatDuration(61): "61 seconds",
	} {
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestLanguage_Text(t *testing.T) {
	pages := New()
	for _, c := range []struct {
		chosen, accept, english string
		values                  []any
		want                    string
	}{
		{"", "", "%d people", []any{1}, "1 person"},
		{"", "", "%d people", []any{12345}, "12,345 people"},
		{"", "de-AT, en;q=0.5", "%d people", []any{1}, "1 Benutzer"},
		{"", "de-AT, en;q=0.5", "%d people", []any{12345}, "12.345 Benutzer"},
		{"de", "en", "%d people", []any{0}, "0 Benutzer"},
		{"en", "de", "%d people", []any{0}, "0 people"},
		{"", "sv, ;;q", "100 % unknown", nil, "100 % unknown"},
		{"xx", "", "%s is here", []any{"%d <b>"}, "%d <b> is here"},
	} {
		if got := pages.LanguageFor(c.chosen, c.accept).Text(c.english, c.values...); got != c.want {
			t.Errorf("%q of %q, %q: %q, want %q", c.english, c.chosen, c.accept, got, c.want)
		}
	}
}

// API messages are translated into the user's language, including their arguments.
func TestLanguage_Translate(t *testing.T) {
	german := New().LanguageFor("de", "")
	english := New().LanguageFor("en", "")
	for _, test := range []struct {
		language *Language
		message  message.Message
		want     string
	}{
		{
			german, message.New("%d of %d users would lose access", uint32(12345), 20000),
			"12.345 von 20.000 Benutzern verlieren Zugriff",
		},
		{german, message.New("group %q is empty", `%d "x" <b>`), `Die Gruppe "%d \"x\" <b>" ist leer`},
		{german, message.New("%v", message.Errorf("group %q is empty", "name")), `Die Gruppe "name" ist leer`},
		{german, message.New("not translated: %d %%", 1000), "not translated: 1000 %"},
		{
			german, message.New("%s must be at most %d characters", message.Field("display_name"), 300),
			"„Name“ darf höchstens 300 Zeichen haben",
		},
		{german, message.FromText(`webhook "x" not found`), `Webhook "x" gibt es hier nicht`},
		{german, message.FromText(`team "x" not found`), `Es gibt kein Team "x"`},
		{german, message.FromText("not translated: 100 %"), "not translated: 100 %"},
		{english, message.New("%s must be in the future", message.Field("expires_at")), "“Expires on” must be in the future"},
		{
			english, message.New("%s must be between %d and %d", message.Field("request_rate"), -1, 1000000),
			"“Requests per second” must be between -1 and 1,000,000",
		},
		{
			english, message.New("%s must be later than %s", message.Field("until"), message.Field("since")),
			"“To” must be later than “From”",
		},
		{english, message.New("%s %q not found", "role", "x"), `role "x" not found`},
		{
			english, message.New("%d user names are already taken by other users: %s", 1, "x"),
			"1 user name is already taken by another user: x",
		},
	} {
		if got := test.language.Translate(test.message); got != test.want {
			t.Errorf("%s: Translate(%q) = %q, want %q", test.language.Code, test.message, got, test.want)
		}
	}
}

func TestGerman_hasOneTermForUsers(t *testing.T) {
	synonym := regexp.MustCompile(`(?i)\b(person|personen\w*|nutzer\w*|anwender\w*)\b`)
	for _, forms := range New().LanguageFor("de", "").texts {
		for _, text := range forms {
			for _, word := range synonym.FindAllString(text, -1) {
				if !strings.HasPrefix(word, "personenbezogen") { // the legal term for personal data
					t.Errorf("%q says %q instead of “Benutzer”", text, word)
				}
			}
		}
	}
}

func TestTranslateText_translatesStoredSCIMErrors(t *testing.T) {
	german := New().LanguageFor("de", "")
	for english, want := range map[string]string{
		`userName "a list" is already taken by another User`:       `userName "a list" wird bereits von einem anderen Benutzer verwendet`,
		`operation 2 of 3: id is read-only and cannot be modified`: `Operation 2 von 3: id ist schreibgeschützt und kann nicht geändert werden`,
		`path "a b", at character 1: User has no attribute "a"`:    `Pfad "a b", bei Zeichen 1: User hat kein Attribut "a"`,
		`emails must be a list (and 4 more like it)`:               `emails muss eine Liste sein (und 4 ähnliche)`,
	} {
		if got := german.TranslateText(english); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestLanguage_namesBrowsersAndChangedAttributes(t *testing.T) {
	german := New().Languages()[1]
	for got, want := range map[string]string{
		german.formatBrowser("Chrome on Linux"):       "Chrome unter Linux",
		german.formatBrowser("Firefox"):               "Firefox",
		german.formatSyncChanges([]string{"members"}): "",
		german.formatSyncChanges([]string{
			"displayName", "name", "nickName", enterpriseSchema + "department", "urn:acme:User:floor",
		}): "Name, Spitzname, Abteilung, floor",
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
