package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func (l *ledger) newPutPasskeyCommand(email string, n int) *command.PutPasskey {
	return &command.PutPasskey{Email: email, Handle: "handle-" + email, Passkey: directory.Passkey{
		ID: fmt.Sprint("key-", n), PublicKey: "cose", SignCount: 3, Flags: 0x45, AAGUID: "0123456789abcdef", Name: "laptop",
	}}
}

func TestPutPasskey_validatesAndEnforcesLimit(t *testing.T) {
	l := newSessionLedger(t, 0)
	l.inviteUser("a", "a@acme.example")
	l.inviteUser("b", "b@acme.example")
	l.mustApply("other", &command.CreateOrganization{
		OrganizationFields: command.OrganizationFields{Slug: "other", RootEmail: "a@acme.example"},
	})
	r := l.mustApply("acme", l.newPutPasskeyCommand("a@acme.example", 0))
	c, _ := l.organization("acme").Credentials("a@acme.example")
	if c.Handle != "handle-a@acme.example" || c.Version != r.Seq || c.Created != l.now ||
		c.Passkeys[0].Created != l.now || c.Organization != "acme" {
		t.Errorf("credentials %+v", c)
	}
	for name, change := range map[string]func(*command.PutPasskey) directory.Kind{
		"already registered": func(p *command.PutPasskey) directory.Kind {
			p.ID = "key-0"
			return directory.KindConflict
		},
		"registered for another address": func(p *command.PutPasskey) directory.Kind {
			p.ID, p.Email = "key-0", "b@acme.example"
			return directory.KindConflict
		},
		"handle of another account": func(p *command.PutPasskey) directory.Kind {
			p.Email, p.Handle = "b@acme.example", "handle-a@acme.example"
			return directory.KindConflict
		},
		"no id": func(p *command.PutPasskey) directory.Kind {
			p.ID = ""
			return directory.KindInvalid
		},
		"long id": func(p *command.PutPasskey) directory.Kind {
			p.ID = strings.Repeat("x", 1024)
			return directory.KindInvalid
		},
		"no key": func(p *command.PutPasskey) directory.Kind {
			p.PublicKey = ""
			return directory.KindInvalid
		},
		"long key": func(p *command.PutPasskey) directory.Kind {
			p.PublicKey = strings.Repeat("x", 1025)
			return directory.KindInvalid
		},
		"long name": func(p *command.PutPasskey) directory.Kind {
			p.Name = strings.Repeat("x", 101)
			return directory.KindInvalid
		},
		"long AAGUID": func(p *command.PutPasskey) directory.Kind {
			p.AAGUID += "x"
			return directory.KindInvalid
		},
		"not an email address": func(p *command.PutPasskey) directory.Kind {
			p.Email = "acme.example"
			return directory.KindInvalid
		},
		"no local part": func(p *command.PutPasskey) directory.Kind {
			p.Email = "@acme.example"
			return directory.KindInvalid
		},
		"unknown address": func(p *command.PutPasskey) directory.Kind {
			p.Email = "eve@acme.example"
			return directory.KindForbidden
		},
		"no handle": func(p *command.PutPasskey) directory.Kind {
			p.Email, p.Handle = "b@acme.example", ""
			return directory.KindInvalid
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := l.newPutPasskeyCommand("a@acme.example", 1)
			want := change(p)
			l.mustReject("acme", p, want)
		})
	}
	inOtherOrg := l.newPutPasskeyCommand("a@acme.example", 1)
	l.mustReject("other", inOtherOrg, directory.KindConflict) // another organization has this user handle
	inOtherOrg.Handle, inOtherOrg.ID = "handle-other", "key-0"
	l.mustReject("other", inOtherOrg, directory.KindConflict) // another organization has this passkey ID
	for n := 1; n < directory.MaxPasskeys; n++ {
		l.mustApply("acme", l.newPutPasskeyCommand("a@acme.example", n))
	}
	l.mustReject("acme", l.newPutPasskeyCommand("a@acme.example", 99), directory.KindTooLarge)
	if found, ok := l.fsm.View().CredentialsByPasskey("key-9"); !ok || found.Email != "a@acme.example" ||
		found.Created != c.Created {
		t.Errorf("by passkey: %+v", found)
	}
	if got := strings.Count(l.formatMessages(directory.MessageCredentials),
		"acme  a@acme.example passkey added"); got != directory.MaxPasskeys {
		t.Errorf("%d messages", got)
	}
	l.checkAndReloadFromSnapshot()
}

