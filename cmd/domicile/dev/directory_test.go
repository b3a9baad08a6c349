package dev

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func createFiles(t *testing.T, names ...string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	for _, name := range names {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func listFiles(t *testing.T, dir string) (names []string) {
	t.Helper()
	if err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			names = append(names, name)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return names
}

func TestPrepareDirectory_addsSampleDataOnlyWhereNoDataExists(t *testing.T) {
	const marker = "sample-data.unfinished"
	for name, test := range map[string]struct {
		before, after    []string
		flag, addsSample bool
	}{
		"new":                           {nil, []string{marker}, true, true},
		"new, without the flag":         {nil, []string{marker}, false, false},
		"only other files":              {[]string{"notes"}, []string{"notes", marker}, true, true},
		"existing":                      {[]string{"dev.json", "us/data"}, []string{"dev.json", "us/data"}, true, false},
		"existing, without dev.json":    {[]string{"eu/data"}, []string{"eu/data"}, true, false},
		"interrupted":                   {[]string{"eu/data", "notes", marker, "us/data"}, []string{"notes", marker}, true, true},
		"interrupted, without the flag": {[]string{marker, "us/data"}, []string{marker}, false, false},
		"interrupted after dev.json":    {[]string{"dev.json", marker, "us/data"}, []string{"dev.json", "us/data"}, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			o := Options{Dir: createFiles(t, test.before...), SampleData: test.flag}
			addsSample, err := o.prepareDirectory()
			if after := listFiles(t, o.Dir); err != nil || addsSample != test.addsSample || !slices.Equal(after, test.after) {
				t.Errorf("got %t, the files %v and the error %v; want %t and %v", addsSample, after, err, test.addsSample, test.after)
			}
		})
	}
}

func TestRemoveInstallation_removesOnlyDevInstallations(t *testing.T) {
	for file, isRemoved := range map[string]bool{"us/pki/ca.pem": true, "notes": false} {
		dir := createFiles(t, file)
		if err := removeInstallation(dir); (err == nil) != isRemoved || mayExist(dir) == isRemoved {
			t.Errorf("a directory with %s exists: %t; the error is %v", file, mayExist(dir), err)
		}
	}
	dir := createFiles(t, "notes", "sample-data.unfinished")
	if err := removeInstallation(dir); err != nil || !mayExist(filepath.Join(dir, "notes")) {
		t.Errorf("after a failed first start, the files are %v, and the error is %v", listFiles(t, dir), err)
	}
}
