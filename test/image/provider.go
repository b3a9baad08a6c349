package main

import (
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"time"

	"domicile/oidc/oidctest"
)

const issuer = "https://" + providerAddress

// startProvider runs an identity provider until the test exits. Nodes do not connect to loopback, where the provider
// listens, so a proxy serves it at a private address of the test's namespace.
func (s *scenario) startProvider() (*oidctest.Provider, error) {
	const backend = "127.0.0.1:8000"
	provider, err := oidctest.New(oidctest.Config{
		Addr: backend, Issuer: issuer,
		Users: []oidctest.User{{
			Subject: "rosa", Email: email, EmailVerified: true, Password: password, Claims: object{"preferred_username": email},
		}},
	})
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", providerAddress+":443")
	if err != nil {
		return nil, err
	}
	proxy := http.Server{Handler: httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: backend}), ReadHeaderTimeout: time.Minute}
	go func() {
		_ = proxy.ServeTLS(listener, filepath.Join(s.dir, "web/public.pem"), filepath.Join(s.dir, "web/public.key"))
	}()
	return provider, nil
}
