package seal

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// newPeer writes a node's certificate, key and CA files to dir and loads them.
func newPeer(t testing.TB, dir string, r testRegion, node string) *PeerCredentials {
	t.Helper()
	cert, key := r.issueCertificate(t, node, time.Now(), time.Hour)
	writePeerFiles(t, dir, cert, key, r.cert)
	peer, err := loadPeer(dir)
	if err != nil {
		t.Fatal(err)
	}
	return peer
}

func writePeerFiles(t testing.TB, dir string, cert []byte, key Secret, ca []byte) {
	t.Helper()
	for name, content := range map[string][]byte{"cert": cert, "key": []byte(key.Reveal()), "ca": ca} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func loadPeer(dir string) (*PeerCredentials, error) {
	return LoadPeerCredentials(filepath.Join(dir, "cert"), filepath.Join(dir, "key"), filepath.Join(dir, "ca"))
}

// runHandshake connects a TLS client to a server over loopback and sends one byte in each direction. It returns the
// connection state and error of each side.
func runHandshake(
	t *testing.T, server, client *tls.Config,
) (serverState, clientState tls.ConnectionState, serverErr, clientErr error) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	done := make(chan struct{})
	go func() {
		defer close(done)
		conn, err := listener.Accept()
		if err != nil {
			serverErr = err
			return
		}
		defer conn.Close()
		serverState, serverErr = handshakeAndExchangeByte(ctx, tls.Server(conn, server))
	}()
	conn, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	clientState, clientErr = handshakeAndExchangeByte(ctx, tls.Client(conn, client))
	conn.Close()
	<-done
	return serverState, clientState, serverErr, clientErr
}

func handshakeAndExchangeByte(ctx context.Context, conn *tls.Conn) (tls.ConnectionState, error) {
	if err := conn.HandshakeContext(ctx); err != nil {
		return tls.ConnectionState{}, err
	}
	deadline, _ := ctx.Deadline()
	if err := conn.SetDeadline(deadline); err != nil {
		return tls.ConnectionState{}, err
	}
	if _, err := conn.Write([]byte("x")); err != nil {
		return tls.ConnectionState{}, err
	}
	_, err := io.ReadFull(conn, make([]byte, 1))
	return conn.ConnectionState(), err
}

func TestPeerCredentials_acceptsPeerInSameRegion(t *testing.T) {
	us := newTestRegion(t, "us")
	a := newPeer(t, t.TempDir(), us, "n1")
	b := newPeer(t, t.TempDir(), us, "n2")
	server, client := a.ServerConfig(), b.ClientConfig("n1")
	server.NextProtos, client.NextProtos = []string{"raft", "link"}, []string{"link"}
	serverState, clientState, serverErr, clientErr := runHandshake(t, server, client)
	if serverErr != nil || clientErr != nil {
		t.Fatal(serverErr, clientErr)
	}
	atServer, err := PeerIdentity(serverState)
	if err != nil || atServer != b.Identity() {
		t.Errorf("the server sees %s, %v", atServer, err)
	}
	atClient, err := PeerIdentity(clientState)
	if err != nil || atClient != a.Identity() {
		t.Errorf("the client sees %s, %v", atClient, err)
	}
	if clientState.NegotiatedProtocol != "link" || clientState.Version != tls.VersionTLS13 {
		t.Errorf("negotiated %q, version %x", clientState.NegotiatedProtocol, clientState.Version)
	}
}

func TestPeerCredentials_rejectsOtherClusters(t *testing.T) {
	us := newTestRegion(t, "us")
	eu := newTestRegion(t, "eu")
	otherUS := newTestRegion(t, "us")
	server := newPeer(t, t.TempDir(), us, "n1")
	tests := map[string]struct {
		outsider testRegion
		want     string
	}{
		"other region":               {eu, `region "eu" (cluster "` + eu.identity(t).Cluster},
		"other cluster, same region": {otherUS, `region "us" (cluster "` + otherUS.identity(t).Cluster},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			outsider := newPeer(t, t.TempDir(), tt.outsider, "n1")
			own := `this node belongs to region "us" (cluster "` + us.identity(t).Cluster

			// The node from the other cluster connects to our node and does not verify our certificate.
			insecureClient := outsider.ClientConfig("")
			insecureClient.VerifyConnection = nil
			_, _, serverErr, clientErr := runHandshake(t, server.ServerConfig(), insecureClient)
			assertErrorContains(t, serverErr, tt.want, own)
			if clientErr == nil {
				t.Error("the foreign node's connection was accepted")
			}

			// Our node connects to a node of the other cluster, and that node does not verify our certificate.
			insecureServer := outsider.ServerConfig()
			insecureServer.VerifyConnection = nil
			_, _, serverErr, clientErr = runHandshake(t, insecureServer, server.ClientConfig(""))
			assertErrorContains(t, clientErr, tt.want, own)
			if serverErr == nil {
				t.Error("the connection to the foreign node succeeded")
			}
		})
	}
}

