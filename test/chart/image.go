package main

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
)

// buildImage creates a minimal container image in dir. It contains only the binary, and a shell with its libraries
// for the init container of the test values.
func buildImage(ctx context.Context, binary, dir string) error {
	libraries, err := exec.CommandContext(ctx, "ldd", "/bin/sh").Output()
	files := map[string]string{"/usr/bin/domicile": binary, "/bin/sh": "/bin/sh"}
	for _, library := range regexp.MustCompile(`/\S+`).FindAllString(string(libraries), -1) {
		files[library] = library
	}
	for target, source := range files {
		target = filepath.Join(dir, target)
		content, readErr := os.ReadFile(source)
		err = errors.Join(err, readErr, os.MkdirAll(filepath.Dir(target), 0o755), os.WriteFile(target, content, 0o755))
	}
	return err
}

// unpackImage links the files of an image into a pod's root directory.
func unpackImage(image, root string) error {
	return fs.WalkDir(os.DirFS(image), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return errors.Join(err, os.MkdirAll(filepath.Join(root, name), 0o755))
		}
		return os.Link(filepath.Join(image, name), filepath.Join(root, name))
	})
}
