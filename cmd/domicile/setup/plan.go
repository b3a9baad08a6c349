package setup

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"domicile/cmd/domicile/bundle"
	"domicile/cmd/domicile/node/config"
	"domicile/internal/textfile"
)

// examples has the start of the SHA-256 hash of every example configuration that a released package has installed, and
// of the current one. An upgrade keeps the example of the first installation.
var examples = []string{
	"6501a442342d8089", // v0.5
	"696d082c5d8db5c6", // v0.11
	"49b716e70880b89a", // v0.19
	"04826f59d4d59ac1", // v0.41
	"e04a33f6dab55184", // v0.42
	"a243c7f4868180e7", // v0.43, and current
}

func hashExample(content []byte) string { return fmt.Sprintf("%.8x", sha256.Sum256(content)) }

// A plan says which of a bundle's files have to be written.
type plan struct {
	write []string
	notes []string
}

// planFiles compares the files in dir with the wanted ones. It fails if one would have to be replaced.
func planFiles(dir string, wanted bundle.Files) (plan, error) {
	var p plan
	var conflicts []string
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		file := filepath.Join(dir, name)
		installed, err := os.ReadFile(file)
		switch {
		case errors.Is(err, fs.ErrNotExist), name == configName && slices.Contains(examples, hashExample(installed)):
			p.write = append(p.write, name)
		case err != nil:
			return p, err
		case haveSameText(installed, wanted[name]):
		case name != configName:
			conflicts = append(conflicts, file)
		default:
			switch keys := differentSettings(file, wanted[name]); {
			case slices.Equal(keys, []string{"peer.seeds"}):
				p.notes = append(p.notes, fmt.Sprintf("Kept %s, which differs from the bundle only in peer.seeds.", file))
			case len(keys) > 0:
				conflicts = append(conflicts, fmt.Sprintf("%s (%s)", file, strings.Join(keys, ", ")))
			}
		}
	}
	if len(conflicts) > 0 {
		return p, fmt.Errorf("these files differ from the bundle, and are never replaced:\n  %s\nIf the bundle is older than they are, make a new one with 'domicile region bundle'. If it is for another node or region, use the right one. To replace the files, move them away first", strings.Join(conflicts, "\n  "))
	}
	return p, nil
}

// haveSameText ignores the differences that editors make: the encoding, line endings and the last line break.
func haveSameText(a, b []byte) bool {
	normalize := func(raw []byte) []byte {
		text, err := textfile.Decode(raw)
		if err != nil {
			return raw
		}
		return bytes.TrimRight(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), "\n")
	}
	return bytes.Equal(normalize(a), normalize(b))
}

// differentSettings returns the keys in which an installed configuration differs from the wanted one.
func differentSettings(file string, wanted []byte) (keys []string) {
	installed, err := config.Load(file)
	if err != nil {
		return []string{"not a valid configuration"}
	}
	other, _ := config.Parse(wanted, file) // The caller has parsed it before.
	old, values := installed.Values(), other.Values()
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if old[key] != values[key] {
			keys = append(keys, key)
		}
	}
	return keys
}

// hasEntries reports whether a directory has more than a new file system does.
func hasEntries(dir string) bool {
	entries, _ := os.ReadDir(dir)
	return slices.ContainsFunc(entries, isContent)
}

func isContent(e fs.DirEntry) bool { return e.Name() != "lost+found" }
