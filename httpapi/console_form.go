package httpapi

import (
	"net/http"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/console"
	"domicile/fsm/directory"
	"domicile/internal/ui"
)

// mergeConcurrentEdits merges a submitted form with any changes that other users have made since the page was loaded.
// Fields that the user did not edit keep their current values. If both sides changed the same field, the result is a
// conflict error. The page then shows both values, and resubmitting the form overwrites the other user's change.
func (srv *server) mergeConcurrentEdits(c *gin.Context, all []console.Page, page *console.Page, req *console.Request) error {
	current := *req
	current.Form, current.AllowProbe = nil, nil // a slow identity provider must not delay the action
	data, err := page.Show(&current)
	if err != nil {
		return nil // the resource was deleted; let the form's action report the error
	}
	forms, err := srv.pages.RenderForms(req.Language,
		srv.wrapInLayout(c, all, page, &current, ui.Console{File: page.File, Data: data}))
	if err != nil {
		return err
	}
	for _, form := range forms {
		if !form.Matches(req.Form) {
			continue
		}
		untouched, conflicts := form.MergeSubmission(req.Form)
		req.Untouched = untouched
		var errs []error
		for _, field := range conflicts {
			if value := form.DisplayValue(field); value != "" {
				errs = append(errs,
					directory.Errorf(directory.KindConflict, field,
						"someone else changed this value to “%s” while you were editing. Submit the form again to overwrite their change", value))
			} else {
				errs = append(errs,
					directory.Errorf(directory.KindConflict, field,
						"someone else removed this value while you were editing. Submit the form again to save your value"))
			}
		}
		return directory.JoinErrors(errs...)
	}
	return nil
}

// renderPageWithErrors renders a page with the errors of a rejected form or search. If conflictLink is not empty, it is
// the path of the resource that caused the conflict.
func (srv *server) renderPageWithErrors(
	c *gin.Context, all []console.Page, page *console.Page, req *console.Request, err error, conflictLink string,
) error {
	data, loadErr := page.Show(req)
	if loadErr != nil {
		return err
	}
	if conflictLink != "" {
		conflictLink = req.URL(conflictLink)
	}
	httpErr := toHTTPError(err)
	fieldErrors := []ui.FormError{{Field: httpErr.field, Text: httpErr.translate(req.Language)}}
	if httpErr.status == http.StatusConflict { // Other errors list IDs for the reader to choose from.
		fieldErrors[0].Text = req.ReplaceIDsWithNames(all, fieldErrors[0].Text)
	}
	for _, other := range httpErr.others {
		fieldErrors = append(fieldErrors, ui.FormError{
			Field: other.Field, Text: ui.ToSentence(req.Language.Translate(other.Message())),
		})
	}
	return srv.render(c, httpErr.status, srv.wrapInLayout(c, all, page, req, ui.Console{
		File: page.File, Errors: fieldErrors, ConflictURL: conflictLink, Submitted: req.Form, Data: data,
		SealSecret: func(field, secret string) string {
			return srv.Console.SealFormSecret(secret, formSecretScope(c, req, field)...)
		},
	}))
}

// renderPageWithInput renders a page with the submitted values filled into one of its forms.
func (srv *server) renderPageWithInput(c *gin.Context, all []console.Page, page *console.Page, req *console.Request) error {
	req.Form.Del("back")
	data, err := page.Show(req)
	if err != nil {
		return err
	}
	return srv.render(c, http.StatusOK,
		srv.wrapInLayout(c, all, page, req, ui.Console{File: page.File, Submitted: req.Form, Data: data}))
}

// restoreFormSecrets restores the secret fields that the user filled in before the form was rejected. Newly entered
// values take precedence.
func (srv *server) restoreFormSecrets(c *gin.Context, req *console.Request) {
	for _, entry := range req.Form[ui.FieldKept] {
		field, sealed, _ := strings.Cut(entry, " ")
		if secret := srv.Console.OpenFormSecret(sealed, formSecretScope(c, req, field)...); secret != "" &&
			req.Form.Get(field) == "" {
			req.Form.Set(field, secret)
		}
	}
	req.Form.Del(ui.FieldKept)
}

// formSecretScope returns the values that a sealed form secret is bound to: the actor, the page and the field.
func formSecretScope(c *gin.Context, req *console.Request, field string) []string {
	return []string{req.Caller.Actor, c.Request.URL.Path, field}
}