// Deleting the last passkey deletes the whole credentials record, so that its user handle and email address can be
// reused.
func TestCredentials_areDeletedWhenEmpty(t *testing.T) {
	l := newSessionLedger(t, 0)
	l.inviteUser("a", "a@acme.example")
	l.mustApply("acme", l.newPutPasskeyCommand("a@acme.example", 0))
	l.mustApply("acme", l.newPutPasskeyCommand("a@acme.example", 1))
	missing := &command.DeletePasskey{Email: "a@acme.example", ID: "key-2"}
	l.mustReject("acme", missing, directory.KindNotFound)
	l.mustReject("acme", &command.DeletePasskey{Email: "b@acme.example", ID: "key-0"}, directory.KindNotFound)
	l.mustReject("nowhere", missing, directory.KindNotFound)
	l.mustApply("acme", &command.DeletePasskey{Email: "a@acme.example", ID: "key-0"})
	if c, ok := l.organization("acme").Credentials("a@acme.example"); !ok || len(c.Passkeys) != 1 ||
		c.Passkeys[0].ID != "key-1" {
		t.Errorf("credentials %+v", c)
	}
	l.mustApply("acme", &command.DeletePasskey{Email: "a@acme.example", ID: "key-1"})
	if _, ok := l.organization("acme").Credentials("a@acme.example"); ok {
		t.Error("empty credentials were not deleted")
	}
	if _, ok := l.fsm.View().CredentialsByHandle("handle-a@acme.example"); ok {
		t.Error("the handle is still in the index")
	}
	l.mustApply("acme", l.newPutPasskeyCommand("a@acme.example", 0))
	l.checkAndReloadFromSnapshot()
}

func TestPutRecoveryCodes_validatesAndReplacesCodes(t *testing.T) {
	l := newSessionLedger(t, 0)
	l.inviteUser("a", "a@acme.example")
	l.inviteUser("b", "b@acme.example")
	codes := func(numbers ...int) (hashes []directory.Hash) {
		for _, n := range numbers {
			hashes = append(hashes, testHash(n))
		}
		return hashes
	}
	put := func(address string, hashes []directory.Hash) *command.PutRecovery {
		return &command.PutRecovery{Email: address, Handle: "handle-" + address, Hashes: hashes}
	}
	l.mustReject("nowhere", put("a@acme.example", nil), directory.KindNotFound)
	l.mustApply("acme", put("a@acme.example", codes(1, 2)))
	l.mustReject("acme", put("b@acme.example", codes(3, 2)), directory.KindConflict)
	l.mustReject("acme", put("b@acme.example", codes(3, 3)), directory.KindInvalid)
	l.mustReject("acme", put("b@acme.example", make([]directory.Hash, 1)), directory.KindInvalid)
	l.mustReject("acme", put("b@acme.example", make([]directory.Hash, directory.MaxRecoveryCodes+1)), directory.KindTooLarge)
	l.mustApply("acme", put("a@acme.example", codes(2, 4)))
	for n, want := range map[int]bool{1: false, 2: true, 4: true} {
		if _, ok := l.fsm.View().CredentialsByRecoveryCode(testHash(n)); ok != want {
			t.Errorf("code %d: found = %v", n, ok)
		}
	}
	l.checkAndReloadFromSnapshot()
	l.mustApply("acme", put("a@acme.example", nil))
	if _, ok := l.organization("acme").Credentials("a@acme.example"); ok {
		t.Error("credentials without recovery codes or passkeys were not deleted")
	}
	l.mustApply("acme", put("a@acme.example", codes(5)))
	l.mustApply("acme", &command.DeleteOrganization{})
	if _, ok := l.fsm.View().CredentialsByRecoveryCode(testHash(5)); ok {
		t.Error("a recovery code still exists after its organization was deleted")
	}
	if got := l.formatMessages(directory.MessageCredentials); got != "" {
		t.Errorf("messages of a deleted organization: %q", got)
	}
	l.checkAndReloadFromSnapshot()
}

