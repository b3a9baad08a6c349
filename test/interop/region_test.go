package interop

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"domicile/test/region"
)

// us is the three-node region that all tests share.
var us *region.Region

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	binary := os.Getenv("DOMICILE_BINARY")
	if binary == "" {
		fmt.Fprintln(os.Stderr, "DOMICILE_BINARY is not set; run make interop")
		return 1
	}
	dir, err := os.MkdirTemp("", "domicile-interop-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	bucket, err := startBucket(dir)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer bucket.stop()
	if us, err = region.Start(context.Background(), region.Options{
		Binary: binary, Dir: dir, Configure: bucket.applyBackupConfig,
	}); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer us.Close()
	return m.Run()
}

// A tenant is an organization in the shared region.
type tenant struct{ region.Organization }

// newTenant creates an organization and provisions the given users. All tenants use the domain acme.example, so only
// one can exist at a time.
func newTenant(t *testing.T, slug string, logins ...string) *tenant {
	t.Helper()
	o, err := us.NewOrganization(t.Context(), us.Nodes[0], slug, "", "acme.example")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = us.CallAdmin(context.Background(), us.Nodes[0], http.MethodDelete, "/organizations/"+o.ID, nil, nil)
	})
	tenant := &tenant{o}
	for _, login := range logins {
		tenant.provisionUser(t, login)
	}
	return tenant
}

func (tn *tenant) provisionUser(t *testing.T, login string) string {
	t.Helper()
	return provisionUser(t, tn.SCIMClient(us.Nodes[1]), login, login+"@acme.example")
}

// provisionUser creates a user whose user name ends in @acme.example, and returns the user ID.
func provisionUser(t *testing.T, scim region.API, login, email string) string {
	t.Helper()
	var created struct {
		ID string `json:"id"`
	}
	err := scim.Do(t.Context(), http.MethodPost, "/Users", map[string]any{
		"schemas":  []string{"urn:ietf:params:scim:schemas:core:2.0:User"},
		"userName": login + "@acme.example", "displayName": login, "active": true,
		"emails": []map[string]any{{"value": email, "primary": true}},
	}, &created)
	if err != nil {
		t.Fatal(err)
	}
	return created.ID
}

// connection is a connection as returned by the administration API.
type connection struct {
	ID          string `json:"id"`
	RedirectURI string `json:"redirect_uri"`
}

// createConnection creates a connection to an identity provider.
func (tn *tenant) createConnection(t *testing.T, fields map[string]any) connection {
	t.Helper()
	var created connection
	if err := us.CallAdmin(t.Context(), us.Nodes[0], http.MethodPost, "/organizations/"+tn.ID+"/connections", fields,
		&created); err != nil {
		t.Fatal(err)
	}
	return created
}

// fetchSessionLogin returns the login name that a node reports for the user's session, or "" if the user is not signed in.
func fetchSessionLogin(t *testing.T, u *browserUser, node *region.Node) string {
	t.Helper()
	status, body, err := u.get(t.Context(), node.URL+"/api/v1/session")
	if err != nil {
		t.Fatal(err)
	}
	if status == http.StatusUnauthorized {
		return ""
	}
	var session struct {
		User struct {
			UserName string `json:"userName"`
		} `json:"user"`
	}
	if err := json.Unmarshal([]byte(body), &session); err != nil || status != http.StatusOK {
		t.Fatalf("session: %d %s", status, body)
	}
	return strings.TrimSuffix(session.User.UserName, "@acme.example")
}

// eventually waits until a condition holds on every node.
func eventually(t *testing.T, what string, holds func(*region.Node) bool) {
	t.Helper()
	until := time.Now().Add(10 * time.Second)
	for _, node := range us.Nodes {
		for !holds(node) {
			if time.Now().After(until) {
				t.Fatalf("%s: timed out on %s", what, node.Name)
			}
			time.Sleep(20 * time.Millisecond)
		}
	}
}

// findFreePort returns an unused TCP port.
func findFreePort(t *testing.T) int {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().(*net.TCPAddr).Port
}
