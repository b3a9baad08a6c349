package node

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestKeepOwner_givesRestoredFilesToTheOwnerOfTheirDirectory(t *testing.T) {
	want := os.Geteuid()
	if want == 0 {
		want = 65532
	}
	for name, below := range map[string]string{"an existing directory": "", "a new directory": "data"} {
		t.Run(name, func(t *testing.T) {
			parent, outside := t.TempDir(), filepath.Join(t.TempDir(), "outside")
			dir := filepath.Join(parent, below)
			file := filepath.Join(dir, "snapshots", "state.bin")
			for _, err := range []error{os.Chown(parent, want, -1), os.WriteFile(outside, nil, 0o600)} {
				if err != nil {
					t.Fatal(err)
				}
			}
			giveBack := keepOwner(dir)
			for _, err := range []error{
				os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, nil, 0o600), os.Symlink(outside, filepath.Join(dir, "link")), giveBack(),
			} {
				if err != nil {
					t.Fatal(err)
				}
			}
			for path, want := range map[string]int{dir: want, filepath.Dir(file): want, file: want, outside: os.Geteuid()} {
				if info, err := os.Stat(path); err != nil || int(info.Sys().(*syscall.Stat_t).Uid) != want {
					t.Errorf("%s does not belong to user %d (%v)", path, want, err)
				}
			}
		})
	}
}
