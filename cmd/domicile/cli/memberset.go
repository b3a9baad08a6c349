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
	*kubernetes
	name string
}

func openStatefulSet(name, account string) (*statefulSet, error) {
	if name == "" || url.PathEscape(name) != name {
		return nil, Usagef("%q is not the name of a StatefulSet", name)
	}
	k, err := openKubernetes(account, "this command runs in a pod of Kubernetes; elsewhere, use member remove and member allow")
	if err != nil {
		return nil, err
	}
	return &statefulSet{kubernetes: k, name: name}, nil
}

func (s *statefulSet) node(ordinal int) string { return s.name + "-" + strconv.Itoa(ordinal) }

func (s *statefulSet) claim(ordinal int) string { return s.claimPath("data-" + s.node(ordinal)) }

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
			// Policy keeps Helm from deleting the claim. A revision that restores lists the claim, so after a failed rollback
			// to it, Helm takes the claim for its own, even if the StatefulSet has replaced it since.
			Policy string `json:"helm.sh/resource-policy"`
		} `json:"annotations"`
	} `json:"metadata"`
}

func (s *statefulSet) noteSize(ctx context.Context, nodes int) error {
	var note sizeNote
	note.Metadata.Annotations.Nodes = nodes
	note.Metadata.Annotations.Policy = "keep"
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
