package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"domicile/internal/api"
	"domicile/oidc/oidctest"
	"domicile/test/region"
)

const email = "rosa@acme.example"

var operatorToken, password = rand.Text(), rand.Text()

type scenario struct {
	image, dir string
	client     *http.Client
	nodes      []*container
	browser    *oidctest.Browser
}

func (s *scenario) run(ctx context.Context) error {
	defer func() {
		for _, node := range s.nodes {
			node.remove()
		}
	}()
	for _, step := range []func(context.Context) error{
		s.setUp, s.checkCertificates, s.startNodes, s.checkRestrictions, s.checkPrograms, s.provisionAndSignIn, s.restartNode,
	} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// checkCertificates checks the file that Go reads first. Mozilla's list has more than 100 CAs.
func (s *scenario) checkCertificates(context.Context) error {
	bundle, err := os.ReadFile(filepath.Join(s.dir, "bundle/rootfs/etc/ssl/certs/ca-certificates.crt"))
	if count := strings.Count(string(bundle), "\n-----BEGIN CERTIFICATE-----\n"); count < 100 {
		return errors.Join(fmt.Errorf("the image has %d CA certificates", count), err)
	}
	return nil
}

func (s *scenario) startNodes(ctx context.Context) error {
	for i, address := range nodeAddresses {
		node, err := newContainer(s.dir, fmt.Sprint("us-", i+1), address)
		if err != nil {
			return err
		}
		s.nodes = append(s.nodes, node)
		if err := node.start(); err != nil {
			return err
		}
	}
	return s.awaitProbes(ctx)
}

// awaitProbes waits until the chart's probes succeed on every node.
func (s *scenario) awaitProbes(ctx context.Context) error {
	return retry(ctx, func() (err error) {
		for _, node := range s.nodes {
			ops := region.API{Client: s.client, Base: "http://" + node.address + ":9080"}
			err = errors.Join(err, ops.Do(ctx, http.MethodGet, "/healthz", nil, nil), ops.Do(ctx, http.MethodGet, "/readyz", nil, nil))
		}
		return err
	})
}

func (s *scenario) checkRestrictions(ctx context.Context) error {
	out, err := s.nodes[0].shell(ctx, "cat /proc/1/status; ! echo >/tmp/file")
	if err != nil {
		return err
	}
	for _, want := range []string{"Name:\tdomicile", "Uid:\t65532", "Gid:\t65532", "CapBnd:\t0000000000000000", "Read-only file system"} {
		if !strings.Contains(out, want) {
			return fmt.Errorf("the container does not report %q:\n%s", want, out)
		}
	}
	return nil
}

// checkPrograms runs what the chart's hooks and the manual need in a container. The chart gives the configuration
// check a temporary directory, and the nodes none.
func (s *scenario) checkPrograms(ctx context.Context) error {
	_, err := s.nodes[0].shell(ctx, `
		TMPDIR=/dev/shm /usr/bin/domicile serve --check-config --config /etc/domicile/domicile.yaml
		/usr/bin/domicile serve --check --config /etc/domicile/domicile.yaml
		/bin/tar -c /usr/share/doc/domicile/copyright >/dev/null
		/bin/kill -HUP 1`)
	return err
}

// provisionAndSignIn uses each node for a part of the work.
func (s *scenario) provisionAndSignIn(ctx context.Context) error {
	provider, err := s.startProvider()
	if err != nil {
		return err
	}
	admin := region.API{Client: s.client, Base: s.nodes[1].url() + api.Base, Token: operatorToken}
	var organization, connection struct{ ID string }
	var token struct{ Token string }
	fields := object{"slug": "acme", "name": "Acme", "domains": []string{"acme.example"}, "scim": "active"}
	if err := admin.Do(ctx, http.MethodPost, "/organizations", fields, &organization); err != nil {
		return err
	}
	path := "/organizations/" + organization.ID
	err = errors.Join(
		admin.Do(ctx, http.MethodPost, path+"/scim-tokens", object{"name": "test"}, &token),
		admin.Do(ctx, http.MethodPost, path+"/connections",
			object{"issuer": issuer, "client_id": "acme", "client_secret": password}, &connection))
	if err != nil {
		return err
	}
	provider.SetClient(oidctest.Client{ID: "acme", Secret: password, RedirectURIs: []string{s.nodes[0].url() + "/signin-oidc/" + connection.ID}})
	scim := region.API{Client: s.client, Base: s.nodes[2].url() + "/scim/v2/" + organization.ID, Token: token.Token}
	user := object{"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": email}
	if err := scim.Do(ctx, http.MethodPost, "/Users", user, nil); err != nil {
		return err
	}
	s.browser = oidctest.NewBrowser(s.client.Transport)
	response, visited, err := s.browser.SignIn(ctx, s.nodes[0].url()+"/login", email, password)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if err := s.checkSession(ctx); err != nil {
		page, _ := io.ReadAll(response.Body)
		return fmt.Errorf("%w, after visiting %s:\n%s", err, visited, page)
	}
	return nil
}

func (s *scenario) checkSession(ctx context.Context) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.nodes[0].url()+api.Base+"/session", nil)
	if err != nil {
		return err
	}
	response, err := s.browser.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK || !strings.Contains(string(body), email) {
		return fmt.Errorf("the user is not signed in: status %d: %s", response.StatusCode, body)
	}
	return err
}

func (s *scenario) restartNode(ctx context.Context) error {
	if err := s.nodes[0].stop(ctx); err != nil {
		return err
	}
	if err := errors.Join(s.nodes[0].start(), s.awaitProbes(ctx)); err != nil {
		return err
	}
	return retry(ctx, func() error { return s.checkSession(ctx) })
}
