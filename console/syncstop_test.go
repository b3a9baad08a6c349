package console

import (
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/ui"
)

func TestRejectedCredentials_haveTextForEveryKindAndReason(t *testing.T) {
	unknown := directory.CredentialEnd(255).String()
	for kind := range directory.CredentialKind(directory.MaxRetiredCredentials / directory.MaxRetiredCredentialsPerKind) {
		for end := directory.CredentialRevoked; end.String() != unknown; end++ {
			for _, l := range ui.New().Languages()[1:] {
				if text := rejectedCredentialTexts[[2]string{kind.String(), end.String()}]; text == "" || !l.Has(text) {
					t.Errorf("%s, %s: the text %q is missing or has no translation for %s", kind, end, text, l.Code)
				}
			}
		}
	}
}
