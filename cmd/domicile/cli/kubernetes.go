package cli

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/seal"
)

// kubernetesClient is a minimal Kubernetes API client, which the Helm chart's Jobs use from inside a pod.
type kubernetesClient struct {
	api       *client
	namespace string
}

func addServiceAccountFlag(cmd *cobra.Command, account *string) {
	cmd.Flags().StringVar(account, "service-account", "/var/run/secrets/kubernetes.io/serviceaccount",
		"`directory` that contains the pod's token, ca.crt and namespace files")
}

// newKubernetesClient returns a client that uses the service account in accountDir. Outside a pod, it returns a usage
// error with the given message.
func newKubernetesClient(accountDir, notInPod string) (*kubernetesClient, error) {
	host := os.Getenv("KUBERNETES_SERVICE_HOST")
	port := os.Getenv("KUBERNETES_SERVICE_PORT")
	if host == "" || port == "" {
		return nil, UsageErrorf("%s", notInPod)
	}
	files := make(map[string]string)
	for _, file := range []string{"token", "ca.crt", "namespace"} {
		content, err := os.ReadFile(filepath.Join(accountDir, file))
		if err != nil {
			return nil, fmt.Errorf("cannot read the service account: %w", err)
		}
		files[file] = strings.TrimSpace(string(content))
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(files["ca.crt"])) {
		return nil, fmt.Errorf("cannot read the service account: no certificate found in %s/ca.crt", accountDir)
	}
	c := newClient("https://"+net.JoinHostPort(host, port), seal.NewSecret(files["token"]))
	c.http.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}
	return &kubernetesClient{api: c, namespace: files["namespace"]}, nil
}

func (k *kubernetesClient) volumeClaimPath(name string) string {
	return "/api/v1/namespaces/" + k.namespace + "/persistentvolumeclaims/" + name
}

func (k *kubernetesClient) call(ctx context.Context, method, path string, patch, out any) (found bool, err error) {
	req, err := k.api.newRequest(ctx, method, path, patch)
	if err != nil {
		return false, err
	}
	if patch != nil {
		req.Header.Set("Content-Type", "application/merge-patch+json")
	}
	resp, err := k.api.http.Do(req)
	if err != nil {
		return false, err
	}
	defer resp.Body.Close()
	body := json.NewDecoder(io.LimitReader(resp.Body, maxResponseSize))
	switch {
	case resp.StatusCode == http.StatusNotFound:
		return false, nil
	case resp.StatusCode >= http.StatusMultipleChoices:
		var status struct{ Message string }
		_ = body.Decode(&status) // If there is no message, the HTTP status is enough.
		return false, fmt.Errorf("%s %s: Kubernetes returned %s: %s", method, path, resp.Status, sanitize(status.Message))
	}
	if err := body.Decode(out); err != nil {
		return false, fmt.Errorf("cannot decode the response from Kubernetes: %w", err)
	}
	return true, nil
}
