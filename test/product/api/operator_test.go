package api_test

import (
	"errors"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

func TestNodeEndpoints_manageCluster(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	list := func() map[string]bool { // maps each node name to whether it is the leader
		isLeader := make(map[string]bool)
		for _, m := range env.MustDo(http.StatusOK, regiontest.AdminRequest{
			Method: "GET", Path: "/api/v1/members",
		})["members"].([]any) {
			member := m.(map[string]any)
			isLeader[member["node"].(string)] = member["leader"].(bool)
		}
		return isLeader
	}
	if got := list(); len(got) != 3 || !got["us-1"] || got["us-2"] {
		t.Fatalf("the members are %v", got)
	}
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "POST", Path: "/api/v1/leader/transfer"})
	if got := list(); got["us-1"] || !got["us-2"] {
		t.Fatalf("after the transfer %v", got)
	}
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "POST", Path: "/api/v1/leader/transfer?to=us-3"})
	if got := list(); got["us-2"] || !got["us-3"] {
		t.Fatalf("after the transfer to us-3 %v", got)
	}
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: "/api/v1/leader/transfer?to=us-7"}, http.StatusNotFound, "to")
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: "/api/v1/leader/transfer?to="}, http.StatusBadRequest, "to")
	env.WantProblem(regiontest.AdminRequest{Method: "DELETE", Path: "/api/v1/members/us-7"}, http.StatusNotFound, "")
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: "/api/v1/members/us-1"})
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: "/api/v1/members/us-3-1"})
	problem := env.WantProblem(regiontest.AdminRequest{Method: "DELETE", Path: "/api/v1/members/us-2"}, http.StatusConflict, "")
	if problem["type"] != "urn:domicile:problem:conflict" || problem["detail"] != "us-2 is the only voter" {
		t.Errorf("unexpected error: %v", problem)
	}
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: "/api/v1/leader/transfer"}, http.StatusConflict, "")
	env.Cluster.SetError(directory.Unavailable(0, nil, "the region has no leader"))
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: "/api/v1/leader/transfer"}, http.StatusServiceUnavailable, "")
}

func TestNodeEndpoints_requireOperatorToken(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	for _, a := range []regiontest.AdminRequest{
		{Method: "GET", Path: "/api/v1/members"},
		{Method: "DELETE", Path: "/api/v1/members/us-1"},
		{Method: "POST", Path: "/api/v1/leader/transfer"},
		{Method: "GET", Path: "/api/v1/backup"},
	} {
		for _, token := range []string{"-", "Bearer dom_us_other"} {
			a.Token = token
			env.WantProblem(a, http.StatusUnauthorized, "")
		}
	}
	if len(env.Cluster.FetchMemberStatus(t.Context())) != 3 {
		t.Error("an unauthenticated caller removed a node")
	}
}

func TestBackup_downloadsAsAttachment(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	env.CreateOrganization("acme")
	got := env.Do(regiontest.AdminRequest{Method: "GET", Path: "/api/v1/backup"})
	if got.Status != http.StatusOK || !strings.Contains(got.Body, "acme") { // backups of the fake cluster are not encrypted
		t.Fatalf("%d: %q", got.Status, got.Body)
	}
	name := regexp.MustCompile(`^attachment; filename="us-\d+-\d{8}T\d{6}Z\.backup"$`)
	if disposition := got.Header.Get("Content-Disposition"); !name.MatchString(disposition) {
		t.Errorf("Content-Disposition = %s", disposition)
	}
	if got := env.Do(regiontest.AdminRequest{Method: "HEAD", Path: "/api/v1/backup"}); got.Status != http.StatusOK {
		t.Errorf("HEAD: %d", got.Status)
	}
}

// If a backup fails partway, the connection is aborted so that the download does not look complete.
func TestBackup_abortsConnectionOnFailure(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	env.Cluster.SetError(errors.New("the ledger hangs"))
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, env.Server.URL+"/api/v1/backup", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+regiontest.OperatorToken)
	resp, err := env.Server.Client().Do(req)
	if err == nil {
		_, err = io.ReadAll(resp.Body)
		_ = resp.Body.Close()
	}
	if err == nil {
		t.Error("the download of a failed backup ended without an error")
	}
	if !strings.Contains(env.Logs.String(), "download interrupted") {
		t.Error("the interrupted download was not logged")
	}
}
