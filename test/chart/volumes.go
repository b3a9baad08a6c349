package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// makeRoot gives the pod the binary and its volumes.
func (p *process) makeRoot(ctx context.Context) error {
	bin := filepath.Join(p.root, "usr", "bin")
	err := errors.Join(os.MkdirAll(bin, 0o755), os.Link(filepath.Join(p.dir, "image"), filepath.Join(bin, "domicile")))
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
		var claim struct{ Metadata metadata }
		if err := p.kube.get(ctx, core+"/persistentvolumeclaims/"+v.PersistentVolumeClaim.ClaimName, &claim); err != nil {
			return err
		}
		disk := filepath.Join(p.dir, "volumes", claim.Metadata.UID) // a new claim gets an empty one
		return errors.Join(os.MkdirAll(disk, 0o700), p.share(disk, 0o770|os.ModeSetgid), syscall.Mount(disk, at, "", syscall.MS_BIND, ""))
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