// When an email address no longer has an account in the organization, its credentials are deleted. This keeps the next
// holder of the address from inheriting them.
func TestCredentials_areDeletedWithTheirAccount(t *testing.T) {
	setAddresses := func(root string, breakGlass ...string) *command.UpdateOrganization {
		return &command.UpdateOrganization{OrganizationFields: command.OrganizationFields{
			Slug: "acme", Name: "Acme", Domains: []string{"acme.example"}, Profile: directory.ProfileInterop,
			RootEmail: root, BreakGlass: breakGlass,
		}}
	}
	userFieldsFor := func(address string) command.UserFields {
		return command.UserFields{
			Active: true, UserName: address, UserNameKey: address, Attributes: "{}", Emails: []string{"mail-" + address},
		}
	}
	const root, address = "root@acme.example", "a@acme.example"
	for name, c := range map[string]struct {
		before, remove, undo []command.Payload
		wantKept             bool
	}{
		"invited person deleted": {
			nil, []command.Payload{&command.DeleteUser{ID: "a"}}, []command.Payload{&command.RestoreUser{ID: "a"}}, false,
		},
		"invited person renamed": {
			nil, []command.Payload{&command.ReplaceUser{ID: "a", UserFields: userFieldsFor("b@acme.example")}},
			[]command.Payload{&command.ReplaceUser{ID: "a", UserFields: userFieldsFor(address)}}, false,
		},
		"all renamed": {
			[]command.Payload{&command.ReplaceUser{ID: "a", UserFields: userFieldsFor(address)}},
			[]command.Payload{&command.RenameUsers{}},
			[]command.Payload{&command.ReplaceUser{ID: "a", UserFields: userFieldsFor(address)}},
			false,
		},
		"converted to a SCIM user": {
			nil, []command.Payload{&command.ConvertUsers{IDs: []directory.ResourceID{"a"}, To: directory.SourceSCIM}},
			[]command.Payload{&command.ConvertUsers{IDs: []directory.ResourceID{"a"}, To: directory.SourceInvited}}, false,
		},
		"user name passed to another user": {
			[]command.Payload{
				&command.ReplaceUser{ID: "a", UserFields: userFieldsFor(address)},
				&command.CreateUser{ID: "b", Source: directory.SourceInvited, UserFields: command.UserFields{
					Active: true, UserName: "b@acme.example", UserNameKey: "b@acme.example", Attributes: "{}",
					Emails: []string{address},
				}},
			},
			[]command.Payload{&command.RenameUsers{}}, nil, false,
		},
		"break-glass address passed to another user": {
			[]command.Payload{setAddresses(root, address)},
			[]command.Payload{
				&command.DeleteUser{ID: "a"},
				&command.CreateUser{ID: "b", Source: directory.SourceInvited, UserFields: userFieldsFor(address)},
			},
			[]command.Payload{setAddresses(root)}, false,
		},
		"deactivated": {
			nil, []command.Payload{
				&command.ReplaceUser{
					ID: "a", UserFields: command.UserFields{UserName: address, UserNameKey: address, Attributes: "{}"},
				},
			},
			nil, true,
		},
		"break-glass address removed": {
			[]command.Payload{&command.DeleteUser{ID: "a"}, setAddresses(root, address)},
			[]command.Payload{setAddresses(root)}, []command.Payload{setAddresses(root, address)}, false,
		},
		"root address changed": {
			[]command.Payload{&command.DeleteUser{ID: "a"}, setAddresses(address)},
			[]command.Payload{setAddresses(root)}, []command.Payload{setAddresses(address)}, false,
		},
		"root user became a break-glass address": {
			[]command.Payload{&command.DeleteUser{ID: "a"}, setAddresses(address)},
			[]command.Payload{setAddresses(root, address)}, nil, true,
		},
		"invited person is a break-glass address too": {
			[]command.Payload{setAddresses(root, address)}, []command.Payload{&command.DeleteUser{ID: "a"}}, nil, true,
		},
		"deleted by an owner": {
			nil, []command.Payload{&command.DeleteCredentials{Email: address}}, nil, false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newSessionLedger(t, 0)
			l.inviteUser("a", address)
			for _, p := range c.before {
				l.mustApply("acme", p)
			}
			l.mustApply("acme", l.newPutPasskeyCommand(address, 0))
			l.mustApply("acme", &command.PutRecovery{
				Email: address, Hashes: []directory.Hash{testHash(500)},
			})
			for _, p := range slices.Concat(c.remove, c.undo) {
				l.mustApply("acme", p)
				l.checkAndReloadFromSnapshot()
			}
			_, found := l.organization("acme").Credentials(address)
			_, key := l.fsm.View().CredentialsByPasskey("key-0")
			_, code := l.fsm.View().CredentialsByRecoveryCode(testHash(500))
			_, handle := l.fsm.View().CredentialsByHandle("handle-" + address)
			if found != c.wantKept || key != c.wantKept || code != c.wantKept || handle != c.wantKept {
				t.Errorf("credentials found by address: %v, by passkey: %v, by code: %v, by handle: %v; want %v", found,
					key, code, handle, c.wantKept)
			}
		})
	}
}

