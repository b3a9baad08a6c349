package httpapi

import (
	"net/http"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/httpapi/pages"
	"domicile/internal/ui"
)

// meanwhile compares a form with the page as it is now. What its sender did not touch keeps what others have put there since. A field that they and
// others changed is refused: the page then shows both, and sending it again means it.
func (a *server) meanwhile(c *gin.Context, all []pages.Page, page *pages.Page, v *pages.Visit) error {
	now := *v
	now.Form = nil
	data, err := page.Show(&now)
	if err != nil {
		return nil //nolint:nilerr // what the form is about is gone: whoever acts on it says so
	}
	forms, err := a.pages.Forms(v.Language, a.pageOf(c, all, page, &now, ui.Console{File: page.File, Data: data}))
	if err != nil {
		return err
	}
	for _, form := range forms {
		if !form.Is(v.Form) {
			continue
		}
		untouched, both := form.Merge(v.Form)
		v.Untouched = untouched
		var faults []error
		for _, field := range both {
			if there := form.Words(field); there != "" {
				faults = append(faults, directory.Errorf(directory.KindConflict, field, "somebody has changed this to “%s” in the meantime: submit the form again to replace it", there))
			} else {
				faults = append(faults, directory.Errorf(directory.KindConflict, field, "somebody has removed this value in the meantime: submit the form again to replace it"))
			}
		}
		return directory.Together(faults...)
	}
	return nil
}

// showRefused shows a page with why a form or a search was refused.
func (a *server) showRefused(c *gin.Context, all []pages.Page, page *pages.Page, v *pages.Visit, err error, there string) error {
	data, again := page.Show(v)
	if again != nil {
		return err
	}
	if there != "" {
		there = v.URL(there)
	}
	r := refusalOf(err)
	faults := []ui.Fault{{Field: r.field, Text: r.translate(v.Language)}}
	for _, other := range r.also {
		faults = append(faults, ui.Fault{Field: other.Field, Text: ui.Sentence(v.Language.Translate(other.Message()))})
	}
	return a.show(c, r.status, a.pageOf(c, all, page, v, ui.Console{
		File: page.File, Faults: faults, There: there, Typed: v.Form, Data: data,
		Keep: func(field, secret string) string { return a.Console.KeepTyped(secret, keptAbout(c, v, field)...) },
	}))
}

// showTyped shows a page with what was typed into one of its forms.
func (a *server) showTyped(c *gin.Context, all []pages.Page, page *pages.Page, v *pages.Visit) error {
	v.Form.Del("back")
	data, err := page.Show(v)
	if err != nil {
		return err
	}
	return a.show(c, http.StatusOK, a.pageOf(c, all, page, v, ui.Console{File: page.File, Typed: v.Form, Data: data}))
}

// openKept puts the secrets into a form that were typed before it was refused, where nobody has typed others.
func (a *server) openKept(c *gin.Context, v *pages.Visit) {
	for _, kept := range v.Form[ui.FieldKept] {
		field, sealed, _ := strings.Cut(kept, " ")
		if secret := a.Console.TypedBefore(sealed, keptAbout(c, v, field)...); secret != "" && v.Form.Get(field) == "" {
			v.Form.Set(field, secret)
		}
	}
	v.Form.Del(ui.FieldKept)
}

// keptAbout says for whom and where a secret is kept.
func keptAbout(c *gin.Context, v *pages.Visit, field string) []string {
	return []string{v.Caller.Actor, c.Request.URL.Path, field}
}
