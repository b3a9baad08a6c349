package fsm

import (
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// putPhone sets or clears the phone number that a user entered. Clearing the number is always allowed, even if the
// current policy forbids changes.
func putPhone(tx *txn, o *state.Organization, p *command.PutPhone) (command.Result, *directory.Error) {
	user, refusal := validatePhoneCommand(o, p.User, p.Number)
	if refusal != nil {
		return command.Result{}, refusal
	}
	if p.Number != "" && !o.Record().Phone.ForUser(user).MayChange {
		return command.Result{}, directory.Errorf(directory.KindForbidden, "number",
			"your phone number is managed by your organization's identity provider; ask your administrator to change it there")
	}
	phone := *o.Phone(user.Number)
	if phone.Own == p.Number {
		return command.Result{}, nil
	}
	phone.Own = p.Number
	o.PutPhone(&phone)
	tx.auditManual("user.phone_changed", string(p.User), "")
	return tx.resultForChange(tx.now), nil
}

func confirmPhone(tx *txn, o *state.Organization, p *command.ConfirmPhone) (command.Result, *directory.Error) {
	user, refusal := validatePhoneCommand(o, p.User, p.Number)
	if refusal != nil {
		return command.Result{}, refusal
	}
	if p.Number == "" {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "number", "there is no phone number to confirm")
	}
	if refusal := tx.checkSingleUse(p.Challenge, p.ChallengeExpiry, p.Era, "code"); refusal != nil {
		return command.Result{}, refusal
	}
	tx.state.MarkTransactionUsed(p.Challenge, p.ChallengeExpiry)
	o.PutPhone(o.Phone(user.Number).WithConfirmedNumber(strings.Clone(p.Number)))
	return tx.resultForChange(tx.now), nil
}

// validatePhoneCommand looks up the user that a phone command refers to. It also checks that the phone number is empty
// or in E.164 format.
func validatePhoneCommand(o *state.Organization, id directory.ResourceID, number string) (*directory.User, *directory.Error) {
	user, ok := o.User(id)
	if !ok {
		return nil, directory.Errorf(directory.KindNotFound, "", "user %q not found", id)
	}
	if number != "" && !directory.IsValidPhoneNumber(number) {
		return nil, directory.Errorf(directory.KindInvalid, "number", "the phone number must be in E.164 format")
	}
	return user, nil
}
