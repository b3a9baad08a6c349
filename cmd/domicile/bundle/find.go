package bundle

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"domicile/internal/seal"
	"domicile/internal/textfile"
)

func isRegionDir(path string) bool {
	return findRecoveryFile(path) != "" || exists(filepath.Join(path, nodesFile)) && exists(filepath.Join(path, settingsFile))
}

// findRecoveryFile returns the path of the directory's recovery file, or "" if it has none. Copies with other names are
// ignored, because they may be kept for their old keys.
func findRecoveryFile(path string) string {
	names, _ := fs.Glob(os.DirFS(path), "*"+recoverySuffix)
	if authorities, err := seal.LoadAuthorities(filepath.Join(path, CAFile)); err == nil {
		names = slices.DeleteFunc(names, func(name string) bool { return name != authorities.Identity.Region+recoverySuffix })
	} else {
		names = slices.DeleteFunc(names, func(name string) bool {
			text, _ := textfile.Read(filepath.Join(path, name))
			return !bytes.Contains(text, []byte(kindRecovery.marker("BEGIN")))
		})
	}
	if len(names) != 1 {
		return ""
	}
	return filepath.Join(path, names[0])
}

// DirOfKeyring returns the region's directory whose keyring is the given file, or "" if there is none.
func DirOfKeyring(file string) string {
	target, _ := filepath.EvalSymlinks(file)
	for _, path := range []string{file, target} {
		if filepath.Base(path) == KeyringFile && isRegionDir(filepath.Dir(path)) {
			return filepath.Dir(path)
		}
	}
	return ""
}