// Deleting the credentials for an email address ends only the sessions that were opened with that address.
func TestDeleteCredentials_endsSessions(t *testing.T) {
	l := newSessionLedger(t, 0)
	l.mustApply("acme", &command.UpdateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "acme", Name: "Acme", Domains: []string{"acme.example"}, Profile: directory.ProfileInterop,
		RootEmail:  "root@acme.example",
		BreakGlass: []string{"one@acme.example", "two@acme.example"},
	}})
	l.inviteUser("a", "a@acme.example")
	addresses := []string{"root@acme.example", "one@acme.example", "two@acme.example", "a@acme.example"}
	for n, address := range addresses {
		l.mustApply("acme", l.newPutPasskeyCommand(address, n))
		cmd := l.localSignInCommand(n, address)
		if address == "a@acme.example" {
			cmd.User = "a"
		}
		l.mustApply("acme", cmd)
	}
	for n, address := range addresses {
		l.mustApply("acme", &command.DeleteCredentials{Email: address})
		for m := range addresses {
			if _, ok := l.fsm.View().Session(testHash(m)); ok != (m > n) {
				t.Errorf("after deleting the credentials of %s: session of %s exists = %v", address, addresses[m], ok)
			}
		}
	}
	l.mustReject("acme", &command.DeleteCredentials{Email: addresses[0]}, directory.KindNotFound)
	l.mustReject("nowhere", &command.DeleteCredentials{Email: addresses[0]}, directory.KindNotFound)
	l.checkAndReloadFromSnapshot()
}

func TestCountAttempt_enforcesLimitUntilExpiry(t *testing.T) {
	l := newSessionLedger(t, 0)
	count := func(key, limit int, expires directory.Time) *command.CountAttempt {
		return &command.CountAttempt{Counts: []command.AttemptCount{{Key: testHash(key), Limit: limit}}, Expires: expires}
	}
	end := l.now + 60_000_000
	twice := count(0, 3, end)
	twice.Counts = append(twice.Counts, twice.Counts[0])
	for name, cmd := range map[string]*command.CountAttempt{
		"no key":        {Expires: end},
		"many keys":     {Counts: make([]command.AttemptCount, directory.MaxAttemptCounts+1), Expires: end},
		"one key twice": twice, "no limit": count(0, 0, end), "large limit": count(0, directory.MaxAttemptLimit+1, end),
		"expiry in the past": count(0, 3, l.now), "expiry too far ahead": count(0, 3, l.now+directory.MaxAttemptTTL+1),
	} {
		t.Run(name, func(t *testing.T) { l.mustReject("", cmd, directory.KindInvalid) })
	}
	for range 3 {
		l.mustApply("nowhere", count(0, 3, end))
	}
	l.mustReject("", count(0, 3, end+1), directory.KindTooLarge)
	if a, _ := l.fsm.View().AttemptCounter(testHash(0)); a.Tries != 3 || a.Expires != end {
		t.Errorf("attempt %+v", a)
	}
	both := count(1, 3, end)
	both.Counts = append(both.Counts, command.AttemptCount{Key: testHash(0), Limit: 3})
	l.mustReject("", both, directory.KindTooLarge)
	if _, ok := l.fsm.View().AttemptCounter(testHash(1)); ok {
		t.Error("a rejected attempt was counted for one of its keys")
	}
	l.mustApply("", count(0, 4, end)) // each command carries its own limit, so a higher limit allows another attempt
	l.mustApply("", count(1, 3, end))
	l.checkAndReloadFromSnapshot()
	l.now = end
	l.mustApply("", count(0, 3, end+1000))
	if a, ok := l.fsm.View().AttemptCounter(testHash(0)); !ok || a.Tries != 1 || a.Expires != end+1000 {
		t.Errorf("the counter did not restart after it expired: %+v", a)
	}
	if _, ok := l.fsm.View().AttemptCounter(testHash(1)); ok {
		t.Error("an expired counter was not deleted")
	}
	l.checkAndReloadFromSnapshot()
}

