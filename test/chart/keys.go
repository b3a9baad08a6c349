package main

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
)

const publicHost = "us.domicile.example"

// createSecrets follows the manual to create the keys and Secrets. It also creates an HTTP client that trusts the public
// certificate, whose CA no pod trusts.
func (s *scenario) createSecrets(ctx context.Context) error {
	commands, err := readCommands("kubernetes.md", "Create the keys")
	if err != nil {
		return err
	}
	// The namespace already exists, with the label that enforces the restricted standard.
	commands = strings.Replace(commands, "kubectl create namespace", "kubectl get namespace", 1)
	err = s.runScript(ctx, `cd "$HOME"
		domicile pki init --region web --dir web
		domicile pki node --dir web --node public --host `+publicHost+`
		cp web/public.* .
		kubectl create secret generic too-much --from-literal=ca.key=key
		`+commands)
	if err != nil {
		return err
	}
	token, err := os.ReadFile(filepath.Join(s.dir, "us", "operator-token"))
	if err != nil {
		return err
	}
	s.operator = strings.TrimSpace(string(token))
	if s.client, err = newTLSClient(filepath.Join(s.dir, "web", "ca.pem"), publicHost); err != nil {
		return err
	}
	// Disable keep-alives, so that every request is load balanced separately and net/http never retries a request.
	s.client.Transport.(*http.Transport).DisableKeepAlives = true
	return nil
}

// completeRecoveryFile follows the manual, and checks that doctor accepts the file only afterward.
func (s *scenario) completeRecoveryFile(ctx context.Context) error {
	var pod struct{ Status struct{ PodIP string } }
	commands, err := readCommands("kubernetes.md", "Complete the recovery file")
	if err := errors.Join(err, s.kube.get(ctx, core+"/pods/us-0", &pod)); err != nil {
		return err
	}
	// This stands in for kubectl port-forward, which needs a kubelet.
	if err := forwardPort(ctx, "127.0.0.1", 7950, func() string { return pod.Status.PodIP + ":7946" }); err != nil {
		return err
	}
	return s.runScript(ctx, `cd "$HOME"
		verdict() { domicile doctor --recovery us/us.recovery -o json | jq -r '.. | select(.check? == "recovery").status'; }
		test "$(verdict)" = failed
		`+commands+`
		test "$(verdict)" = ok`)
}
