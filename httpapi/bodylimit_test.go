package httpapi_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"

	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

// Reading this body fails with another error than that of the limit.
func unreadableBody() io.Reader { return iotest.ErrReader(io.ErrUnexpectedEOF) }

func TestBodyLimit_rejectsDeclaredLengthWithoutReading(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	base, token := "/scim/v2/"+string(f.ID), env.CreateSCIMToken(f.ID)
	for _, c := range []struct {
		path, token string
		length      int64
		status      int
	}{
		{base + "/Groups", token, 32<<20 + 1, http.StatusRequestEntityTooLarge},
		{base + "/Groups", token, 32 << 20, http.StatusBadRequest},
		{base + "/Groups", "wrong", 32<<20 + 1, http.StatusUnauthorized},
		{base + "/Users", token, 1<<20 + 1, http.StatusRequestEntityTooLarge},
		{base + "/users", token, 1<<20 + 1, http.StatusRequestEntityTooLarge},
		{base + "/Bulk", token, 1<<20 + 1, http.StatusRequestEntityTooLarge},
		{"/api/v1/organizations", regiontest.OperatorToken, 64<<10 + 1, http.StatusRequestEntityTooLarge},
	} {
		r := httptest.NewRequest(http.MethodPost, env.Server.URL+c.path, unreadableBody())
		r.ContentLength = c.length
		r.Header.Set("Content-Type", "application/json")
		r.Header.Set("Authorization", "Bearer "+c.token)
		w := httptest.NewRecorder()
		env.Server.Config.Handler.ServeHTTP(w, r)
		if closes := w.Header().Get("Connection") == "close"; w.Code != c.status || c.status == http.StatusRequestEntityTooLarge && !closes {
			t.Errorf("%s with %d bytes: %d %v %s", c.path, c.length, w.Code, w.Header(), w.Body)
		}
	}
}

func TestLargeGroup_isNotDelayedByStalledUploadsOfAnotherOrganization(t *testing.T) {
	env := regiontest.NewSCIMEnv(t)
	slow, token := env.CreateOrganization(directory.ProfileInterop)
	padding := strings.Repeat(" ", 1<<20+1)
	for range 2 {
		body, upload := io.Pipe()
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, env.BaseURL(slow)+"/Groups", body)
		r.Header.Set("Authorization", "Bearer "+token)
		done := make(chan struct{})
		go func() {
			defer close(done)
			env.Server.Config.Handler.ServeHTTP(httptest.NewRecorder(), r)
		}()
		t.Cleanup(func() {
			_ = upload.Close()
			<-done
		})
		if _, err := io.WriteString(upload, padding); err != nil {
			t.Fatal(err)
		}
	}
	group := `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"g"}` + padding
	if r := send(env, t, http.MethodPost, "/Groups", group, nil); r.StatusCode != http.StatusCreated {
		t.Errorf("status %d", r.StatusCode)
	}
}
