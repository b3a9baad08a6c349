package guarantees

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"domicile/internal/api"
)

// Only the full form of TestGuarantees proves that every operation succeeds. This test notices a
// forgotten step without running any.
func TestSteps_nameEveryWriteOperation(t *testing.T) {
	files, err := filepath.Glob("*_test.go")
	if err != nil {
		t.Fatal(err)
	}
	reference, named := regexp.MustCompile(`\bdo\.[\w.]+`), make(map[string]bool)
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range reference.FindAllString(string(source), -1) {
			for name := range strings.SplitSeq(match, ".") {
				named[strings.ToLower(name)] = true
			}
		}
	}
	for _, row := range api.Specs() {
		if row.Method != http.MethodGet && !named[strings.ToLower(row.ID)] && !isExcludedOperation(row.ID) {
			t.Errorf("no step names %s: add one, or list it in notGenerated", row.ID)
		}
	}
}
