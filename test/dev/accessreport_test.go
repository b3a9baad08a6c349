package dev

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"domicile/admin/accessreport"
)

// fetchLinkedFile returns the file that a visible download link of the current page leads to.
func fetchLinkedFile(t *testing.T, browser context.Context, selector string) (content []byte) {
	t.Helper()
	runStep(t, browser, "download "+selector, chromedp.WaitVisible(selector), chromedp.Evaluate[chromedp.Void](
		"window.file = null; void fetch(document.querySelector(`"+selector+"`).href).then((r) => r.arrayBuffer())"+
			".then((bytes) => window.file = JSON.stringify([...new Uint8Array(bytes)]))"))
	awaitScript(t, browser, "window.file != null")
	if err := json.Unmarshal([]byte(evaluateText(t, browser, "window.file")), &content); err != nil {
		t.Fatal(err)
	}
	return content
}

func TestTicket_accessOnAPastDateAndQuarterlyReview(t *testing.T) {
	t.Parallel()
	region := devEnv.Regions[0]
	console := homeURL(region) + "/console/" + region.Organizations[0].Slug
	domain := strings.ToLower(rand.Text()[:8]) + ".example"
	inviteToFirstOrganization(t, "owner@"+domain, "owner")
	owner := newBrowser(t)
	signInByEmail(t, owner, region, "owner@"+domain)
	runStep(t, owner, "open the overview", chromedp.EmulateViewport(1280, 900), chromedp.Navigate(console))
	clickAndWait(t, owner, "open the users", `#menu a[href$="/people"]`)
	clickAndWait(t, owner, "open the report", `#menu a[href$="/access-report"]`)
	awaitText(t, owner, console+"/access-report", "A report cannot be created for a past date.")
	awaitText(t, owner, console+"/access-report", "Record yours in a copy of the report")
	takeScreenshots(t, owner, "access-report")
	earlier := fetchLinkedFile(t, owner, `main a.primary[download]`)
	inviteToFirstOrganization(t, "new@"+domain, "administrator")
	later := fetchLinkedFile(t, owner, `main a[download][href$=".csv"]`)

	clickAndWait(t, owner, "find unused accounts", `main a[href*="last_sign_in"]`)
	clickAndWait(t, owner, "reverse the order", `th[aria-sort="ascending"] a[href*="-last_sign_in"]`)
	awaitText(t, owner, console+"/people", "owner@"+domain)
	takeScreenshots(t, owner, "users-by-last-sign-in")
	if users := string(fetchLinkedFile(t, owner, `main a[download]`)); !strings.Contains(users, "owner@"+domain) || strings.Contains(users, "new@"+domain) {
		t.Errorf("the active users are\n%s", users)
	}
	checkReportsAsAuditor(t, earlier, later, "new@"+domain)
}

// checkReportsAsAuditor verifies a signed report, and compares it with a later CSV file that has a new user.
func checkReportsAsAuditor(t *testing.T, signed, later []byte, newUser string) {
	t.Helper()
	file, err := accessreport.ReadFile(bytes.NewReader(signed))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for name, content := range map[string][]byte{
		"q1.zip": signed, "q1.csv": file.CSV, "q1.csv.sig": file.Signature, "q2.csv": later, "cut.zip": signed[:len(signed)/2],
		"forged.sig": bytes.Replace(file.Signature, []byte("sha256 "), []byte("sha256 0"), 1),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	verify := func(region int, args ...string) []string {
		return append([]string{"verify", "--ca", filepath.Join(devEnv.dir, devEnv.Regions[region].ID, "pki", "ca.pem")}, args...)
	}
	for _, test := range []struct {
		args     []string
		want     string
		succeeds bool
	}{
		{verify(0, "q1.zip"), "The file is unchanged", true},
		{verify(0, "q1.csv"), "The file is unchanged", true},
		{verify(0, "q2.csv"), "read the signature", false},
		{verify(0, "q2.csv", "--signature", "q1.csv.sig"), "the signature is that of another report", false},
		{verify(0, "q1.csv", "--signature", "forged.sig"), "forged.sig: the file was changed", false},
		{verify(0, "cut.zip"), "incomplete or damaged", false},
		{verify(1, "q1.zip"), "the signer is not trusted", false},
		{[]string{"compare", "q1.zip", "q1.csv"}, "Access has not changed.", true},
		{[]string{"compare", "q1.zip", "q2.csv"}, "added user " + newUser, true},
	} {
		cmd := exec.CommandContext(t.Context(), devEnv.binary, append([]string{"access-report"}, test.args...)...)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		if (err == nil) != test.succeeds || !strings.Contains(strings.Join(strings.Fields(string(out)), " "), test.want) {
			t.Errorf("%v: %v, want %q:\n%s", test.args, err, test.want, out)
		}
	}
}
