package interop

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"html"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"
	"testing"

	"domicile/internal/saml/samltest"
)

// samlHost is a different site than the region's 127.0.0.1. Another port would not be.
const samlHost = "127.0.0.2"

// A samlProgram is a third-party SAML identity provider. Its configuration is in the directory saml.
type samlProgram struct {
	command                  func(t *testing.T, address string) *exec.Cmd
	metadataPath, portalPath string
	badSignature             string // on the page that rejects the signature of a request
}

var simpleSAMLphp = samlProgram{
	command: func(t *testing.T, address string) *exec.Cmd {
		// Debian's release is older than its PHP, so deprecation notices are turned off.
		command := exec.CommandContext(t.Context(), "php", "-q", "-d", "error_reporting=E_ALL&~E_DEPRECATED", "-S", address,
			"-t", absolutePath(t, "../../bin/simplesamlphp/usr/share/simplesamlphp/www"))
		command.Env = []string{"SIMPLESAMLPHP_CONFIG_DIR=" + absolutePath(t, "saml/simplesamlphp")}
		return command
	},
	metadataPath: "/saml2/idp/metadata.php", portalPath: "/saml2/idp/SSOService.php", badSignature: "Unable to validate",
}

var pysaml2 = samlProgram{
	command: func(t *testing.T, address string) *exec.Cmd {
		// Only Debian's interpreter finds Debian's packages.
		return exec.CommandContext(t.Context(), "/usr/bin/python3", absolutePath(t, "saml/pysaml2_idp.py"), address)
	},
	metadataPath: "/metadata", portalPath: "/portal", badSignature: "IncorrectlySigned",
}

func absolutePath(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(name)
	requireNoError(t, err)
	if _, err := os.Stat(path); err != nil {
		t.Fatalf("%v; make interop installs the program", err)
	}
	return path
}

// samlSettings is what an administrator would set at the identity provider.
type samlSettings struct {
	SignResponse, SignAssertion, Encrypt, SHA1 bool
	WantSignedRequests, PostOnly               bool
	TripleDES                                  bool   // only for pysaml2, which otherwise uses AES-GCM; SimpleSAMLphp uses AES-CBC
	Key, NextKey                               string // "old" or "new"; Key signs, and both are in the metadata

	// Only for SimpleSAMLphp. Users replaces the default user, and holds the attributes for each login name.
	EntityID string
	Users    map[string]map[string][]string
}

// A samlProvider is a running samlProgram. It is behind a proxy that records the messages, so that tests can check that the
// program did what its settings say.
type samlProvider struct {
	samlProgram
	*httptest.Server
	dir string

	mu       sync.Mutex
	exchange samlExchange // guarded by mu
}

// samlExchange describes the messages of a sign-in.
type samlExchange struct {
	method    string   // of the last authentication request
	responses []string // in XML
}

func startSAMLProvider(t *testing.T, program samlProgram, useTLS bool) *samlProvider {
	t.Helper()
	p := &samlProvider{samlProgram: program, dir: t.TempDir()}
	for name, key := range map[string]*samltest.Key{"old": samltest.DefaultKey(), "new": samltest.OtherKey()} {
		p.writeFile(t, name+".crt", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: key.Certificate}))
		p.writeFile(t, name+".key",
			pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key.Private)}))
	}
	front, back := listenOnSAMLHost(t), listenOnSAMLHost(t)
	address := back.Addr().String()
	requireNoError(t, back.Close())
	command := program.command(t, address)
	command.Dir, command.Stdout, command.Stderr = p.dir, t.Output(), t.Output()
	command.Env = append(command.Env, "PATH="+os.Getenv("PATH"), "IDP_DIR="+p.dir)
	if err := command.Start(); err != nil {
		t.Fatalf("%v; make interop installs the program", err)
	}
	t.Cleanup(func() { _ = command.Wait() })
	waitUntil(t, "the identity provider listens", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})

	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
	proxy.ModifyResponse = p.recordResponse
	p.Server = &httptest.Server{Listener: front, Config: &http.Server{Handler: p.recordRequests(proxy)}}
	if useTLS {
		p.StartTLS()
		p.Client().Transport.(*http.Transport).TLSClientConfig.ServerName = "127.0.0.1" // the name in httptest's certificate
	} else {
		p.Start()
	}
	t.Cleanup(p.Close)
	return p
}

func listenOnSAMLHost(t *testing.T) net.Listener {
	t.Helper()
	listener, err := net.Listen("tcp", samlHost+":0")
	requireNoError(t, err)
	return listener
}

func (p *samlProvider) writeFile(t *testing.T, name string, content []byte) {
	t.Helper()
	requireNoError(t, os.WriteFile(filepath.Join(p.dir, name), content, 0o600))
}

// The name has characters that XML must escape or encode.
const samlUserEmail, samlUserName = "ada@saml.example", "Ada Müller & Söhne"

// configure changes the settings, which the program reads for every request.
func (p *samlProvider) configure(t *testing.T, settings samlSettings) {
	t.Helper()
	if settings.Key == "" {
		settings.Key = "old"
	}
	raw, err := json.Marshal(struct {
		samlSettings
		URL        string
		Attributes map[string][]string
	}{settings, p.URL, map[string][]string{
		"mail": {samlUserEmail}, "displayName": {samlUserName}, "isMemberOf": {"Engineering", "R&D"},
		"street": {"Line 1\r\nLine 2"}, // a carriage return breaks signatures in careless XML code
	}})
	requireNoError(t, err)
	p.writeFile(t, "settings.json", raw)
}

func (p *samlProvider) recordRequests(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		if r.URL.Query().Has("SAMLRequest") || bytes.Contains(body, []byte("SAMLRequest=")) {
			p.mu.Lock()
			p.exchange.method = r.Method
			p.mu.Unlock()
		}
		next.ServeHTTP(w, r)
	})
}

var samlResponseField = regexp.MustCompile(`name="SAMLResponse"\s+value="([^"]*)"`)

func (p *samlProvider) recordResponse(resp *http.Response) error {
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	_ = resp.Body.Close()
	resp.Body = io.NopCloser(bytes.NewReader(body))
	field := samlResponseField.FindSubmatch(body)
	if field == nil {
		return nil
	}
	document, err := base64.StdEncoding.DecodeString(html.UnescapeString(string(field[1])))
	p.mu.Lock()
	defer p.mu.Unlock()
	p.exchange.responses = append(p.exchange.responses, string(document))
	return err
}

// takeExchange returns the messages since the last call.
func (p *samlProvider) takeExchange() (exchange samlExchange) {
	p.mu.Lock()
	defer p.mu.Unlock()
	exchange, p.exchange = p.exchange, exchange
	return exchange
}
