package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"domicile/cluster/backup/backuptest"
	"domicile/internal/api"
	"domicile/internal/egress"
)

const envContainerToken, envContainerTokenFile = "AWS_CONTAINER_AUTHORIZATION_TOKEN", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"

// setEnv sets the given environment variables and clears all others that affect role credentials.
func setEnv(t *testing.T, env map[string]string) {
	for _, name := range []string{
		envTokenFile, envRoleARN, envRegion, envRelativeURI, envFullURI, envContainerToken, envContainerTokenFile,
	} {
		t.Setenv(name, env[name])
	}
}

// credentialServer is a local server that simulates all three credential sources.
type credentialServer struct {
	*httptest.Server
	requests, issued atomic.Int64
	lifetime         atomic.Int64 // lifetime of the issued credentials, as a time.Duration
}

func newCredentialServer(t *testing.T) *credentialServer {
	i := new(credentialServer)
	i.lifetime.Store(int64(time.Hour))
	const asJSON = `{"Code":"Success","AccessKeyId":%q,"SecretAccessKey":"secret","Token":"session","Expiration":%q}`
	const asXML = `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials>` +
		`<AccessKeyId>%s</AccessKeyId><SecretAccessKey>secret</SecretAccessKey><SessionToken>session</SessionToken><Expiration>%s</Expiration>` +
		`</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`
	issue := func(w http.ResponseWriter, format string) {
		i.issued.Add(1)
		fmt.Fprintf(w, format, backuptest.AccessKey, time.Now().Add(time.Duration(i.lifetime.Load())).Format(time.RFC3339))
	}
	i.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		i.requests.Add(1)
		switch metadata := r.Header.Get("X-Aws-Ec2-Metadata-Token") == "metadata"; {
		case r.PostFormValue("WebIdentityToken") == "token" && r.PostFormValue("RoleArn") == "role":
			issue(w, asXML)
		case r.URL.Path == "/task" && r.Header.Get("Authorization") == "token":
			issue(w, asJSON)
		case r.URL.Path == "/latest/api/token":
			fmt.Fprint(w, "metadata")
		case metadata && strings.HasSuffix(r.URL.Path, "/security-credentials/"):
			fmt.Fprint(w, "node")
		case metadata && strings.HasSuffix(r.URL.Path, "/node"):
			issue(w, asJSON)
		case r.URL.Path == "/nothing":
			fmt.Fprint(w, "{}")
		default:
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	t.Cleanup(i.Close)
	return i
}

func newRoleFixture(t *testing.T, role Role) *fixture {
	c := newBucketConfig(backuptest.New(t, backuptest.Options{}))
	c.AccessKey = ""
	c.SecretKey = ""
	c.Role = &role
	return newBucketFixture(t, c)
}

func writeTokenFile(t *testing.T) string {
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("token"), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestRole_providesAndRenewsCredentials(t *testing.T) {
	i, token := newCredentialServer(t), writeTokenFile(t)
	for name, test := range map[string]struct {
		role Role
		env  map[string]string
	}{
		"web identity": {
			Role{Source: WebIdentity, Endpoint: i.URL}, map[string]string{envTokenFile: token, envRoleARN: "role"},
		},
		"ECS": {
			Role{Source: Container, Endpoint: i.URL + "/"},
			map[string]string{envRelativeURI: "/task", envContainerToken: "token"},
		},
		"pod identity": {Role{Source: Container}, map[string]string{envFullURI: i.URL + "/task", envContainerTokenFile: token}},
		"instance":     {Role{Source: Instance, Endpoint: i.URL}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			setEnv(t, test.env)
			f := newRoleFixture(t, test.role)
			i.lifetime.Store(int64(-time.Minute))
			if _, err := f.List(t.Context()); err != nil {
				t.Fatal(err)
			}
			i.lifetime.Store(int64(time.Hour))
			i.issued.Store(0)
			f.runForHours(t, 1)
			if got := i.issued.Load(); got != 1 {
				t.Errorf("expired credentials were renewed %d times, want once", got)
			}
		})
	}
	isCredentialCall := func(c api.Called) bool {
		return c.Kind == string(egress.ToCredentials) && c.Address == i.Listener.Addr().String()
	}
	if !slices.ContainsFunc(egress.DefaultCounter.Destinations(), isCredentialCall) {
		t.Error("the residency report does not count the calls")
	}
}

func TestRole_errorsExplainCause(t *testing.T) {
	i, token := newCredentialServer(t), writeTokenFile(t)
	for want, test := range map[string]struct {
		source string
		env    map[string]string
		calls  bool
	}{
		envRoleARN + " must be set": {WebIdentity, map[string]string{envTokenFile: token}, false},
		"no such file": {
			WebIdentity, map[string]string{envTokenFile: token + ".missing", envRoleARN: "role"}, false,
		},
		envTokenFile + " must not be set": {Container, map[string]string{envTokenFile: token, envRelativeURI: "/task"}, false},
		envRelativeURI + " must be a p":   {Container, nil, false},
		"both specify the endpoint":       {Container, map[string]string{envFullURI: i.URL}, false},
		envFullURI + " must not be set":   {Instance, map[string]string{envFullURI: i.URL, envContainerToken: "token"}, false},
		"403 Forbidden":                   {Container, map[string]string{envRelativeURI: "/task"}, true},
		"contains no access keys":         {Container, map[string]string{envRelativeURI: "/nothing"}, true},
	} {
		setEnv(t, test.env)
		i.requests.Store(0)
		_, err := newRoleFixture(t, Role{Source: test.source, Endpoint: i.URL}).Location.Open(t.Context(), ownerFileName)
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "backup.s3.role") ||
			errors.Is(err, fs.ErrNotExist) {
			t.Errorf("got %v, want %q", err, want)
		}
		if called := i.requests.Load() > 0; called != test.calls {
			t.Errorf("%s: the endpoint was called: %t", want, called)
		}
	}
}

// Role.CredentialsURL only builds a string, so this test sends no requests.
func TestRole_usesRegionalTokenService(t *testing.T) {
	setEnv(t, map[string]string{envTokenFile: "token", envRoleARN: "role"})
	for location, want := range map[string]string{
		"eu-central-1": "sts.eu-central-1.amazonaws.com", "cn-north-1": "sts.cn-north-1.amazonaws.com.cn", "": "",
		"eusc-de-east-1": "sts.eusc-de-east-1.amazonaws.eu", "a.example/b": "",
	} {
		if u, err := (Role{Source: WebIdentity, Region: location}).CredentialsURL(); (err != nil) != (want == "") ||
			err == nil && u.Host != want {
			t.Errorf("%q: got %v, %v; want %q", location, u, err, want)
		}
	}
}
