package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// provisionVolume returns the directory that backs a volume claim. Like most provisioners, it creates the volume only when a
// pod needs it.
func (m *machine) provisionVolume(ctx context.Context, name string) (disk string, err error) {
	m.provisioning.Lock()
	defer m.provisioning.Unlock()
	var c volumeClaim
	path := core + "/persistentvolumeclaims/" + name
	if err := m.kube.get(ctx, path, &c); err != nil {
		return "", err
	}
	volume := "pvc-" + c.Metadata.UID
	disk = filepath.Join(m.dir, "volumes", volume)
	if c.Spec.VolumeName != "" {
		return disk, nil
	}
	err = os.MkdirAll(disk, 0o700)
	if slices.Contains(c.Spec.AccessModes, "ReadWriteMany") {
		// Mount a tmpfs, because nodes reject a backup location on their root file system.
		err = errors.Join(err, syscall.Mount("tmpfs", disk, "tmpfs", 0, "mode=700"))
	}
	err = errors.Join(err, m.kube.post(ctx, volumes, object{"metadata": object{"name": volume}, "spec": object{
		"accessModes": c.Spec.AccessModes, "capacity": c.Spec.Resources.Requests, "storageClassName": c.Spec.StorageClassName,
		"claimRef":                      object{"namespace": namespace, "name": name, "uid": c.Metadata.UID},
		"csi":                           object{"driver": "test.domicile.example", "volumeHandle": volume},
		"persistentVolumeReclaimPolicy": "Delete",
	}}))
	if err != nil {
		return "", err
	}
	return disk, retry(ctx, func() error {
		if err := m.kube.get(ctx, path, &c); err != nil || c.Status.Phase != "Bound" {
			return errors.Join(fmt.Errorf("the claim %s is not bound", name), err)
		}
		return nil
	})
}
