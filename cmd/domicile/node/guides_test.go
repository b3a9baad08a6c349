package node

import (
	"net/http"
	"testing"
)

func TestReload_switchesGuidesOffAndOn(t *testing.T) {
	t.Parallel()
	tn := newTestNode(t)
	n, _ := tn.serve()
	wantStatus := func(want int) {
		t.Helper()
		resp, err := tn.get("/guides/", "", "text/html")
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		if resp.StatusCode != want {
			t.Errorf("got status %d, want %d", resp.StatusCode, want)
		}
	}
	wantStatus(http.StatusOK)
	tn.replaceInFile("domicile.yaml", "log:", "brand: {hide_guides: true}\nlog:")
	n.reload(tn.configPath())
	wantStatus(http.StatusNotFound)
	tn.replaceInFile("domicile.yaml", "hide_guides: true", "hide_guides: false")
	n.reload(tn.configPath())
	wantStatus(http.StatusOK)
}
