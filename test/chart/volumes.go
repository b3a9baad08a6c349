package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// createRootFS creates the pod's root file system by unpacking the image and mounting the volumes.
func (p *podProcess) createRootFS(ctx context.Context) error {
	err := unpackImage(filepath.Join(p.dir, "image"), p.root)
	for _, mount := range p.Spec.Containers[0].VolumeMounts {
		i := slices.IndexFunc(p.Spec.Volumes, func(v volume) bool { return v.Name == mount.Name })
		target := filepath.Join(p.root, mount.MountPath)
		err = errors.Join(err, os.MkdirAll(target, 0o755), p.mount(ctx, p.Spec.Volumes[i], target))
	}
	return err
}

func (p *podProcess) mount(ctx context.Context, v volume, target string) error {
	switch {
	case v.EmptyDir != nil:
		return p.setPermissions(target, 0o777)
	case v.PersistentVolumeClaim != nil:
		disk, err := p.provisionVolume(ctx, v.PersistentVolumeClaim.ClaimName)
		if err != nil {
			return err
		}
		return errors.Join(p.applyFSGroup(disk), syscall.Mount(disk, target, "", syscall.MS_BIND, ""))
	case v.Projected != nil:
		for _, source := range v.Projected.Sources {
			files, err := p.readProjectedFiles(ctx, source)
			for name, content := range files {
				file := filepath.Join(target, name)
				err = errors.Join(err, os.WriteFile(file, content, 0o600),
					p.setPermissions(file, os.FileMode(v.Projected.DefaultMode)))
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
	return fmt.Errorf("volume %s has an unsupported type", v.Name)
}

// applyFSGroup makes the pod's fsGroup the owner of a volume, following the OnRootMismatch policy.
func (p *podProcess) applyFSGroup(disk string) error {
	var root syscall.Stat_t
	if err := syscall.Stat(disk, &root); err != nil || int(root.Gid) == p.Spec.SecurityContext.FSGroup ||
		os.Getenv(singleUserEnv) != "" {
		return err
	}
	return filepath.Walk(disk, func(file string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		mode := info.Mode() | 0o660
		if info.IsDir() {
			mode |= 0o110 | os.ModeSetgid
		}
		return errors.Join(os.Chown(file, -1, p.Spec.SecurityContext.FSGroup), os.Chmod(file, mode))
	})
}

// setPermissions sets the mode of a file. It also sets the file's owner to root and its group to the pod's fsGroup.
func (p *podProcess) setPermissions(file string, mode os.FileMode) error {
	if os.Getenv(singleUserEnv) != "" {
		return os.Chmod(file, mode)
	}
	return errors.Join(os.Chown(file, 0, p.Spec.SecurityContext.FSGroup), os.Chmod(file, mode))
}

// readProjectedFiles returns the contents of the files in a projected volume source, keyed by file name.
func (p *podProcess) readProjectedFiles(ctx context.Context, s projectedSource) (map[string][]byte, error) {
	switch {
	case s.Secret != nil:
		return readSelectedKeys[[]byte](ctx, p.kube, "/secrets/", s.Secret)
	case s.ConfigMap != nil:
		return readSelectedKeys[string](ctx, p.kube, "/configmaps/", s.ConfigMap)
	case s.ServiceAccountToken != nil:
		var resp struct{ Status struct{ Token string } }
		err := p.kube.Do(ctx, http.MethodPost, core+"/serviceaccounts/"+p.Spec.ServiceAccountName+"/token", object{}, &resp)
		return map[string][]byte{s.ServiceAccountToken.Path: []byte(resp.Status.Token)}, err
	case s.DownwardAPI != nil:
		files := make(map[string][]byte)
		for _, item := range s.DownwardAPI.Items {
			files[item.Path] = []byte(item.resolve(p.pod))
		}
		return files, nil
	}
	return nil, errors.New("projected volume source has an unsupported type")
}

func readSelectedKeys[T string | []byte](
	ctx context.Context, kube kubernetesClient, kind string, s *keySelection,
) (map[string][]byte, error) {
	var from struct{ Data map[string]T }
	if err := kube.get(ctx, core+kind+s.Name, &from); err != nil {
		return nil, err
	}
	files := make(map[string][]byte)
	if len(s.Items) == 0 {
		for key, content := range from.Data {
			files[key] = []byte(content)
		}
	}
	for _, item := range s.Items {
		content, ok := from.Data[item.Key]
		if !ok {
			return nil, fmt.Errorf("%s has no key %s", s.Name, item.Key)
		}
		files[item.Path] = []byte(content)
	}
	return files, nil
}
