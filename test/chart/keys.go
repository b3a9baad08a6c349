package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
)

const publicHost = "us.domicile.example"

// createSecrets creates the Secrets that the manual requires. It also creates an HTTP client that trusts the public
// certificate.
func (s *scenario) createSecrets(ctx context.Context) (errs error) {
	pki := func(dir string, args ...string) {
		errs = errors.Join(errs,
			runProgram(ctx, s.binary, append(append([]string{"pki"}, args...), "--dir", filepath.Join(s.dir, dir))...))
	}
	read := func(file string) []byte {
		content, err := os.ReadFile(filepath.Join(s.dir, file))
		errs = errors.Join(errs, err)
		return content
	}
	s.operator = rand.Text()
	pki("pki", "init", "--region", "us")
	keys := object{"ca.pem": read("pki/ca.pem"), "keyring.json": read("pki/keyring.json"), "operator-token": []byte(s.operator)}
	for n := range 7 {
		node := fmt.Sprint("us-", n)
		pki("pki", "node", "--node", node, "--host", node)
		keys[node+".pem"], keys[node+".key"] = read("pki/"+node+".pem"), read("pki/"+node+".key")
	}
	pki("web", "init", "--region", "web") // a CA that no pod trusts
	pki("web", "node", "--node", "public", "--host", publicHost)
	for name, data := range map[string]object{
		"us-keys":  keys,
		"us-tls":   {"tls.crt": read("web/public.pem"), "tls.key": read("web/public.key")},
		"too-much": {"ca.key": []byte("a key")},
	} {
		errs = errors.Join(errs, s.kube.post(ctx, core+"/secrets", object{"metadata": object{"name": name}, "data": data}))
	}
	var err error
	s.client, err = newTLSClient(filepath.Join(s.dir, "web", "ca.pem"), publicHost)
	// Disable keep-alives, so that every request is load balanced separately and net/http never retries a request.
	s.client.Transport.(*http.Transport).DisableKeepAlives = true
	return errors.Join(errs, err)
}
