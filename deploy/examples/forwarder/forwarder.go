package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"regexp"
	"slices"
	"time"
)

// table is the forwarder's configuration. Every target comes from it, so no request can choose another host.
type table struct {
	Listen        string            `json:"listen"`
	EarlierSystem string            `json:"earlier_system"`
	Regions       map[string]string `json:"regions"` // the origin of each region's sign-in page, by region ID
	ACSPaths      []string          `json:"acs_paths"`
	SharedPaths   []string          `json:"shared_redirect_paths"`
	// OwnPaths maps the redirect path of a single connection, with or without its host, to that connection's redirect URI. The state
	// must not choose the connection here, because another identity provider can copy it.
	OwnPaths map[string]string `json:"redirect_paths"`
}

// marker matches dom.REGION.CONNECTION. In a state parameter, a dot and more text follow.
var marker = regexp.MustCompile(`^dom\.([a-z0-9-]+)\.([A-Za-z0-9-]+)(\.|$)`)

const maxForm = 1 << 20

// findTarget returns the URL to which a response with the given parameters is forwarded, or "".
func (t *table) findTarget(host, path string, params url.Values) string {
	name := "state"
	if slices.Contains(t.ACSPaths, path) {
		name = "RelayState"
	}
	found := marker.FindStringSubmatch(params.Get(name))
	switch {
	case found == nil || t.Regions[found[1]] == "":
		return ""
	case name == "RelayState":
		return t.Regions[found[1]] + "/saml/" + found[2] + "/acs"
	case slices.Contains(t.SharedPaths, path):
		return t.Regions[found[1]] + "/signin-oidc"
	}
	return cmp.Or(t.OwnPaths[host+path], t.OwnPaths[path])
}

// readParams returns the query, or the form of a POST request. It leaves the body intact for the earlier system.
func readParams(r *http.Request) url.Values {
	if r.Method != http.MethodPost {
		return r.URL.Query()
	}
	start, err := io.ReadAll(io.LimitReader(r.Body, maxForm))
	if err == nil && len(start) < maxForm {
		// The server closes the original body when the response starts. A late read of it would make the proxy cut the response off.
		r.Body = io.NopCloser(bytes.NewReader(start))
	} else {
		r.Body = io.NopCloser(io.MultiReader(bytes.NewReader(start), r.Body))
	}
	form, _ := url.ParseQuery(string(start))
	return form
}

func (t *table) newHandler(earlier http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		target := t.findTarget(r.Host, r.URL.Path, readParams(r))
		if target == "" {
			earlier.ServeHTTP(w, r)
			return
		}
		if r.Method != http.MethodPost {
			target += "?" + r.URL.RawQuery
		}
		// With 307, the browser repeats the request, and adds the cookie that binds the response to it.
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("Location", target)
		w.WriteHeader(http.StatusTemporaryRedirect)
	})
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: forwarder TABLE.json")
	}
	text, err := os.ReadFile(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	var t table
	if err := json.Unmarshal(text, &t); err != nil {
		log.Fatal(err)
	}
	earlier, err := url.Parse(t.EarlierSystem)
	if err != nil || earlier.Host == "" {
		log.Fatal("earlier_system must be a URL")
	}
	server := http.Server{Addr: t.Listen, Handler: t.newHandler(httputil.NewSingleHostReverseProxy(earlier)), ReadTimeout: time.Minute}
	log.Fatal(server.ListenAndServe())
}
