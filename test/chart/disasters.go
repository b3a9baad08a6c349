package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"domicile/test/region"
)

// These scripts cover procedures that the manual either advises against or describes without giving commands.
const (
	stopRegion = "helm " + upgrade + "replicas=0 --wait\nkubectl wait --for=delete --timeout=2m pod/us-{0,1,2}\n"

	// stopAfterRestore sets $restore to the Helm revision that performed the restore, and then stops the region. The
	// restore is the second-to-last revision, because the last revision started the region.
	stopAfterRestore  = "restore=$(($(helm get all us --template '{{.Release.Version}}') - 1))\n" + stopRegion
	rollBackToRestore = "helm rollback us $restore --wait --wait-for-jobs"

	recoverInPlace = stopRegion + `kubectl delete pvc/data-us-{1,2}
		helm ` + upgrade + `restore.survivor=us-0 --wait --wait-for-jobs
		helm ` + upgrade + `restore.survivor=,replicas=3 --wait
		timeout 30 sh -c 'until domicile member list; do sleep 1; done' # The Service learns of ready pods after Helm does.
		domicile quiet end --yes`

	restoreMissingFile = "domicile backup now\n" + stopRegion + `kubectl delete pvc/data-us-{0,1,2}
		helm ` + upgrade + `restore.file=/mnt/backups/missing --wait --wait-for-jobs`
)

// createBackupVolumeClaim creates the shared PersistentVolumeClaim that values/backups.yaml refers to. The claim has the same
// labels as the nodes' claims, so that the test fails if a command in the manual accidentally deletes it along with
// them.
func (s *scenario) createBackupVolumeClaim(ctx context.Context) error {
	var node volumeClaim
	if err := s.kube.get(ctx, core+"/"+claims+"/data-us-0", &node); err != nil {
		return err
	}
	want := map[string]string{
		"app.kubernetes.io/name": "domicile", "app.kubernetes.io/instance": "us", "app.kubernetes.io/component": "node",
	}
	if !maps.Equal(node.Metadata.Labels, want) {
		return fmt.Errorf("a node's claim has the labels %v, want %v", node.Metadata.Labels, want)
	}
	return s.kube.post(ctx, core+"/"+claims, object{"metadata": object{"name": "backups", "labels": want}, "spec": object{
		"accessModes": []string{"ReadWriteMany"}, "resources": object{"requests": object{"storage": "1Gi"}},
	}})
}

// simulateVolumeLoss takes a backup, deletes all volumes, and waits until the new pods have refused to create an empty region.
func (s *scenario) simulateVolumeLoss(ctx context.Context) error {
	if err := s.runScript(ctx, "domicile backup now; kubectl delete pvc/data-us-{0,1,2} pod/us-{0,1,2}"); err != nil {
		return err
	}
	return retry(ctx, func() (err error) {
		for n := range 3 {
			err = errors.Join(err,
				s.checkOpsResponse(ctx, fmt.Sprint("us-", n), "/readyz", "contains backups of an earlier region"))
		}
		return err
	})
}

// checkOpsResponse requests a path on the pod's operations port, and checks that the response contains the given text.
func (s *scenario) checkOpsResponse(ctx context.Context, pod, path, text string) error {
	var found struct{ Status struct{ PodIP string } }
	if err := s.kube.get(ctx, core+"/pods/"+pod, &found); err != nil || found.Status.PodIP == "" {
		return errors.Join(fmt.Errorf("%s has no address", pod), err)
	}
	_, body, err := region.SendJSONRequest(ctx, s.client, http.MethodGet, "http://"+found.Status.PodIP+":9080"+path, "",
		"", nil)
	if err == nil && !strings.Contains(string(body), text) {
		return fmt.Errorf("%s on %s does not contain %q", path, pod, text)
	}
	return err
}

// checkOpenShiftValues checks that applying the OpenShift values to an existing Helm release removes the configured
// user and group IDs.
func (s *scenario) checkOpenShiftValues(ctx context.Context) error {
	return s.runScript(ctx, `helm upgrade us deploy/chart --reuse-values -f test/chart/values/openshift.yaml --dry-run=server |
		grep -F 'securityContext: {"fsGroupChangePolicy":"OnRootMismatch","runAsNonRoot":true,"seccompProfile"'`)
}

// checkVolumeRetained checks that Kubernetes retains the previous volume of pod us-1, including the data on it.
func (s *scenario) checkVolumeRetained(ctx context.Context) error {
	var list struct {
		Items []struct {
			Metadata metadata
			Spec     struct {
				ClaimRef                      struct{ Name string }
				PersistentVolumeReclaimPolicy string
			}
			Status struct{ Phase string }
		}
	}
	err := s.kube.get(ctx, volumes, &list)
	for _, v := range list.Items {
		if v.Spec.ClaimRef.Name == "data-us-1" && v.Spec.PersistentVolumeReclaimPolicy == "Retain" &&
			v.Status.Phase == "Released" {
			_, err := os.Stat(filepath.Join(s.dir, "volumes", v.Metadata.Name, "data", "raft.db"))
			return err
		}
	}
	return errors.Join(errors.New("the previous volume of us-1 was not retained"), err)
}
