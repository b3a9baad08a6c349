package signin_test

import (
	"net/http"
	"net/url"
	"testing"

	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

func TestAccount_sendsCodeForNumberThatMustBeConfirmed(t *testing.T) {
	env := regiontest.NewPhoneEnv(t, directory.PhonePolicy{MayChange: true, MustConfirm: true})
	b := env.Env.NewBrowser()
	env.Env.SignIn(b, regiontest.AppUserEmail)
	account := env.Env.Server.URL + "/account"
	submit := func(action, field, value string) regiontest.Reply {
		got := env.Env.Do(b, http.MethodPost, account, url.Values{"do": {action}, field: {value}})
		if got.Status == http.StatusSeeOther {
			return env.Env.Get(b, account)
		}
		return got
	}
	for i, number := range []string{chosenPhone, "+442079460959"} { // the second number replaces a confirmed one
		pending := "Your new number " + number + " takes effect once you confirm it."
		regiontest.WantMainText(t, submit("phone", "number", number), pending, "Code sent to your phone", "!was changed")
		sent := env.PhoneSender.Messages
		if len(sent) != i+1 || sent[i].To != number {
			t.Fatalf("sent %+v", sent)
		}
		regiontest.WantMainText(t, env.Env.Get(b, account), pending, "Send a code to confirm it")
		regiontest.WantMainText(t, submit("confirm", "code", sent[i].Code), number+", confirmed", "!"+pending)
		regiontest.WantMainText(t, submit("phone", "number", number), number+", confirmed", "!Code sent")
	}
}
