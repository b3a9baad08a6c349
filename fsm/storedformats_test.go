package fsm_test

import (
	"encoding/json"
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/wire"
	"domicile/internal/message"
	"domicile/internal/ui/uitest"
)

// readStoredFormats returns the error format strings that the ledger stores, keyed by the corresponding format string
// in the source code.
func readStoredFormats(t *testing.T) (table map[string]string) {
	t.Helper()
	data, err := os.ReadFile("directory/storedformats.json")
	if err == nil {
		err = json.Unmarshal(data, &table)
	}
	if err != nil {
		t.Fatal(err)
	}
	return table
}

func TestStoredFormats_haveNoUnusedKey(t *testing.T) {
	table := readStoredFormats(t)
	unused := maps.Clone(table)
	delete(unused, directory.RootAddressReserved)
	uitest.InspectGoFiles(t, func(n ast.Node, at token.Position) bool {
		if at.Filename == "directory/error.go" || at.Filename == "directory/storedformats.go" {
			return false
		}
		switch n := n.(type) {
		case *ast.CallExpr:
			if name := strings.TrimPrefix(types.ExprString(n.Fun), "directory."); name != "Errorf" && name != "Unavailable" {
				break
			}
			if format, ok := uitest.StringConstant(n.Args[2]); ok {
				delete(unused, format)
			}
		case *ast.CompositeLit:
			if n.Type == nil {
				break
			}
			switch types.ExprString(n.Type) {
			case "Error", "directory.Error":
				t.Errorf("%s: use Errorf, so that the error has a format", at)
			case "putRule":
				for _, field := range n.Elts {
					if format, ok := uitest.StringConstant(field.(*ast.KeyValueExpr).Value); ok {
						delete(unused, format)
					}
				}
			}
		}
		return true
	}, "*.go", "*/*.go")
	for format := range unused {
		t.Errorf("storedformats.json has the unused key %q", format)
	}
}

// The golden list of stored format strings changes only when an error is removed. Rewording an error must not
// change the list.
func TestStoredFormats_matchGoldenList(t *testing.T) {
	data, err := os.ReadFile("testdata/storedformats.golden")
	if err != nil {
		t.Fatal(err)
	}
	pinned := strings.Split(strings.TrimSuffix(string(data), "\n"), "\n")
	stored := slices.Collect(maps.Values(readStoredFormats(t)))
	for _, format := range stored {
		if !slices.Contains(pinned, format) {
			t.Errorf("stored format %q is not in storedformats.golden; a new error needs no row", format)
		}
	}
	for _, format := range pinned {
		if !slices.Contains(stored, format) {
			t.Errorf("storedformats.json no longer stores %q", format)
		}
	}
}

func TestStoredFormats_roundTrip(t *testing.T) {
	for current, stored := range readStoredFormats(t) {
		verbs := message.New(stored).Verbs()
		if !slices.Equal(verbs, message.New(current).Verbs()) {
			t.Errorf("%q must have the verbs of %q, in the same order", current, stored)
			continue
		}
		var args []any
		for i, verb := range verbs {
			args = append(args, map[byte]any{'d': i, 'q': `a "b"`, 's': "x"}[verb])
		}
		result := command.Result{Error: directory.Errorf(directory.KindInvalid, "", current, args...)}
		var w wire.Writer
		result.Encode(&w)
		if want := message.New(stored, args...).String(); !strings.Contains(string(w.Bytes()), want) {
			t.Errorf("%q is encoded as %q, want %q", current, w.Bytes(), want)
		}
		if got := command.DecodeResult(wire.NewReader(string(w.Bytes()))); !reflect.DeepEqual(got, result) {
			t.Errorf("%q is decoded as %#v", current, got.Error)
		}
	}
}

func TestWithoutValues_redactsStoredDetail(t *testing.T) {
	const stored = `slug "…" is taken`
	if got := directory.ParseStoredError(directory.KindConflict, "slug",
		`slug "acme" is taken`).WithoutValues().StoredDetail(); got != stored {
		t.Errorf("got %q, want %q", got, stored)
	}
}
