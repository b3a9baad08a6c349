package cli

import (
	"encoding/binary"
	"os"
	"strings"
	"testing"
	"unicode/utf16"
)

// These exports are from a node of v0.19. A user was erased between the two.
const (
	releasedExport, releasedEarlierExport = "testdata/audit-v0.19/later.jsonl", "testdata/audit-v0.19/earlier.jsonl"
	releasedCA                            = "testdata/audit-v0.19/ca.pem"
)

func TestAuditVerify_acceptsReleasedExportsAndExplainsChanges(t *testing.T) {
	t.Parallel()
	raw, err := os.ReadFile(releasedExport)
	if err != nil {
		t.Fatal(err)
	}
	file := string(raw)
	lines, windows := strings.SplitAfter(file, "\n"), "\ufeff"+strings.ReplaceAll(file, "\n", "\r\n")+"\r\n"
	wide, _ := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune(windows)))
	const valid = "The file is unchanged"
	for name, test := range map[string]struct{ file, want string }{
		"original":          {file, valid},
		"Windows":           {windows, valid},
		"UTF-16":            {string(wide), valid},
		"carriage returns":  {strings.ReplaceAll(file, "\n", "\r"), valid},
		"no final newline":  {strings.TrimSpace(file), valid},
		"empty":             {"", "no signature found"},
		"cut after a line":  {strings.Join(lines[:3], ""), "no signature found"},
		"cut in the middle": {file[:len(file)-20], "no signature found"},
		"cut UTF-16":        {string(wide[:len(wide)-1]), "cannot be read as text"},
		"binary":            {file + "\x00", "cannot be read as text"},
		"changed row":       {strings.Replace(file, "operator", "somebody", 1), "signed: line 2 was changed"},
		"removed first row": {strings.Replace(file, lines[1], "", 1), "The changed row cannot be identified"},
		"changed header":    {strings.Replace(file, "domicile_audit", "audit", 1), "signed. Use the original file"},
	} {
		for _, args := range [][]string{{"-"}, {"-", "--after", releasedEarlierExport}, {releasedExport, "--after", "-"}} {
			out, errMsg, code := (&shell{t: t}).runRaw(test.file, append([]string{"audit", "verify", "--ca", releasedCA}, args...)...)
			if !strings.Contains(out+errMsg, test.want) || (code == 0) != (test.want == valid) {
				t.Errorf("%s, %v: exit %d, want %q: %s%s", name, args, code, test.want, out, errMsg)
			}
		}
	}
	for want, args := range map[string][]string{
		"pruned since the earlier export 0": {"audit", releasedExport, "--after", releasedEarlierExport},
		`"younger_than_a_year": 0`:          {"audit", releasedExport, "--after", releasedEarlierExport, "-o", "json"},
		"must be the older":                 {"audit", releasedEarlierExport, "--after", releasedExport},
		"only one of the two":               {"audit", "-", "--after", "-"},
		"is not a residency report":         {"residency", releasedExport},
	} {
		out, errMsg, _ := (&shell{t: t}).runRaw("", append([]string{args[0], "verify", "--ca", releasedCA}, args[1:]...)...)
		if !strings.Contains(collapseSpaces(out+errMsg), want) {
			t.Errorf("%v: want %q: %s%s", args, want, out, errMsg)
		}
	}
}

// A node of v0.41 wrote the first two exports, and erased a user in between. The third is from the same region after its upgrade, when
// the log had an entry with an IP address.
func TestAuditVerify_continuesExportsAcrossUpgrade(t *testing.T) {
	t.Parallel()
	const dir = "testdata/audit-v0.41/"
	for _, args := range [][]string{
		{dir + "earlier.jsonl"},
		{dir + "later.jsonl", "--after", dir + "earlier.jsonl"},
		{dir + "upgraded.jsonl", "--after", dir + "earlier.jsonl"},
		{dir + "upgraded.jsonl", "--after", dir + "later.jsonl"},
	} {
		if out, errMsg, code := (&shell{t: t}).runRaw("", append([]string{"audit", "verify", "--ca", dir + "ca.pem"}, args...)...); code != 0 {
			t.Errorf("%v: exit %d: %s%s", args, code, out, errMsg)
		}
	}
}
