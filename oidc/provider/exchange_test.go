package provider

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"time"

	"domicile/internal/seal"
)

// TestExchange_parsesTokenResponses checks that a token response is parsed regardless of its content type.
func TestExchange_parsesTokenResponses(t *testing.T) {
	const good = `{"access_token":"a","id_token":"i","token_type":"Bearer","expires_in":3600}`
	var status int
	var contentType, body string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if id, secret, ok := r.BasicAuth(); !ok || id != "the+client" || secret != "s%26cret" ||
			r.FormValue("code") != "c" || r.FormValue("code_verifier") != "v" {
			t.Errorf("unexpected token request: %q %q %v", id, secret, r.Form)
		}
		w.Header().Set("Content-Type", contentType)
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}))
	defer server.Close()
	client := newClient(newLedger(t))
	client.fetch.http = server.Client()
	for _, test := range []struct {
		name              string
		status            int
		contentType, body string
		want              Tokens
		trouble           ErrorKind
		code              string
	}{
		{"standard response", 200, "application/json", good, Tokens{ID: "i", Access: "a"}, 0, ""},
		{"plain text", 200, "text/plain; charset=ISO-8859-1", good, Tokens{ID: "i", Access: "a"}, 0, ""},
		{"no content type", 200, "", good, Tokens{ID: "i", Access: "a"}, 0, ""},
		{"201", 201, "application/json", good, Tokens{ID: "i", Access: "a"}, 0, ""},
		{"byte-order mark", 200, "application/json", "\ufeff" + good, Tokens{ID: "i", Access: "a"}, 0, ""},
		{"no expires_in", 200, "application/json", strings.Replace(good, "3600", `""`, 1), Tokens{ID: "i", Access: "a"}, 0, ""},
		{"decimals", 200, "application/json", strings.Replace(good, "3600", "3599.97", 1), Tokens{ID: "i", Access: "a"}, 0, ""},
		{"ID token only", 200, "application/json", `{"id_token":"i"}`, Tokens{ID: "i", Access: ""}, 0, ""},
		{"no ID token", 200, "application/json", `{"access_token":"a","id_token":null}`, Tokens{ID: "", Access: "a"}, 0, ""},
		{
			"form-encoded response", 200, "application/x-www-form-urlencoded", "access_token=a&id_token=i",
			Tokens{ID: "i", Access: "a"}, 0, "",
		},
		{"HTML page", 200, "text/html", "<html>Sign in</html>", Tokens{}, InvalidResponse, ""},
		{"empty body", 200, "", "", Tokens{}, InvalidResponse, ""},
		{"body too large", 200, "application/json", strings.Repeat(" ", maxTokenResponse+1), Tokens{}, InvalidResponse, ""},
		{"an error in plain text", 401, "text/plain", `{"error":"invalid_client"}`, Tokens{}, Rejected, "invalid_client"},
		{"an error with status 200", 200, "application/json", `{"error":"invalid_grant"}`, Tokens{}, Rejected, "invalid_grant"},
		{"an error without an error code", 401, "text/html", "<h1>401</h1>", Tokens{}, Rejected, ""},
		{"too many requests", 429, "application/json", `{"error":"slow_down"}`, Tokens{}, Unavailable, "slow_down"},
		{"unavailable", 503, "text/html", "<h1>503</h1>", Tokens{}, Unavailable, ""},
		{"a redirect", 307, "", "", Tokens{}, Rejected, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			status = test.status
			contentType = test.contentType
			body = test.body
			got, err := client.ExchangeCode(t.Context(), &Metadata{TokenEndpoint: server.URL}, &ExchangeRequest{
				Code: "c", Verifier: "v", ClientID: "the client", Secret: seal.NewSecret("s&cret"), Basic: true,
			})
			if got.ID != test.want.ID || got.Access != test.want.Access || (err == nil) != (test.want.ID+test.want.Access != "") {
				t.Fatalf("%+v, %v", got, err)
			}
			if providerErr, ok := errors.AsType[*Error](err); err != nil &&
				(!ok || providerErr.Kind != test.trouble || providerErr.Code != test.code ||
					providerErr.Status != test.status) {
				t.Errorf("%+v", providerErr)
			}
		})
	}
}

