package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestForwarder_takesTargetsOnlyFromItsTable(t *testing.T) {
	const region, passed = "http://127.0.0.1:7100", ""
	forwarder := table{
		Regions: map[string]string{"us": region}, ACSPaths: []string{"/acs"}, SharedPaths: []string{"/callback"},
		OwnPaths: map[string]string{"/acme": region + "/signin-oidc/acme", "globex.example/acme": region + "/signin-oidc/globex"},
	}
	handler := forwarder.newHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.Copy(w, r.Body) }))
	for _, test := range []struct{ target, form, want string }{
		{"/acs", "SAMLResponse=x&RelayState=dom.us.c-1", region + "/saml/c-1/acs"},
		{"/acs", "SAMLResponse=x", passed},
		{"/acs", "RelayState=https://other.example", passed},
		{"/acs", "RelayState=dom.eu.c-1", passed},
		{"/acs", "RelayState=dom.us.../../x", passed},
		{"/acs", "RelayState=dom.us.c@other.example", passed},
		{"/acs", "RelayState=dom.us.c%0A", passed},
		{"/acs", "SAMLResponse=" + strings.Repeat("x", 2*maxForm), passed},
		{"/callback?state=dom.us.c-1.s&code=c", "", region + "/signin-oidc?state=dom.us.c-1.s&code=c"},
		{"/callback", "state=dom.us.c-1.s&code=c", region + "/signin-oidc"},
		{"/callback?state=s&code=c", "", passed},
		{"/acme?state=dom.us.other.s", "", region + "/signin-oidc/acme?state=dom.us.other.s"},
		{"http://globex.example/acme?state=dom.us.c.s", "", region + "/signin-oidc/globex?state=dom.us.c.s"},
		{"/unknown?state=dom.us.c-1.s", "", passed},
	} {
		method, w := http.MethodGet, httptest.NewRecorder()
		if test.form != "" {
			method = http.MethodPost
		}
		handler.ServeHTTP(w, httptest.NewRequest(method, test.target, strings.NewReader(test.form)))
		if got := w.Header().Get("Location"); got != test.want || got == passed && w.Body.String() != test.form {
			t.Errorf("%s %.40s: forwarded to %q, want %q", test.target, test.form, got, test.want)
		}
	}
}

func TestForwarder_passesFormOnAfterServerClosedBody(t *testing.T) {
	const form = "SAMLResponse=x"
	server := httptest.NewServer(new(table).newHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(w).Flush() // closes the original body
		if body, err := io.ReadAll(r.Body); err != nil || string(body) != form {
			t.Errorf("the earlier system read %q, %v", body, err)
		}
	})))
	defer server.Close()
	resp, err := server.Client().Post(server.URL, "application/x-www-form-urlencoded", strings.NewReader(form))
	if err != nil {
		t.Fatal(err)
	}
	_ = resp.Body.Close()
}
