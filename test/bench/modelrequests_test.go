package main

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"domicile/test/region"
)

func TestFeedWorkload_replacesOnlyAnOldCursorThatHasExpired(t *testing.T) {
	var valid atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if query := r.URL.Query(); query.Has("logs") && query.Get("after") != fmt.Sprint(valid.Load()) {
			w.WriteHeader(http.StatusGone)
		}
		fmt.Fprintf(w, `{"next":"%d","more":true}`, valid.Load())
	}))
	defer server.Close()
	target := &benchmarkTarget{Region: &region.Region{Nodes: []*region.Node{{URL: server.URL}}}}
	for old, want := range map[bool]error{true: nil, false: errGone} {
		read := newFeedWorkload(old, true)(target, 1)[0]
		valid.Add(1)
		if err := read(); !errors.Is(err, want) {
			t.Errorf("with old=%t, the read returned %v, want %v", old, err, want)
		}
	}
}
