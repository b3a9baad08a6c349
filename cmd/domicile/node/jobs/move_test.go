package jobs

import (
	"strings"
	"testing"

	"domicile/fsm/directory"
)

func TestEmails_mentionClusterForMoveWithinRegion(t *testing.T) {
	env := newTestEnv(t)
	env.createOrganization("acme", "rosa@acme.example")
	for region, want := range map[string]bool{env.newComposer().region.Name: true, "Elsewhere": false} {
		for _, detail := range []string{"", directory.DetailArrived} {
			_, _, text := env.render(&directory.Message{
				Organization: "acme", Kind: directory.MessageMove, Subject: region, Detail: detail,
			})
			if text == "" || strings.Contains(text, "another cluster in "+region) != want {
				t.Errorf("unexpected email about %q:\n%s", region, text)
			}
		}
	}
}
