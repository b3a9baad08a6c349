package cli

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
)

// statefulSet gives "member scale" access to a StatefulSet and its volume claims.
type statefulSet struct {
	*kubernetesClient
	name string
}

func openStatefulSet(name, account string) (*statefulSet, error) {
	if name == "" || url.PathEscape(name) != name {
		return nil, UsageErrorf("%q is not a valid StatefulSet name", name)
	}
	k, err := newKubernetesClient(account,
		"this command must run in a Kubernetes pod; outside Kubernetes, use 'domicile member remove' and 'domicile member allow'")
	if err != nil {
		return nil, err
	}
	return &statefulSet{kubernetesClient: k, name: name}, nil
}

func (s *statefulSet) nodeName(ordinal int) string { return s.name + "-" + strconv.Itoa(ordinal) }

func (s *statefulSet) dataClaimPath(ordinal int) string {
	return s.volumeClaimPath("data-" + s.nodeName(ordinal))
}

// fetchReplicaCount returns the StatefulSet's replica count, or 0 if the StatefulSet does not exist yet. The StatefulSet may be
// missing because some tools run upgrade hooks during the first installation too.
func (s *statefulSet) fetchReplicaCount(ctx context.Context) (int, error) {
	var set struct{ Spec struct{ Replicas int } }
	_, err := s.call(ctx, http.MethodGet, "/apis/apps/v1/namespaces/"+s.namespace+"/statefulsets/"+s.name, nil, &set)
	return set.Spec.Replicas, err
}

// nodeCountAnnotation records the number of nodes, so that it is known even while the region is stopped. It is stored on the
// first node's volume claim, and therefore has the same lifetime as the data.
type nodeCountAnnotation struct {
	Metadata struct {
		Annotations struct {
			Nodes int `json:"domicile/nodes,string"`
			// Policy prevents Helm from deleting the volume claim. A Helm revision that restored a backup lists the
			// claim in its manifest. After a failed rollback to that revision, Helm would assume that it owns the
			// claim, even if the StatefulSet has since recreated it.
			Policy string `json:"helm.sh/resource-policy"`
		} `json:"annotations"`
	} `json:"metadata"`
}

func (s *statefulSet) saveNodeCount(ctx context.Context, nodes int) error {
	var patch nodeCountAnnotation
	patch.Metadata.Annotations.Nodes = nodes
	patch.Metadata.Annotations.Policy = "keep"
	_, err := s.call(ctx, http.MethodPatch, s.dataClaimPath(0), patch, new(nodeCountAnnotation))
	return err
}

// loadNodeCount returns the number of nodes that saveNodeCount recorded, or 0 if there is no record.
func (s *statefulSet) loadNodeCount(ctx context.Context) (int, error) {
	var claim nodeCountAnnotation
	_, err := s.call(ctx, http.MethodGet, s.dataClaimPath(0), nil, &claim)
	return claim.Metadata.Annotations.Nodes, err
}

// deleteVolumeClaim deletes a node's volume claim. The claim remains until the old pod has stopped, and until then
// deleteVolumeClaim returns an error.
func (s *statefulSet) deleteVolumeClaim(ctx context.Context, ordinal int) error {
	found, err := s.call(ctx, http.MethodDelete, s.dataClaimPath(ordinal), nil, new(struct{}))
	if err == nil && found {
		return fmt.Errorf("the old volume for node %s is still being deleted", s.nodeName(ordinal))
	}
	return err
}
