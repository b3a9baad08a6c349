package phone_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"domicile/admin/phone"
	"domicile/admin/phone/phonetest"
	"domicile/internal/egress"
	"domicile/internal/egress/egresstest"
	"domicile/internal/seal"
)

func newClient(t *testing.T, timeout time.Duration) *egress.Client {
	return egress.New(egress.Config{
		AllowLoopback: true, AllowHTTP: true, TotalTimeout: timeout, BeforeConnect: egresstest.AllowLoopbackOnly(t),
	})
}

func newWebhook(t *testing.T, client *egress.Client, address, secret string) *phone.Webhook {
	t.Helper()
	hook, err := phone.NewWebhook(address, seal.NewSecret(secret), client, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	return hook
}

// attemptCounter counts finished requests. It ends the caller's context after the second, as a deadline would.
type attemptCounter struct {
	http.RoundTripper
	cancel   context.CancelFunc
	attempts int
}

func (c *attemptCounter) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := c.RoundTripper.RoundTrip(request)
	if c.attempts++; c.attempts == 2 {
		c.cancel()
	}
	return response, err
}

// The receiver accepts the signature and gets the message exactly once, even if the first attempt fails.
func TestWebhook_signsAndRetries(t *testing.T) {
	secret := seal.RandomText(32)
	var got []phone.Message
	receiver := phonetest.NewReceiver(secret, func(m phone.Message) { got = append(got, m) })
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1) == 1 {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		receiver.ServeHTTP(w, r)
	}))
	defer server.Close()
	want := phone.Message{ID: "one", To: own, Text: "1234 5678 <is> your code", Code: "12345678"}
	client := newClient(t, time.Minute)
	if err := newWebhook(t, client, server.URL, "whsec_"+secret).Send(t.Context(), want); err != nil || len(got) != 1 ||
		got[0] != want {
		t.Errorf("%v, %+v", err, got)
	}
	if err := newWebhook(t, client, server.URL, seal.RandomText(32)).Send(t.Context(), want); err == nil || len(got) != 1 {
		t.Errorf("with another secret: %v, %+v", err, got)
	}
}

// For every kind of receiver failure, Send returns when its context ends, and its error reveals neither the message
// nor the URL.
func TestWebhook_handlesReceiverFailures(t *testing.T) {
	secret := seal.RandomText(32)
	respondWith := func(status int) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(status)
		}
	}
	hang := func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // the server detects a disconnect only after the body is read
		<-r.Context().Done()
	}
	for name, test := range map[string]struct {
		handle  http.HandlerFunc
		retried bool
		want    error
	}{
		"no such number": {respondWith(http.StatusUnprocessableEntity), false, phone.ErrInvalidNumber},
		"wrong secret":   {respondWith(http.StatusUnauthorized), false, nil},
		"moved":          {respondWith(http.StatusTemporaryRedirect), false, nil},
		"busy":           {respondWith(http.StatusTooManyRequests), true, nil},
		"broken":         {respondWith(http.StatusInternalServerError), true, nil},
		"hangs":          {hang, true, egress.ErrTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := httptest.NewServer(test.handle)
			defer server.Close()
			timeout := time.Minute
			if test.want == egress.ErrTimeout {
				timeout = 50 * time.Millisecond
			}
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			client := newClient(t, timeout)
			counter := &attemptCounter{RoundTripper: client.HTTPClient().Transport, cancel: cancel}
			client.HTTPClient().Transport = counter
			err := newWebhook(t, client, server.URL+"/?key=hidden", secret).Send(ctx,
				phone.Message{ID: "one", To: own, Code: "12345678"})
			if err == nil || test.want != nil && !errors.Is(err, test.want) || (counter.attempts == 2) != test.retried {
				t.Fatalf("%v after %d attempts", err, counter.attempts)
			}
			for _, canary := range []string{"hidden", own, "12345678"} {
				if strings.Contains(err.Error(), canary) {
					t.Errorf("the error contains %q: %v", canary, err)
				}
			}
		})
	}
}

func TestNewWebhook_rejectsInvalidSecret(t *testing.T) {
	for _, secret := range []string{"", "short", "whsec_", "not base64 at all, and long enough"} {
		if _, err := phone.NewWebhook("https://sms.example", seal.NewSecret(secret), egress.New(egress.Config{}),
			time.Now); err == nil {
			t.Errorf("secret %q was accepted", secret)
		}
	}
}