func TestExchange_readsTheLifetimeOfARefreshToken(t *testing.T) {
	for value, want := range map[string]time.Duration{
		`604799`: 604799 * time.Second, `"60"`: time.Minute, `0`: 0, `-1`: 0, `null`: 0, `"soon"`: 0, `99999999999999`: 0,
	} {
		body := `{"id_token":"i","refresh_token":"r","refresh_token_expires_in":` + value + `}`
		if got, err := parseTokenResponse(&response{status: http.StatusOK, body: []byte(body)}); err != nil || got.RefreshLifetime != want {
			t.Errorf("%s: the lifetime is %s, want %s: %v", value, got.RefreshLifetime, want, err)
		}
	}
}

// An error describes a response only by its status, size and media type. It never includes text that the identity
// provider sent.
func TestError_logsOnlyResponseMetadata(t *testing.T) {
	header := func(media string) http.Header { return http.Header{"Content-Type": {media}} }
	for media, want := range map[string]string{
		"text/html; charset=utf-8": "[status=200 bytes=3 content_type=text/html]",
		"Application/JSON":         "[status=200 bytes=3 content_type=application/json]",
		"":                         "[status=200 bytes=3]",
		"call/+1<b>555":            "[status=200 bytes=3]",
		"a/" + strings.Repeat("b", maxMediaTypeLen): "[status=200 bytes=3]",
	} {
		providerErr := (&response{200, header(media), []byte("abc")}).toError(InvalidResponse, errors.New("x"))
		if got := fmt.Sprint(providerErr.LogAttrs()); got != want {
			t.Errorf("%q: %s", media, got)
		}
	}
	if attrs := (&Error{}).LogAttrs(); attrs != nil {
		t.Errorf("got attributes %v for an error without a response", attrs)
	}
}

// TestDecodeMetadata checks that a string is accepted as a list with one element, and that an invalid field does not
// affect the other fields.
func TestDecodeMetadata(t *testing.T) {
	for text, want := range map[string]string{
		`{"issuer":"i","id_token_signing_alg_values_supported":"ES256"}`:                                                "i [ES256] false",
		`{"issuer":"i","id_token_signing_alg_values_supported":["ES256","RS256"]}`:                                      "i [ES256 RS256] false",
		`{"id_token_signing_alg_values_supported":7,"authorization_response_iss_parameter_supported":"x","issuer":"i"}`: "i [] false",
	} {
		meta, err := decodeMetadata([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(meta.Issuer, " ", meta.Algorithms, " ", meta.SendsIssuer); got != want {
			t.Errorf("%s: %s", text, got)
		}
	}
	if _, err := decodeMetadata([]byte("<html>")); err == nil {
		t.Error("an HTML page was accepted as a discovery document")
	}
}

func FuzzParseTokenResponse(f *testing.F) {
	f.Add(200, []byte(`{"access_token":"a","id_token":"i"}`))
	f.Add(400, []byte(`error=invalid_client`))
	f.Add(200, []byte(`{"id_token":{}}`))
	f.Fuzz(func(t *testing.T, status int, body []byte) {
		tokens, err := parseTokenResponse(&response{status: status, body: body})
		if err != nil && !reflect.ValueOf(tokens).IsZero() {
			t.Errorf("got tokens %+v together with error %v", tokens, err)
		}
	})
}

// renewTimeout must be long enough to resend a lost packet, which takes one second during connection setup.
// storeTimeout must be long enough for a leader election.
func TestTimeouts_allowForPacketLoss(t *testing.T) {
	if renewTimeout < 3*time.Second || storeTimeout < 10*time.Second {
		t.Error("a timeout expires before the first retry of its operation")
	}
}
