package console

import (
	"net/url"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// changeRootAddress hands the root account to whoever reads another mailbox.
func changeRootAddress(req *Request) (Result, error) {
	address := strings.TrimSpace(req.Form.Get("root.email"))
	if address == "" { // The operation would remove the root user.
		return Result{}, directory.Errorf(directory.KindInvalid, "root.email", "%s is required", "root.email")
	}
	return withConfirmation(confirmPrompt{
		Title: "Give the root account to %s?", TitleArg: address, Button: "Change address",
		Text: "Whoever reads this mailbox becomes an owner. The account’s passkeys and recovery codes are deleted, and its sessions end. Its API keys, links and invitations stop.",
	}, func(req *Request) (Result, error) {
		_, err := runOpWithForm(req, api.Do.UpdateOrganization, url.Values{"root.email": {address}})
		return Result{Text: "The root account now has the address %s.", Args: []any{address}}, err
	})(req)
}

// deleteRootCredentials deletes the passkeys and recovery codes at the address that the page has shown.
func deleteRootCredentials(req *Request) (Result, error) {
	address := req.Form.Get("email")
	return withConfirmation(confirmPrompt{
		Title: "Delete the passkeys and recovery codes of %s?", TitleArg: address, Button: "Delete", Revokes: true,
		Text: "The account’s sessions end, and it needs a new link to sign in again. If its holder has left, change the address instead.",
	}, func(req *Request) (Result, error) {
		accounts, err := loadBreakGlassAddresses(req, []string{address})
		if err != nil {
			return Result{}, err
		}
		if accounts[0].credentialsID == "" {
			return Result{}, directory.Errorf(directory.KindNotFound, "", "the root user has no passkeys or recovery codes")
		}
		_, err = runOp(req, api.Do.DeleteCredentials, api.None{}, accounts[0].credentialsID)
		return Result{Text: "The passkeys and recovery codes were deleted."}, err
	})(req)
}
