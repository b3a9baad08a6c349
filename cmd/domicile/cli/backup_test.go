package cli

import (
	"os"
	"path/filepath"
	"testing"

	"domicile/internal/seal"
)

// This test checks only how the output file is handled, because the test region's backups are unencrypted and always
// fail verification. Real backups are tested in test/e2e.
func TestBackupCreate_writesFileOnlyOnSuccess(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	dir := t.TempDir()
	file := filepath.Join(dir, "us.backup")
	checkOnlyFile := func(want string) {
		t.Helper()
		entries, err := os.ReadDir(dir)
		if err != nil {
			t.Fatal(err)
		}
		for _, entry := range entries {
			if entry.Name() != want {
				t.Errorf("%s was left behind", entry.Name())
			}
		}
	}
	ring := writeFile(t, "keyring.json", string(seal.GenerateKeyring().Encode()))
	s.assertError(1, "not a backup file", "backup", "create", "--out", file, "--keyring", ring)
	checkOnlyFile("")

	var report struct {
		File     string
		Size     int64
		Verified bool
	}
	s.runJSON(&report, "backup", "create", "--out", file)
	info, err := os.Stat(file)
	if err != nil {
		t.Fatal(err)
	}
	if info.Mode().Perm() != 0o600 || info.Size() == 0 || report.Size != info.Size() || report.Verified {
		t.Errorf("wrote %s with %d bytes, reported %+v", info.Mode(), info.Size(), report)
	}
	s.assertError(1, "not a backup file", "backup", "create", "--out", file, "--keyring", ring)
	if after, err := os.Stat(file); err != nil || after.ModTime() != info.ModTime() {
		t.Error("a backup that failed verification replaced the existing file")
	}
	checkOnlyFile("us.backup")

	s.assertError(2, "--out FILE", "backup", "create")
	s.assertError(1, "no such file", "backup", "create", "--out", filepath.Join(dir, "nowhere", "us.backup"))
	if _, errMsg, code := s.runRaw("", "backup", "create", "--out", file, "--url", s.url, "--token-file",
		writeFile(t, "token", "wrong")); code != 1 {
		t.Errorf("backup with an invalid token: exit %d %s, want 1", code, errMsg)
	}
	checkOnlyFile("us.backup")
}

func TestBackupVerify_rejectsInvalidInput(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	ring := writeFile(t, "keyring.json", string(seal.GenerateKeyring().Encode()))
	file := writeFile(t, "us.backup", "something else\n")
	for _, test := range []struct {
		code    int
		wantErr string
		args    []string
	}{
		{1, "not a backup file", []string{file, "--keyring", ring}},
		{1, "no such file", []string{file + ".none", "--keyring", ring}},
		{1, "load keyring", []string{file, "--keyring", file}},
		{2, "--keyring FILE", []string{file}},
		{2, "usage", []string{"--keyring", ring}},
	} {
		s.assertError(test.code, test.wantErr, append([]string{"backup", "verify"}, test.args...)...)
	}
	if _, errMsg, code := s.runRaw("", "restore", "--config", file); code != 2 {
		t.Errorf("restore without a source: exit %d %s", code, errMsg)
	}
	if _, errMsg, code := s.runRaw("", "restore", "--config", file, "--backup", file, "--from-data", t.TempDir()); code != 2 {
		t.Errorf("restore with two sources: exit %d %s", code, errMsg)
	}
	if _, errMsg, code := s.runRaw("", "restore", "--config", file, "--backup", file); code != 1 {
		t.Errorf("restore with an invalid configuration: exit %d %s", code, errMsg)
	}
}
