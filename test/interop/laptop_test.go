package interop

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strconv"
	"testing"

	"domicile/cmd/domicile/dev"
	"domicile/oidc/oidctest"
	"domicile/test/port"
	"domicile/test/region"
)

// laptop is a `domicile dev`, as a developer has it in the first hour.
type laptop struct {
	dev.Manifest
	dir     string
	base    int
	process *exec.Cmd // nil: it does not run
}

func newLaptop(t *testing.T) *laptop {
	t.Helper()
	base, err := port.Laptop(24_000)
	check(t, err)
	l := &laptop{dir: t.TempDir(), base: base}
	t.Cleanup(l.stop)
	l.start(t)
	return l
}

func (l *laptop) start(t *testing.T) {
	t.Helper()
	process := exec.Command(os.Getenv("DOMICILE_BINARY"), "dev", "--output", "json", "--data", l.dir, "--base-port", strconv.Itoa(l.base))
	process.Stderr = os.Stderr
	out, err := process.StdoutPipe()
	check(t, err)
	check(t, process.Start())
	l.process = process
	check(t, json.NewDecoder(out).Decode(&l.Manifest))
}

func (l *laptop) stop() {
	if l.process != nil {
		_ = l.process.Process.Signal(os.Interrupt)
		_ = l.process.Wait()
		l.process = nil
	}
}

// command runs a command of the manual, in the region us.
func (l *laptop) command(t *testing.T, args ...string) {
	t.Helper()
	check(t, region.Run(t.Context(), os.Getenv("DOMICILE_BINARY"), append(args, "--dev", l.dir)...))
}

// operator is the operator's API of a region: 0 is us, 1 is eu.
func (l *laptop) operator(n int) region.API {
	return region.API{Client: us.Client, Base: l.Regions[n].URL + "/api/v1", Token: l.Regions[n].OperatorToken}
}

// scim is what the identity provider of Acme has.
func (l *laptop) scim() region.API {
	acme := l.Regions[0].Organizations[0]
	return region.API{Client: us.Client, Base: acme.SCIM.Base, Token: acme.SCIM.Token}
}

// person returns the id of one of Acme's people.
func (l *laptop) person(t *testing.T, login string) string {
	t.Helper()
	var found struct{ Resources []struct{ ID string } }
	check(t, l.scim().Do(t.Context(), http.MethodGet, "/Users?filter="+url.QueryEscape(`userName eq "`+login+`@acme.example"`), nil, &found))
	if len(found.Resources) != 1 {
		t.Fatalf("%d people are called %s", len(found.Resources), login)
	}
	return found.Resources[0].ID
}

// visitor returns one with the demo password. Like a browser, it finds us.localhost on loopback; it goes nowhere else.
func (l *laptop) visitor(login string) *visitor {
	v := newVisitor(login)
	v.fields["password"] = l.IdP.Users[0].Password
	v.browser = oidctest.NewBrowser(&http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			_, number, _ := net.SplitHostPort(address)
			return new(net.Dialer).DialContext(ctx, network, "127.0.0.1:"+number)
		},
	})
	return v
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
