package jobs

import (
	"strings"
	"testing"

	"domicile/fsm/directory"
)

func TestLetters_moveWithinARegionNamesTheCluster(t *testing.T) {
	w := newWorld(t)
	w.organization("acme", "rosa@acme.example")
	for region, want := range map[string]bool{w.teller().region.Name: true, "Elsewhere": false} {
		for _, detail := range []string{"", directory.DetailArrived} {
			_, _, text := w.sent(&directory.Message{Organization: "acme", Kind: directory.MessageMove, Subject: region, Detail: detail})
			if text == "" || strings.Contains(text, "another cluster in "+region) != want {
				t.Errorf("the mail about %q says:\n%s", region, text)
			}
		}
	}
}
