package node

import (
	"strings"
	"testing"
)

func TestCheck_warnsAboutCAKeyOnNode(t *testing.T) {
	t.Parallel()
	tn := newTestNode(t)
	writeFile(t, tn.path("ca.key"), nil)
	if result, err := Check(t.Context(), tn.configPath()); err != nil ||
		!strings.Contains(strings.Join(result.Warnings, "\n"), tn.path("ca.key")) {
		t.Errorf("got %+v, %v", result, err)
	}
}

func TestResidencyReport_includesKeyringError(t *testing.T) {
	t.Parallel()
	tn := newTestNode(t)
	n, log, hangUp := tn.serveWithReload()
	writeFile(t, tn.path("keyring.json"), []byte("{"))
	hangUp()
	waitForLog(t, log, "rejected the new keyring")
	if report, err := n.buildResidencyReport(0); err != nil ||
		!strings.Contains(string(report), `"keyring_error":"cannot load keyring`) {
		t.Errorf("got %s, %v", report, err)
	}
}

func TestCheck_warnsAboutPeerSettings(t *testing.T) {
	t.Parallel()
	const nine = `["a:1", "b:1", "c:1", "d:1", "e:1", "f:1", "g:1", "h:1"]`
	for _, test := range []struct{ seeds, expect, want string }{
		{nine, "2", "use an odd number"},
		{nine, "3", ""},
		{nine, "7", ""},
		{nine, "8", "at most 7 voters"},
		{nine, "9", "at most 7 voters"},
		{"[]", "0", "peer.seeds is empty"},
		{"[SELF]", "0", ""},
	} {
		tn := newTestNode(t)
		tn.replaceInFile("domicile.yaml", "seeds: ["+tn.peer+"], bootstrap_expect: 1",
			"seeds: "+strings.Replace(test.seeds, "SELF", tn.peer, 1)+", bootstrap_expect: "+test.expect)
		result, err := Check(t.Context(), tn.configPath())
		if got := strings.Join(result.Warnings, "\n"); err != nil || (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
			t.Errorf("%+v: got %q, %v", test, got, err)
		}
	}
}

func TestCheck_namesKeyOfMissingSecret(t *testing.T) {
	t.Parallel()
	tn := newTestNode(t)
	tn.replaceInFile("domicile.yaml", "log:",
		`mail: {smtp: "127.0.0.1:1", from: a@example.com, username: a, password_file: `+tn.path("none")+"}\nlog:")
	if _, err := Check(t.Context(), tn.configPath()); err == nil || !strings.HasPrefix(err.Error(), "mail.password_file: ") {
		t.Errorf("got %v", err)
	}
}