// An attempt for an unknown email address is validated like any other, but is not stored.
func TestCountAttempt_storesNothingForUnknownEmail(t *testing.T) {
	l := newSessionLedger(t, 0)
	cmd := &command.CountAttempt{
		Counts: []command.AttemptCount{{Key: testHash(0), Limit: 1}}, Expires: l.now + 60_000_000, Void: true,
	}
	for range 3 {
		if r := l.mustApply("", cmd); r.Changed {
			t.Errorf("result %+v", r)
		}
	}
	if n := state.Attempts.Count(l.fsm.View()); n != 0 {
		t.Errorf("%d keys are counted", n)
	}
	cmd.Counts[0].Limit = 0
	l.mustReject("", cmd, directory.KindInvalid)
}

func TestEnrollmentLinks_areSingleUseAndExpire(t *testing.T) {
	const address = "a@acme.example"
	l := newSessionLedger(t, 0)
	l.inviteUser("a", address)
	link := func(n int) *command.PutSetupLink {
		return &command.PutSetupLink{
			Email: address, Handle: "handle-" + address, Hash: testHash(n), Expires: l.now + 60_000_000,
		}
	}
	for name, c := range map[string]struct {
		change func(*command.PutSetupLink)
		want   directory.Kind
	}{
		"outsider":           {func(p *command.PutSetupLink) { p.Email = "eve@acme.example" }, directory.KindForbidden},
		"no hash":            {func(p *command.PutSetupLink) { p.Hash = directory.Hash{} }, directory.KindInvalid},
		"expiry in the past": {func(p *command.PutSetupLink) { p.Expires = l.now }, directory.KindInvalid},
		"expiry too far ahead": {
			func(p *command.PutSetupLink) { p.Expires = l.now + directory.MaxEnrollmentLinkTTL + 1 }, directory.KindInvalid,
		},
		"no handle": {func(p *command.PutSetupLink) { p.Handle = "" }, directory.KindInvalid},
	} {
		t.Run(name, func(t *testing.T) {
			p := link(1)
			c.change(p)
			l.mustReject("acme", p, c.want)
		})
	}
	l.mustReject("nowhere", link(1), directory.KindNotFound)
	passkeyViaLink := func(n, link, next int) *command.PutPasskey {
		p := l.newPutPasskeyCommand(address, n)
		if link > 0 {
			p.Link = testHash(link)
		}
		if next > 0 {
			p.Next = testHash(next)
		}
		return p
	}
	for n := range directory.MaxEnrollmentLinks + 1 {
		l.mustApply("acme", link(600+n))
	}
	l.mustReject("acme", passkeyViaLink(0, 600, 3), directory.KindStale) // newer links have evicted the oldest
	l.mustApply("acme", passkeyViaLink(0, 601, 3))
	l.mustReject("acme", passkeyViaLink(1, 601, 4), directory.KindStale) // a link works only once
	l.mustReject("acme", passkeyViaLink(1, 602, 4), directory.KindStale) // using one link invalidates the others
	l.mustApply("acme", &command.PutRecovery{
		Setup: command.Setup{Link: testHash(3), Next: testHash(4)}, Email: address, Hashes: []directory.Hash{testHash(500)},
	})
	l.now += 60_000_000
	// A follow-up link expires at the same time as the original link.
	l.mustReject("acme", passkeyViaLink(1, 4, 5), directory.KindStale)
	l.mustApply("acme", link(6))
	l.mustApply("acme", passkeyViaLink(1, 0, 7)) // a signed-in user needs no link
	l.mustReject("acme", passkeyViaLink(2, 6, 0), directory.KindStale)
	l.mustReject("acme", passkeyViaLink(2, 7, 0), directory.KindStale)
	l.mustApply("acme", link(8))
	l.mustApply("acme", &command.DeletePasskey{Email: address, ID: "key-0"})
	l.mustReject("acme", passkeyViaLink(2, 8, 0), directory.KindStale)
	l.mustApply("acme", link(9))
	l.mustApply("acme", &command.DeleteCredentials{Email: address})
	if _, ok := l.organization("acme").Credentials(address); ok {
		t.Error("the credentials were not deleted")
	}
	l.mustReject("acme", passkeyViaLink(2, 9, 0), directory.KindStale)
	l.checkAndReloadFromSnapshot()
}
