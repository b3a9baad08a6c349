package cli

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
)

// statefulSet is the StatefulSet that member scale prepares, with its volume claims.
type statefulSet struct {
	*kubernetesClient
	name string
}

func openStatefulSet(name, account string) (*statefulSet, error) {
	if name == "" || url.PathEscape(name) != name {
		return nil, Usagef("%q is not the name of a StatefulSet", name)
	}
	k, err := newKubernetesClient(account, "this command runs in a pod of Kubernetes; elsewhere, use member remove and member allow")
	if err != nil {
		return nil, err
	}
	return &statefulSet{kubernetesClient: k, name: name}, nil
}

func (s *statefulSet) nodeName(ordinal int) string { return s.name + "-" + strconv.Itoa(ordinal) }

func (s *statefulSet) dataClaimPath(ordinal int) string {
	return s.claimPath("data-" + s.nodeName(ordinal))
}

// replicas is 0 before the StatefulSet exists: some tools run the hooks of upgrades at installation, too.
func (s *statefulSet) replicas(ctx context.Context) (int, error) {
	var set struct{ Spec struct{ Replicas int } }
	_, err := s.call(ctx, http.MethodGet, "/apis/apps/v1/namespaces/"+s.namespace+"/statefulsets/"+s.name, nil, &set)
	return set.Spec.Replicas, err
}

// sizeAnnotation records the number of nodes for the time when none is running. It is on the first volume's claim, so that it lasts as long
// as the data.
type sizeAnnotation struct {
	Metadata struct {
		Annotations struct {
			Nodes int `json:"domicile/nodes,string"`
			// Policy keeps Helm from deleting the claim. A revision that restores lists the claim, so after a failed rollback
			// to it, Helm takes the claim for its own, even if the StatefulSet has replaced it since.
			Policy string `json:"helm.sh/resource-policy"`
		} `json:"annotations"`
	} `json:"metadata"`
}

func (s *statefulSet) saveSize(ctx context.Context, nodes int) error {
	var patch sizeAnnotation
	patch.Metadata.Annotations.Nodes = nodes
	patch.Metadata.Annotations.Policy = "keep"
	_, err := s.call(ctx, http.MethodPatch, s.dataClaimPath(0), patch, new(sizeAnnotation))
	return err
}

// loadSize is 0 where there is no note.
func (s *statefulSet) loadSize(ctx context.Context) (int, error) {
	var claim sizeAnnotation
	_, err := s.call(ctx, http.MethodGet, s.dataClaimPath(0), nil, &claim)
	return claim.Metadata.Annotations.Nodes, err
}

// deleteVolume fails until the claim is gone. Kubernetes keeps it for as long as the old pod is stopping.
func (s *statefulSet) deleteVolume(ctx context.Context, ordinal int) error {
	found, err := s.call(ctx, http.MethodDelete, s.dataClaimPath(ordinal), nil, new(struct{}))
	if err == nil && found {
		return fmt.Errorf("the old volume of %s is being deleted", s.nodeName(ordinal))
	}
	return err
}