// An attacker can put any identity in a certificate, but cannot get the certificate signed by the region's CA.
func TestPeerCredentials_rejectsForgedIdentity(t *testing.T) {
	us := newTestRegion(t, "us")
	server := newPeer(t, t.TempDir(), us, "n1")
	cert, key, err := newAuthority(us.identity(t), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	forger := newPeer(t, t.TempDir(), testRegion{cert, key}, "n2")
	insecureClient := forger.ClientConfig("")
	insecureClient.VerifyConnection = nil
	_, _, serverErr, _ := runHandshake(t, server.ServerConfig(), insecureClient)
	assertErrorContains(t, serverErr, "unknown authority")

	insecureServer := forger.ServerConfig()
	insecureServer.VerifyConnection = nil
	_, _, _, clientErr := runHandshake(t, insecureServer, server.ClientConfig(""))
	assertErrorContains(t, clientErr, "unknown authority")
}

func TestPeerCredentials_rejectsUnexpectedNode(t *testing.T) {
	us := newTestRegion(t, "us")
	a := newPeer(t, t.TempDir(), us, "n1")
	b := newPeer(t, t.TempDir(), us, "n2")
	_, _, _, err := runHandshake(t, a.ServerConfig(), b.ClientConfig("n3"))
	assertErrorContains(t, err, `expected node "n3", but the peer is node "n1"`)
}

func TestPeerCredentials_requiresClientCertificate(t *testing.T) {
	server := newPeer(t, t.TempDir(), newTestRegion(t, "us"), "n1")
	anonymous := &tls.Config{InsecureSkipVerify: true} // a client without a certificate
	_, _, serverErr, clientErr := runHandshake(t, server.ServerConfig(), anonymous)
	if serverErr == nil || clientErr == nil {
		t.Errorf("accepted a client without a certificate: %v, %v", serverErr, clientErr)
	}
}

func TestPeerCredentials_rejectsExpiredCertificate(t *testing.T) {
	us := newTestRegion(t, "us")
	server := newPeer(t, t.TempDir(), us, "n1")
	client := newPeer(t, t.TempDir(), us, "n2").ClientConfig("")
	cert, key := us.issueCertificate(t, "n2", time.Now().Add(-2*time.Hour), time.Hour)
	pair, err := tls.X509KeyPair(cert, []byte(key.Reveal()))
	if err != nil {
		t.Fatal(err)
	}
	client.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
	_, _, serverErr, _ := runHandshake(t, server.ServerConfig(), client)
	assertErrorContains(t, serverErr, "expired", "n2")
}

func TestLoadPeerCredentials_rejectsInvalidFiles(t *testing.T) {
	us, eu := newTestRegion(t, "us"), newTestRegion(t, "eu")
	cert, key := us.issueCertificate(t, "n1", time.Now(), time.Hour)
	_, otherKey := us.issueCertificate(t, "n1", time.Now(), time.Hour)
	old, oldKey := us.issueCertificate(t, "n1", time.Now().Add(-2*time.Hour), time.Hour)
	otherCA, _, err := newAuthority(us.identity(t), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	tests := map[string]struct {
		cert []byte
		key  Secret
		ca   []byte
		want string
	}{
		"authority of another region":  {cert, key, eu.cert, `region "eu"`},
		"additional foreign authority": {cert, key, concatBytes(us.cert, eu.cert), `region "eu"`},
		"not signed by the authority":  {cert, key, otherCA, "unknown authority"},
		"key of another certificate":   {cert, otherKey, us.cert, "private key"},
		"expired":                      {old, oldKey, us.cert, "expired"},
		"a node as authority":          {cert, key, cert, "not a CA certificate"},
		"an authority as node":         {us.cert, us.key, us.cert, "not a node"},
		"no authority":                 {cert, key, []byte("\n"), "no PEM certificate"},
		"key among authorities":        {cert, key, concatBytes(us.cert, []byte(us.key.Reveal())), "PRIVATE KEY"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			writePeerFiles(t, dir, tt.cert, tt.key, tt.ca)
			_, err := loadPeer(dir)
			assertErrorContains(t, err, tt.want)
		})
	}
	t.Run("world-readable key", func(t *testing.T) {
		dir := t.TempDir()
		writePeerFiles(t, dir, cert, key, us.cert)
		writeFile(t, filepath.Join(dir, "key"), key.Reveal(), 0o644)
		_, err := loadPeer(dir)
		assertErrorContains(t, err, "accessible to all users", dir)
	})
	t.Run("no files", func(t *testing.T) {
		dir := t.TempDir()
		_, err := loadPeer(dir)
		assertErrorContains(t, err, dir)
	})
}

func TestPeerCredentials_reloadsChangedFiles(t *testing.T) {
	us := newTestRegion(t, "us")
	dir := t.TempDir()
	server := newPeer(t, dir, us, "n1")
	client := newPeer(t, t.TempDir(), us, "n2")
	config := server.ServerConfig() // created before the files change
	_, state, serverErr, clientErr := runHandshake(t, config, client.ClientConfig("n1"))
	if serverErr != nil || clientErr != nil {
		t.Fatal(serverErr, clientErr)
	}
	first := state.PeerCertificates[0].Raw

	cert, key := us.issueCertificate(t, "n1", time.Now(), 2*time.Hour)
	writePeerFiles(t, dir, cert, key, us.cert)
	_, state, serverErr, clientErr = runHandshake(t, config, client.ClientConfig("n1"))
	if serverErr != nil || clientErr != nil {
		t.Fatal(serverErr, clientErr)
	}
	if bytes.Equal(first, state.PeerCertificates[0].Raw) || time.Until(server.NotAfter()) < 90*time.Minute {
		t.Error("the new certificate is not in use")
	}

	// If the files are only partly updated, or belong to another node, Refresh returns an error. The old credentials
	// stay in use.
	other, otherKey := us.issueCertificate(t, "n7", time.Now(), time.Hour)
	for want, content := range map[string][2]string{
		"private key": {string(cert), otherKey.Reveal()},
		"is for":      {string(other), otherKey.Reveal()},
		"PEM":         {"", key.Reveal()},
	} {
		writePeerFiles(t, dir, []byte(content[0]), NewSecret(content[1]), us.cert)
		if _, _, serverErr, clientErr = runHandshake(t, config, client.ClientConfig("n1")); serverErr != nil ||
			clientErr != nil {
			t.Error(serverErr, clientErr)
		}
		assertErrorContains(t, server.Refresh(), want)
	}
	writePeerFiles(t, dir, cert, key, us.cert)
	if err := server.Refresh(); err != nil {
		t.Error(err)
	}
}

func TestPeerCredentials_connectsDuringCARotation(t *testing.T) {
	old := newTestRegion(t, "us")
	cert, key, err := RenewAuthority(old.cert, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	renewed := testRegion{cert, key}
	both := concatBytes(old.cert, renewed.cert)
	dirA, dirB := t.TempDir(), t.TempDir()
	a, b := newPeer(t, dirA, old, "n1"), newPeer(t, dirB, old, "n2")
	steps := []struct {
		dir    string
		node   string
		signer testRegion
		ca     []byte
	}{
		{dirA, "n1", old, both}, {dirB, "n2", old, both}, // 1. both nodes trust both CAs
		{dirA, "n1", renewed, both}, {dirB, "n2", renewed, both}, // 2. the new CA issues certificates
		{dirA, "n1", renewed, renewed.cert}, {dirB, "n2", renewed, renewed.cert}, // 3. the old CA is removed
	}
	server, client := a.ServerConfig(), b.ClientConfig("n1")
	for i, step := range steps {
		cert, key := step.signer.issueCertificate(t, step.node, time.Now(), time.Hour)
		writePeerFiles(t, step.dir, cert, key, step.ca)
		if _, _, serverErr, clientErr := runHandshake(t, server, client); serverErr != nil || clientErr != nil {
			t.Fatalf("step %d: %v, %v", i, serverErr, clientErr)
		}
	}
	stale := newPeer(t, t.TempDir(), old, "n3").ClientConfig("")
	stale.VerifyConnection = nil
	_, _, serverErr, _ := runHandshake(t, server, stale)
	assertErrorContains(t, serverErr, "unknown authority")
}

func assertErrorContains(t *testing.T, err error, substrings ...string) {
	t.Helper()
	if err == nil {
		t.Error("got nil, want an error")
		return
	}
	for _, want := range substrings {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("got error %q, want it to contain %q", err, want)
		}
	}
}
