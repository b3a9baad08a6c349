package httpapi

import (
	"net/http"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/httpapi/pages"
	"domicile/internal/ui"
)

// mergeConcurrentEdits compares a submitted form with the current state of the page. Fields that the user did not edit
// keep any changes that others have made since the page was loaded. If the user and someone else changed the same
// field, it returns a conflict. The page then shows both values, and submitting the form again overwrites the other
// change.
func (a *server) mergeConcurrentEdits(c *gin.Context, all []pages.Page, page *pages.Page, v *pages.Request) error {
	current := *v
	current.Form = nil
	data, err := page.Show(&current)
	if err != nil {
		return nil // the resource no longer exists, which the action itself reports
	}
	forms, err := a.pages.Forms(v.Language, a.withLayout(c, all, page, &current, ui.Console{File: page.File, Data: data}))
	if err != nil {
		return err
	}
	for _, form := range forms {
		if !form.Matches(v.Form) {
			continue
		}
		untouched, conflicts := form.Merge(v.Form)
		v.Untouched = untouched
		var errs []error
		for _, field := range conflicts {
			if value := form.DisplayValue(field); value != "" {
				errs = append(errs,
					directory.Errorf(directory.KindConflict, field,
						"someone else changed this value to “%s” while you were editing; submit the form again to overwrite it", value))
			} else {
				errs = append(errs,
					directory.Errorf(directory.KindConflict, field,
						"someone else removed this value while you were editing; submit the form again to save your value"))
			}
		}
		return directory.JoinErrors(errs...)
	}
	return nil
}

// renderPageWithErrors renders a page with the errors of a rejected form or search. If conflictLink is not empty, it is
// the path of the resource that caused the conflict.
func (a *server) renderPageWithErrors(
	c *gin.Context, all []pages.Page, page *pages.Page, v *pages.Request, err error, conflictLink string,
) error {
	data, loadErr := page.Show(v)
	if loadErr != nil {
		return err
	}
	if conflictLink != "" {
		conflictLink = v.URL(conflictLink)
	}
	r := toHTTPError(err)
	fieldErrors := []ui.FormError{{Field: r.field, Text: r.translate(v.Language)}}
	for _, other := range r.also {
		fieldErrors = append(fieldErrors, ui.FormError{
			Field: other.Field, Text: ui.ToSentence(v.Language.Translate(other.Message())),
		})
	}
	return a.render(c, r.status, a.withLayout(c, all, page, v, ui.Console{
		File: page.File, Faults: fieldErrors, There: conflictLink, Typed: v.Form, Data: data,
		Keep: func(field, secret string) string {
			return a.Console.SealFormSecret(secret, formSecretScope(c, v, field)...)
		},
	}))
}

// renderPageWithInput renders a page with the submitted values filled into one of its forms.
func (a *server) renderPageWithInput(c *gin.Context, all []pages.Page, page *pages.Page, v *pages.Request) error {
	v.Form.Del("back")
	data, err := page.Show(v)
	if err != nil {
		return err
	}
	return a.render(c, http.StatusOK, a.withLayout(c, all, page, v, ui.Console{File: page.File, Typed: v.Form, Data: data}))
}

// restoreFormSecrets restores the secrets that the user entered before the form was rejected, unless the user has
// entered new ones.
func (a *server) restoreFormSecrets(c *gin.Context, v *pages.Request) {
	for _, entry := range v.Form[ui.FieldKept] {
		field, sealed, _ := strings.Cut(entry, " ")
		if secret := a.Console.OpenFormSecret(sealed, formSecretScope(c, v, field)...); secret != "" &&
			v.Form.Get(field) == "" {
			v.Form.Set(field, secret)
		}
	}
	v.Form.Del(ui.FieldKept)
}

// formSecretScope returns the actor, page and field that a sealed form secret is bound to.
func formSecretScope(c *gin.Context, v *pages.Request, field string) []string {
	return []string{v.Caller.Actor, c.Request.URL.Path, field}
}
