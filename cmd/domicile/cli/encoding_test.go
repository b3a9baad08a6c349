package cli

import (
	"strings"
	"testing"
)

func TestImport_readsAnotherEncodingOnlyIfItIsNamed(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme", "--domain", "acme.example", "--root-email", "root@acme.example")
	for _, c := range []struct{ encoding, bytes, name string }{
		{"windows-1250", "\xA3ukasz", "Łukasz"}, {"Shift_JIS", "\x8E\x52\x93\x63", "山田"}, {"cp1252", "Zo\xEB", "Zoë"},
	} {
		file := writeFile(t, "users.csv", "id,email,name\n"+c.encoding+","+c.encoding+"@acme.example,"+c.bytes+"\n")
		before := s.ledgerView().Seq()
		_, stderr, code := s.runRaw("", "import", file, "--organization", "acme", "--url", s.url, "--token-file", s.tokenFile)
		const want = "users.csv has bytes in line 2 that cannot be read as text; save the file as UTF-8, or pass its encoding with --encoding"
		if code != 1 || !strings.Contains(stderr, want) || s.ledgerView().Seq() != before {
			t.Errorf("%s without the flag: exit %d, %s", c.encoding, code, stderr)
		}
		s.runImport(0, file, "--organization", "acme", "--encoding", c.encoding)
		if _, user := s.importedUser("acme", c.encoding); user.DisplayName != c.name {
			t.Errorf("%s: got %q, want %q", c.encoding, user.DisplayName, c.name)
		}
	}
	if _, stderr, code := s.runRaw("", "import", "-", "--encoding", "ansi"); code != 2 || !strings.Contains(stderr, "such as windows-1252") {
		t.Errorf("an unknown encoding: exit %d, %s", code, stderr)
	}
}

func TestAccessReportCompare_readsACopyInTheNamedEncoding(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme", "--domain", "acme.example", "--root-email", "root@acme.example")
	importTeam := func(name string) string {
		s.runImport(0, writeFile(t, "users.csv", "email,team\nann@acme.example,"+name+"\n"), "--organization", "acme")
		return s.run("access-report", "create", "acme")
	}
	earlier := writeFile(t, "earlier.csv", importTeam("Łódź")) // it has a byte-order mark, so the flag does not apply
	toWindows1250 := strings.NewReplacer("\uFEFF", "", "Ł", "\xA3", "ó", "\xF3", "ź", "\x9F")
	later := writeFile(t, "later.csv", toWindows1250.Replace(importTeam("Łomianki")))
	if _, stderr, code := s.runRaw("", "access-report", "compare", earlier, later); code != 1 ||
		!strings.Contains(stderr, "later.csv: the file has bytes in line") || !strings.Contains(stderr, "--encoding") {
		t.Errorf("without the flag: exit %d, %s", code, stderr)
	}
	out, stderr, code := s.runRaw("", "access-report", "compare", earlier, later, "--encoding", "windows-1250")
	if code != 0 || !strings.Contains(out, "Łomianki") || strings.Contains(out, "Łódź") {
		t.Errorf("exit %d, %s%s", code, stderr, out)
	}
}
