package api

import "time"

// OwnPhone is the phone number of the signed-in user.
type OwnPhone struct {
	_ struct{} `doc:"The telephone number of the signed-in person. Numbers are in the form of ITU-T E.164, such as +15550100199, or empty."`

	Number      string `json:"number" doc:"What applications get."`
	Confirmed   bool   `json:"confirmed" doc:"A code that was sent to it came back."`
	Own         string `json:"own" doc:"What the person chose. It counts before the identity provider's; with must_confirm once it is confirmed."`
	Provided    string `json:"provided" doc:"What the identity provider says; empty too where that has no country code."`
	MayChange   bool   `json:"may_change" doc:"The person may choose another one."`
	MustConfirm bool   `json:"must_confirm" doc:"Another one counts only once it is confirmed."`
}

// PhoneChoice is a request to change the signed-in user's phone number.
type PhoneChoice struct {
	Number string `json:"number" is:"required length=64 text=phone" doc:"With its country code, as people write it: +1 (555) 010-0199 or 001 555 0100199."`
}

// PhoneCode describes a confirmation code that was sent, without the code itself.
type PhoneCode struct {
	Number  string    `json:"number" doc:"To which the code was sent."`
	Expires time.Time `json:"expires_at" doc:"When the code ends to work."`
}

// PhoneConfirmation is a request to confirm a phone number with the code that was sent to it.
type PhoneConfirmation struct {
	Code string `json:"code" is:"required length=32 text=exact" doc:"Eight digits; spaces and hyphens do not matter."`
}
