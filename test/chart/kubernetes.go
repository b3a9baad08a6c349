package main

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"domicile/internal/seal"
	"domicile/test/region"
)

const (
	namespace  = "domicile-us"
	core       = "/api/v1/namespaces/" + namespace
	apiServer  = "127.0.0.1:6443"
	apiService = "10.96.0.1" // IP address that pods use to reach the API server

	etcdCommand      = "etcd --data-dir=etcd --listen-client-urls=http://127.0.0.1:2379 --advertise-client-urls=http://127.0.0.1:2379"
	apiServerCommand = `kube-apiserver --etcd-servers=http://127.0.0.1:2379 --bind-address=127.0.0.1 --advertise-address=127.0.0.1
		--cert-dir=. --endpoint-reconciler-type=none --service-cluster-ip-range=10.96.0.0/16 --authorization-mode=RBAC
		--token-auth-file=tokens.csv --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key
		--service-account-issuer=https://` + apiServer
	controllersCommand = `kube-controller-manager --kubeconfig=kubeconfig --leader-elect=false --secure-port=0 --root-ca-file=apiserver.crt
		--controllers=statefulset,job,endpointslice,disruption,garbagecollector,pvc-protection,persistentvolume-binder,serviceaccount,root-ca-cert-publisher`

	kubeconfig = `
clusters: [{name: test, cluster: {server: "https://%s", certificate-authority: apiserver.crt}}]
users: [{name: test, user: {token: %q}}]
contexts: [{name: test, context: {cluster: test, user: test, namespace: %s}}]
current-context: test
`
)

// kubernetesClient is an API server client with administrator credentials.
type kubernetesClient struct{ region.API }

// startKubernetes starts a control plane and creates a namespace that enforces the restricted Pod Security Standard.
func startKubernetes(ctx context.Context, dir string) (kubernetesClient, error) {
	k := kubernetesClient{region.API{Base: "https://" + apiServer, Token: rand.Text()}}
	key, err := seal.NewSigningKey("RS256")
	err = errors.Join(err,
		os.WriteFile(filepath.Join(dir, "accounts.key"), []byte(key.Reveal()), 0o600),
		os.WriteFile(filepath.Join(dir, "tokens.csv"), []byte(k.Token+",admin,1,system:masters\n"), 0o600),
		os.WriteFile(filepath.Join(dir, "kubeconfig"), fmt.Appendf(nil, kubeconfig, apiServer, k.Token, namespace), 0o600),
		startDaemon(dir, etcdCommand), startDaemon(dir, apiServerCommand))
	if err != nil {
		return k, err
	}
	err = retry(ctx, func() (err error) {
		if k.Client, err = newTLSClient(filepath.Join(dir, "apiserver.crt"), ""); err != nil {
			return err
		}
		return k.get(ctx, "/readyz", nil)
	})
	if err != nil {
		return k, fmt.Errorf("start the API server: %w", err)
	}
	restricted := object{
		"metadata": object{"name": namespace, "labels": object{"pod-security.kubernetes.io/enforce": "restricted"}},
	}
	err = errors.Join(startDaemon(dir, controllersCommand), k.post(ctx, "/api/v1/namespaces", restricted),
		forwardPort(ctx, apiService, 443, func() string { return apiServer }))
	if err != nil {
		return k, err
	}
	return k, retry(ctx, func() error { return k.get(ctx, core+"/serviceaccounts/default", nil) })
}

// startDaemon starts a program in the background. The program runs until the test's namespaces are destroyed.
func startDaemon(dir, line string) error {
	args := strings.Fields(line)
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = dir
	return startWithLogFile(cmd, filepath.Join(dir, args[0]+".log"))
}

func startWithLogFile(cmd *exec.Cmd, file string) error {
	log, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	return cmd.Start()
}

func newTLSClient(caFile, serverName string) (*http.Client, error) {
	ca, err := os.ReadFile(caFile)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	client := region.NewClient()
	client.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: serverName}}
	return client, err
}

func (k kubernetesClient) get(ctx context.Context, path string, result any) error {
	return k.Do(ctx, http.MethodGet, path, nil, result)
}

func (k kubernetesClient) post(ctx context.Context, path string, body object) error {
	return k.Do(ctx, http.MethodPost, path, body, nil)
}

// patchOrDelete either applies a merge patch to an object or deletes the object, depending on the HTTP method. It is
// not an error if the object no longer exists.
func (k kubernetesClient) patchOrDelete(ctx context.Context, method, path string, patch any) error {
	status, body, err := region.SendJSONRequest(ctx, k.Client, method, k.Base+path, k.Token,
		"application/merge-patch+json", patch)
	if err == nil && status >= http.StatusMultipleChoices && status != http.StatusNotFound {
		return fmt.Errorf("%s %s: status %d: %s", method, path, status, body)
	}
	return err
}

// listUIDs returns the UIDs of all objects of the given kind, keyed by object name. An object that was replaced has a new
// UID.
func (k kubernetesClient) listUIDs(ctx context.Context, kind string) (map[string]string, error) {
	var list struct{ Items []struct{ Metadata metadata } }
	err := k.get(ctx, core+"/"+kind, &list)
	uids := make(map[string]string)
	for _, item := range list.Items {
		uids[item.Metadata.Name] = item.Metadata.UID
	}
	return uids, err
}
