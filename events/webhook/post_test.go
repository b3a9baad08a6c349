package webhook_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"testing"
	"time"

	"domicile/events/webhook"
	"domicile/internal/egress"
	"domicile/internal/egress/egresstest"
	"domicile/test/wait"
)

func newLoopbackClient(t *testing.T) *http.Client {
	return egress.New(egress.Config{
		AllowLoopback: true, AllowHTTP: true, TotalTimeout: time.Hour, BeforeConnect: egresstest.AllowLoopbackOnly(t),
	}).HTTPClient()
}

func TestPost_doesNotWaitForTheBodyOfASuccess(t *testing.T) {
	t.Parallel()
	returned := make(chan struct{})
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "o")
		_ = http.NewResponseController(w).Flush()
		select {
		case <-returned:
		case <-time.After(30 * time.Second):
			t.Error("the sender waits for the end of the body")
		}
	}))
	defer receiver.Close()
	response, err := webhook.Post(t.Context(), newLoopbackClient(t), receiver.URL, nil, time.Now(), webhook.Payload{})
	if close(returned); err != nil || response.Status != http.StatusOK {
		t.Errorf("got %+v, %v", response, err)
	}
}

func TestPost_reusesTheConnectionAfterAnOrdinaryBody(t *testing.T) {
	t.Parallel()
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"text":"Success","code":0}`)
	}))
	defer receiver.Close()
	client, isReused := newLoopbackClient(t), false
	ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) { isReused = c.Reused }})
	wait.Until(t, "a connection is used again", func() bool {
		_, err := webhook.Post(ctx, client, receiver.URL, nil, time.Now(), webhook.Payload{})
		return err == nil && isReused
	})
}
