package api_test

import (
	"cmp"
	"net/http"
	"strings"
	"testing"

	"domicile/test/product/regiontest"
)

// Every operation that reads a request body must reject malformed and oversized bodies without changing anything.
func TestAPI_rejectsInvalidBodies(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	largerLimits := map[string]int{"previewAccess": 8 << 20, "putAccess": 8 << 20}
	emptyBodyStatus := map[string]int{"startHandover": http.StatusNotFound} // The body is valid, but the fixture replaces no provider.
	for _, r := range regiontest.APIRoutes() {
		if r.Request == nil {
			continue
		}
		t.Run(r.ID, func(t *testing.T) {
			env.T = t
			emptyBody := regiontest.AdminRequest{Method: r.Method, Path: expandPath(f, r.Path), ContentType: "application/json"}
			want := map[bool]int{false: http.StatusBadRequest, true: cmp.Or(emptyBodyStatus[r.ID], r.Status, http.StatusOK)}[r.OptionalBody]
			checkUnchanged := newUnchangedStateCheck(env, f)
			if got := env.Do(emptyBody); got.Status != want {
				t.Errorf("empty body: status %d, want %d: %s", got.Status, want, got.Body)
			}
			if r.OptionalBody { // The request was valid, and has changed the state.
				checkUnchanged = newUnchangedStateCheck(env, f)
			}
			defer checkUnchanged()
			tooLarge := `{"a":"` + strings.Repeat("x", max(2<<20, largerLimits[r.ID])) + `"}`
			for name, test := range map[string]struct {
				regiontest.AdminRequest
				want int
			}{
				"truncated JSON": {regiontest.AdminRequest{Body: `{"a":`}, http.StatusBadRequest},
				"a list":         {regiontest.AdminRequest{Body: `[]`}, http.StatusBadRequest},
				"unknown field":  {regiontest.AdminRequest{Body: `{"colour":"blue"}`}, http.StatusBadRequest},
				"not UTF-8":      {regiontest.AdminRequest{Body: "{\"\xff\":1}"}, http.StatusBadRequest},
				"two values":     {regiontest.AdminRequest{Body: `{}{}`}, http.StatusBadRequest},
				"a form": {
					regiontest.AdminRequest{Body: "a=b", ContentType: "application/x-www-form-urlencoded"},
					http.StatusUnsupportedMediaType,
				},
				"too large": {
					regiontest.AdminRequest{Body: tooLarge}, http.StatusRequestEntityTooLarge,
				},
			} {
				test.Method, test.Path = r.Method, expandPath(f, r.Path)
				if got := env.Do(test.AdminRequest); got.Status != test.want {
					t.Errorf("%s: status %d, want %d: %s", name, got.Status, test.want, got.Body)
				}
			}
		})
	}
}
