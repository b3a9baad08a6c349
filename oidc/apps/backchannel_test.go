package apps_test

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestDeliverLogout_doesNotWaitForTheBody(t *testing.T) {
	h, returned := newHarness(t), make(chan struct{})
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = http.NewResponseController(w).Flush()
		select {
		case <-returned:
		case <-time.After(30 * time.Second):
			t.Error("the sender waits for the end of the body")
		}
	}))
	defer receiver.Close()
	h.HTTP = receiver.Client()
	h.putApplication(&command.PutApplication{
		ID:                billing,
		ApplicationFields: directory.ApplicationFields{Name: "Billing", RedirectURIs: []string{callback}, BackChannelURI: receiver.URL},
	})
	err := h.DeliverLogout(t.Context(), &directory.Message{
		Kind: directory.MessageLogout, Organization: acme, Application: billing, Subject: "rosa", Detail: "sid",
	})
	if close(returned); err != nil {
		t.Error(err)
	}
}
