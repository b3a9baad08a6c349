package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"domicile/cmd/domicile/bundle"
)

func (w workstation) copyFile(from, to string) {
	w.Helper()
	content, err := os.ReadFile(from)
	w.check(err)
	w.check(os.WriteFile(to, content, 0o600))
}

func TestInit_neverReplacesARecoveryFile(t *testing.T) {
	w := newWorkstation(t)
	w.run(initUS + "--no-backup --dir first")
	w.check(os.Mkdir("us", 0o700))
	w.copyFile("first/us.recovery", "us/us.recovery")
	w.copyFile("first/us.recovery", "us/us-2025.recovery")
	w.refuses(initUS+"--no-backup", "never replaced with other keys")
	w.run("region unpack us/us.recovery")
	if w.files("us")["keyring.json"] != w.files("first")["keyring.json"] {
		t.Error("the keyring has changed")
	}
}

func TestInit_removesWhatAKilledRunLeft(t *testing.T) {
	w := newWorkstation(t)
	w.check(os.Mkdir("us", 0o700))
	for _, name := range []string{"us/us.recovery.1.partial", "us/us.backup.1.partial"} {
		w.check(os.WriteFile(name, []byte("secret"), 0o600))
	}
	w.run(initUS + "--no-backup")
	if files := w.files("us"); files["us.recovery.1.partial"] != "" || files["us.backup.1.partial"] == "" {
		t.Error("init left its own partial file, or removed that of another command")
	}
}

func TestRecoveryFile_isNotRevertedByAnOlderDirectory(t *testing.T) {
	for _, change := range []string{"pki rotate-operator-token --dir us", "pki revoke us/us-3.pem --dir us --yes"} {
		t.Run(change, func(t *testing.T) {
			w := newWorkstation(t)
			w.run(initUS + "--no-backup")
			w.run("region unpack us/us.recovery --dir old")
			w.check(os.Chtimes("old/operator-token", time.Time{}, time.Now().Add(-time.Hour)))
			w.run(change)
			w.copyFile("us/us.recovery", "old/us.recovery")
			w.refuses("region bundle us-1 --dir old", "that the other files in old lack")
		})
	}
}

func TestRecoveryFile_keepsTheCAKeyThatWorks(t *testing.T) {
	w := newWorkstation(t)
	w.run(initUS + "--no-backup")
	w.run("pki init --region us --dir other")
	w.copyFile("other/ca.key", "us/ca.key") // An interrupted rotation has written only the key.
	w.run("region bundle us-4=10.0.0.14 --dir us")
	r, err := bundle.ReadRecovery("us/us.recovery")
	w.check(err)
	w.check(r.CheckCAKey())
}

func TestRotateKeyring_saysWhetherTheRecoveryFileWasUpdated(t *testing.T) {
	w := newWorkstation(t)
	w.run(initUS + "--no-backup")
	w.check(os.Symlink("us/keyring.json", "link.json"))
	w.copyFile("us/keyring.json", "us/ring.json")
	w.copyFile("us/keyring.json", "keyring.json")
	w.check(os.WriteFile("database.recovery", []byte("unrelated"), 0o600))
	const notUpdated = "no recovery file was updated"
	for file, want := range map[string]string{"link.json": "us.recovery has changed", "us/ring.json": notUpdated, "keyring.json": notUpdated} {
		if out := w.run("pki rotate-keyring --file " + file); !strings.Contains(out, want) {
			t.Errorf("rotating %s printed %q, want %q", file, out, want)
		}
	}
}

func TestRegionCreate_trustsOnlyTheDirectoryThatCreatedTheKeys(t *testing.T) {
	w := newWorkstation(t)
	w.run(initUS + "--no-backup")
	w.run("region unpack us/us.recovery --dir unpacked")
	w.check(os.Mkdir("copied", 0o700))
	w.copyFile("us/us.recovery", "copied/us.recovery")
	w.recordFounding()
	visible, err := filepath.Glob("us/[^.]*")
	w.check(err)
	for _, file := range visible {
		w.check(os.Remove(file))
	}
	w.run("region unpack copied/us.recovery --dir us")
	w.run(initUS + "--no-backup --dir new")
	w.run(initUS + "--backup /mnt/backups --dir new")
	w.run("pki init --region us --dir manual")
	w.run(initUS + "--no-backup --dir manual")
	for path, want := range map[string]bool{"new": false, "us": true, "unpacked": true, "copied": true, "manual": true} {
		dir, err := bundle.Open(path)
		w.check(err)
		if dir.MayLackFounding() != want {
			t.Errorf("%s may lack a founding: %t", path, !want)
		}
		dir.Close()
	}
}
