package local

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/directory"
)

// captureFailures starts collecting the failed attempts that the service records. Each call to the returned function
// yields the entries added since the previous call.
func (h *harness) captureFailures() func() []string {
	var rows []string
	h.deps.Record = func(organization directory.OrganizationID, row directory.SignIn) {
		text := fmt.Sprint(organization, " ", row.Method, " ", row.Reason)
		for _, field := range []string{row.Email, string(row.User), row.Reference} {
			if field != "" {
				text += " " + field
			}
		}
		if row.Email != "" && row.User != "" || row.Agent != "Firefox on Linux" || row.Address != "192.0.2.1" {
			h.Errorf("row %+v", row)
		}
		rows = append(rows, text)
	}
	return func() []string {
		last := rows
		rows = nil
		return last
	}
}

// Failed attempts for a known email address appear in the organization's sign-in log. Attempts for unknown email
// addresses are never logged there.
func TestSignInLog_omitsUnknownAccounts(t *testing.T) {
	h, key := newHarness(t), newAuthenticator()
	codes := h.enroll(breakGlassAddress, key).Recovery
	takeRows := h.captureFailures()
	wantRows := func(name string, want ...string) {
		t.Helper()
		if got := takeRows(); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
	submitRecovery := func(email, code string) Cookie {
		t.Helper()
		cookie, err := h.CheckRecoveryCode(t.Context(), RecoveryRequest{Email: email, Code: code, Browser: newBrowser()})
		if err != nil {
			t.Fatal(err)
		}
		return cookie
	}
	requestCode := func(email, organization string) Cookie {
		t.Helper()
		cookie, err := h.RequestEmailCode(t.Context(), EmailCodeRequest{
			Email: email, Organization: organization, Browser: newBrowser(),
		})
		if err != nil {
			t.Fatal(err)
		}
		return cookie
	}
	submitCode := func(cookie Cookie, code string) string {
		t.Helper()
		_, err := h.SignInWithCode(t.Context(), newBrowser(cookie), code)
		refusal, ok := err.(*Refusal)
		if !ok {
			t.Fatalf("%v", err)
		}
		return string(refusal.Reason) + " " + refusal.Reference
	}
	guess := strings.Repeat("A", 20)

	decoy := submitRecovery(breakGlassAddress, guess)
	wantRows("wrong recovery code", "acme break_glass recovery_wrong "+breakGlassAddress)
	submitCode(decoy, "12345678")
	wantRows("email code after a wrong recovery code")
	submitRecovery(rootAddress, guess)
	wantRows("wrong recovery code of the root user", "acme local recovery_wrong "+rootAddress)
	submitRecovery("outsider@acme.example", guess)
	submitRecovery("outsider@nowhere.example", guess)
	submitRecovery("spare@globex.example", codes[0].Reveal())
	wantRows("recovery codes for unknown addresses")
	valid := submitRecovery(breakGlassAddress, codes[0].Reveal())
	wantRows("correct recovery code")
	_, reference, _ := strings.Cut(submitCode(valid, "00000000"), " ")
	wantRows("wrong email code after a correct recovery code", "acme break_glass code_wrong "+breakGlassAddress+" "+reference)

	cookie := requestCode(staffAddress, "")
	c, _ := h.openChallenge(purposeCode, new(newBrowser(cookie)))
	for i := range maxAttempts + 1 {
		outcome := submitCode(cookie, wrongCode(c.Code, i))
		reason, reference, _ := strings.Cut(outcome, " ")
		wantRows("wrong code", "acme local "+reason+" "+staffAddress+" "+reference)
		if (reason == string(ReasonTooManyAttempts)) != (i == maxAttempts) {
			t.Errorf("try %d: %s", i, reason)
		}
	}
	submitCode(cookie, "123")
	wantRows("malformed code")
	_, reference, _ = strings.Cut(submitCode(requestCode(rootAddress, "acme"), "12345678"), " ")
	wantRows("email code alone for the root user", "acme local code_wrong "+rootAddress+" "+reference)
	submitCode(requestCode("outsider@acme.example", ""), "12345678")
	submitCode(requestCode(guestAddress, "globex"), "12345678")
	wantRows("email codes for unknown addresses")
	for range maxEmailsPerNetwork {
		requestCode(guestAddress, "acme")
	}
	wantRows("emails up to the limit")
	requestCode(guestAddress, "acme")
	wantRows("one email over the limit", "acme local mail_limited "+guestAddress)

	_, response := h.signChallenge(key)
	other, _ := h.signChallenge(key)
	_, err := h.SignInWithPasskey(t.Context(), other, response)
	refusal, _ := err.(*Refusal)
	wantRows("another browser's passkey",
		"acme break_glass "+string(refusal.Reason)+" "+breakGlassAddress+" "+refusal.Reference)

	h.SetUnavailable(true)
	submitCode(cookie, "12345678")
	wantRows("cut off")
}
