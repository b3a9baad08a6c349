package console

import (
	"domicile/fsm/directory"
	"domicile/internal/api"
)

const breakGlassLeaverGuide = "docs/customers/passkeys.md#when-the-holder-of-a-break-glass-account-leaves"

// addBreakGlassStatuses completes the accounts of a page, if the caller may see their status.
func addBreakGlassStatuses(req *Request, all []breakGlassAddress) error {
	if !api.Do.ListBreakGlassAccounts.Allows(req.Caller) {
		return nil
	}
	list, err := runOp(req, api.Do.ListBreakGlassAccounts, api.None{})
	for i := range all {
		found := findFirstMatch(list.Accounts, func(a api.BreakGlassAccount) bool { return a.Email == all[i].Email })
		if found != nil && found.Status != directory.BreakGlassActive.String() {
			all[i].MarkStatus, all[i].ClearURL = found.Status, req.URL("/sign-in")
		}
	}
	return err
}

// IsStopped reports whether the account cannot be used because of a leaver.
func (a breakGlassAddress) IsStopped() bool {
	return a.MarkStatus == directory.BreakGlassStopped.String()
}

func clearBreakGlassMark(req *Request) (Result, error) {
	address := req.Form.Get("email")
	return withConfirmation(confirmPrompt{
		Title: "Keep the break-glass account %s?", TitleArg: address, Button: "Keep account",
		Text: "Whoever has its passkeys or recovery codes, and its mailbox, can then change your sign-in settings. If that could be the user who left, remove the address instead, and add it again for its new holder.",
	}, func(req *Request) (Result, error) {
		_, err := runOp(req, api.Do.ClearBreakGlassMark, api.BreakGlassChoice{Email: address})
		return Result{Text: "The break-glass account %s is active.", Args: []any{address}}, err
	})(req)
}

// checkBreakGlassMarks adds the break-glass accounts at the address of a user who has lost access.
func (l *attentionList) checkBreakGlassMarks() error {
	list, err := runOp(l.req, api.Do.ListBreakGlassAccounts, api.None{})
	for _, account := range list.Accounts {
		var item *attentionItem
		switch account.Status {
		case directory.BreakGlassActive.String():
			continue
		case directory.BreakGlassStopped.String():
			item = l.add(warning, breakGlassLeaverGuide,
				"The break-glass account %s has stopped, because a user with its address has lost access.", account.Email)
		default:
			item = l.add(urgent, breakGlassLeaverGuide,
				"The break-glass account %s still works, although a user with its address has lost access.", account.Email)
		}
		item.link("Review the account", l.req.URL("/sign-in")+"#break-glass")
	}
	return err
}
