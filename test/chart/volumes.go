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

// makeRoot gives the pod the image and its volumes.
func (p *process) makeRoot(ctx context.Context) error {
	err := unpackImage(filepath.Join(p.dir, "image"), p.root)
	for _, mount := range p.Spec.Containers[0].VolumeMounts {
		i := slices.IndexFunc(p.Spec.Volumes, func(v volume) bool { return v.Name == mount.Name })
		at := filepath.Join(p.root, mount.MountPath)
		err = errors.Join(err, os.MkdirAll(at, 0o755), p.mount(ctx, p.Spec.Volumes[i], at))
	}
	return err
}

func (p *process) mount(ctx context.Context, v volume, at string) error {
	switch {
	case v.EmptyDir != nil:
		return p.share(at, 0o777)
	case v.PersistentVolumeClaim != nil:
		disk, err := p.provision(ctx, v.PersistentVolumeClaim.ClaimName)
		if err != nil {
			return err
		}
		return errors.Join(p.shareDisk(disk), syscall.Mount(disk, at, "", syscall.MS_BIND, ""))
	case v.Projected != nil:
		for _, source := range v.Projected.Sources {
			files, err := p.project(ctx, source)
			for name, content := range files {
				file := filepath.Join(at, name)
				err = errors.Join(err, os.WriteFile(file, content, 0o600), p.share(file, os.FileMode(v.Projected.DefaultMode)))
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
	return fmt.Errorf("volume %s is of an unknown kind", v.Name)
}

// shareDisk gives a volume to the pod's fsGroup, as the policy OnRootMismatch does.
func (p *process) shareDisk(disk string) error {
	var root syscall.Stat_t
	if err := syscall.Stat(disk, &root); err != nil || int(root.Gid) == p.Spec.SecurityContext.FSGroup || os.Getenv(oneUserVariable) != "" {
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

// share leaves a file to root and gives it the pod's fsGroup.
func (p *process) share(file string, mode os.FileMode) error {
	if os.Getenv(oneUserVariable) != "" {
		return os.Chmod(file, mode)
	}
	return errors.Join(os.Chown(file, 0, p.Spec.SecurityContext.FSGroup), os.Chmod(file, mode))
}

// project returns the files of a source by their names.
func (p *process) project(ctx context.Context, s source) (map[string][]byte, error) {
	switch {
	case s.Secret != nil:
		return selected[[]byte](ctx, p.kube, "/secrets/", s.Secret)
	case s.ConfigMap != nil:
		return selected[string](ctx, p.kube, "/configmaps/", s.ConfigMap)
	case s.ServiceAccountToken != nil:
		var answer struct{ Status struct{ Token string } }
		err := p.kube.Do(ctx, http.MethodPost, core+"/serviceaccounts/"+p.Spec.ServiceAccountName+"/token", object{}, &answer)
		return map[string][]byte{s.ServiceAccountToken.Path: []byte(answer.Status.Token)}, err
	case s.DownwardAPI != nil:
		files := make(map[string][]byte)
		for _, item := range s.DownwardAPI.Items {
			files[item.Path] = []byte(item.of(p.pod))
		}
		return files, nil
	}
	return nil, errors.New("a source of files is of an unknown kind")
}

func selected[T string | []byte](ctx context.Context, kube kubernetes, kind string, s *selection) (map[string][]byte, error) {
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
