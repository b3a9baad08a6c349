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
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"domicile/internal/seal"
)

// statefulSet is the small Kubernetes client that member scale uses from inside a pod.
type statefulSet struct {
	kubernetes      *client
	namespace, name string
}

func openStatefulSet(name, account string) (*statefulSet, error) {
	host, port := os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT")
	if host == "" || port == "" {
		return nil, Usagef("this command runs in a pod of Kubernetes; elsewhere, use member remove and member allow")
	}
	if name == "" || url.PathEscape(name) != name {
		return nil, Usagef("%q is not the name of a StatefulSet", name)
	}
	files := make(map[string]string)
	for _, file := range []string{"token", "ca.crt", "namespace"} {
		content, err := os.ReadFile(filepath.Join(account, file))
		if err != nil {
			return nil, fmt.Errorf("read the service account: %w", err)
		}
		files[file] = strings.TrimSpace(string(content))
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(files["ca.crt"])) {
		return nil, fmt.Errorf("read the service account: ca.crt in %s holds no certificate", account)
	}
	c := newClient("https://"+net.JoinHostPort(host, port), seal.NewSecret(files["token"]))
	c.http.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}
	return &statefulSet{kubernetes: c, namespace: files["namespace"], name: name}, nil
}

func (s *statefulSet) node(ordinal int) string { return s.name + "-" + strconv.Itoa(ordinal) }

func (s *statefulSet) claim(ordinal int) string {
	return "/api/v1/namespaces/" + s.namespace + "/persistentvolumeclaims/data-" + s.node(ordinal)
}

// replicas is 0 before the StatefulSet exists: some tools run the hooks of upgrades at installation, too.
func (s *statefulSet) replicas(ctx context.Context) (int, error) {
	var set struct{ Spec struct{ Replicas int } }
	_, err := s.call(ctx, http.MethodGet, "/apis/apps/v1/namespaces/"+s.namespace+"/statefulsets/"+s.name, nil, &set)
	return set.Spec.Replicas, err
}

// sizeNote records the number of nodes for the time when none is running. It is on the first volume's claim, so that it lasts as long
// as the data.
type sizeNote struct {
	Metadata struct {
		Annotations struct {
			Nodes int `json:"domicile/nodes,string"`
		} `json:"annotations"`
	} `json:"metadata"`
}

func (s *statefulSet) noteSize(ctx context.Context, nodes int) error {
	var note sizeNote
	note.Metadata.Annotations.Nodes = nodes
	_, err := s.call(ctx, http.MethodPatch, s.claim(0), note, new(sizeNote))
	return err
}

// notedSize is 0 where there is no note.
func (s *statefulSet) notedSize(ctx context.Context) (int, error) {
	var note sizeNote
	_, err := s.call(ctx, http.MethodGet, s.claim(0), nil, &note)
	return note.Metadata.Annotations.Nodes, err
}

// deleteVolume fails until the claim is gone. Kubernetes keeps it for as long as the old pod is stopping.
func (s *statefulSet) deleteVolume(ctx context.Context, ordinal int) error {
	found, err := s.call(ctx, http.MethodDelete, s.claim(ordinal), nil, new(struct{}))
	if err == nil && found {
		return fmt.Errorf("the old volume of %s is being deleted", s.node(ordinal))
	}
	return err
}

func (s *statefulSet) call(ctx context.Context, method, path string, patch, out any) (found bool, err error) {
	req, err := s.kubernetes.request(ctx, method, path, patch)
	if err != nil {
		return false, err
	}
	if patch != nil {
		req.Header.Set("Content-Type", "application/merge-patch+json")
	}
	resp, err := s.kubernetes.http.Do(req)
	if err != nil {
		return false, err
	}
	defer resp.Body.Close()
	answer := json.NewDecoder(io.LimitReader(resp.Body, maxAnswer))
	switch {
	case resp.StatusCode == http.StatusNotFound:
		return false, nil
	case resp.StatusCode >= http.StatusMultipleChoices:
		var refusal struct{ Message string }
		_ = answer.Decode(&refusal) // otherwise the status is enough
		return false, fmt.Errorf("%s %s: Kubernetes answered %s: %s", method, path, resp.Status, visible(refusal.Message))
	}
	if err := answer.Decode(out); err != nil {
		return false, fmt.Errorf("read the answer of Kubernetes: %w", err)
	}
	return true, nil
}
