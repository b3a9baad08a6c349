package seal

import (
	"bytes"
	"testing"
	"time"
)

// caFileWithRevocations returns a copy of the region's CA file in which the given certificates are revoked.
func (r testRegion) caFileWithRevocations(t testing.TB, certificates ...[]byte) []byte {
	t.Helper()
	a, err := ParseAuthorities(r.cert)
	for _, certificate := range certificates {
		if err == nil {
			_, err = a.Revoke(r.key, certificate, time.Now())
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return a.Encode()
}

func TestRevoke(t *testing.T) {
	us := newTestRegion(t, "us")
	lost, _ := us.issueCertificate(t, "us-1", time.Now(), time.Hour)
	next, _ := us.issueCertificate(t, "us-1", time.Now(), time.Hour)
	a, err := ParseAuthorities(us.caFileWithRevocations(t, lost, lost))
	if err != nil || len(a.revocations) != 1 {
		t.Fatalf("%+v, %v", a, err)
	}
	assertErrorContains(t, a.CheckTrusted(mustParseCertificate(t, lost)), "us-1", "revoked")
	if err := a.CheckTrusted(mustParseCertificate(t, next)); err != nil {
		t.Errorf("the node's next certificate: %v", err)
	}
	foreign, _ := newTestRegion(t, "eu").issueCertificate(t, "eu-1", time.Now(), time.Hour)
	_, err = a.Revoke(us.key, foreign, time.Now())
	assertErrorContains(t, err, `region "eu"`)
}

func FuzzParseAuthorities(f *testing.F) {
	us := newTestRegion(f, "us")
	lost, _ := us.issueCertificate(f, "us-1", time.Now(), time.Hour)
	f.Add(us.caFileWithRevocations(f, lost))
	f.Fuzz(func(t *testing.T, file []byte) {
		a, err := ParseAuthorities(file)
		if err != nil {
			return
		}
		if reparsed, err := ParseAuthorities(a.Encode()); err != nil || !bytes.Equal(reparsed.Encode(), a.Encode()) {
			t.Errorf("the CA file changed in a round trip: %v", err)
		}
	})
}
