package directory_test

import (
	"testing"

	"domicile/fsm/directory"
)

const hour = directory.Time(3600 * 1_000_000)

func TestSigningKeys_rotateOverTime(t *testing.T) {
	const first, second, third = 100 * oneDay, 130 * oneDay, 130*oneDay + 1
	keys := []*directory.SigningKey{{ID: "1", Created: first}, {ID: "2", Created: second}, {ID: "3", Created: third}}
	for name, c := range map[string]struct {
		keys      []*directory.SigningKey
		now       directory.Time
		signer    string
		published string
	}{
		"none":                         {nil, first, "", ""},
		"first key signs immediately":  {keys[:1], first, "1", "1"},
		"single key never expires":     {keys[:1], first + 1000*oneDay, "1", "1"},
		"second key is created":        {keys[:2], second, "1", "12"},
		"just before second key signs": {keys[:2], second + hour - 1, "1", "12"},
		"second key signs":             {keys[:2], second + hour, "2", "12"},
		"a day later":                  {keys[:2], second + hour + oneDay - 1, "2", "12"},
		"first key is retired":         {keys[:2], second + hour + oneDay, "2", "2"},
		"two keys in quick succession": {keys, third + hour - 1, "2", "123"},
		"third key signs":              {keys, third + hour, "3", "123"},
		"second key is retired":        {keys, third + hour + oneDay, "3", "3"},
		"time before all keys":         {keys, 0, "1", "123"},
	} {
		t.Run(name, func(t *testing.T) {
			signer, ok := directory.ActiveSigningKey(c.keys, c.now)
			if ok != (c.signer != "") || ok && signer.ID != c.signer {
				t.Errorf("signer %+v, want %q", signer, c.signer)
			}
			published := ""
			for _, key := range directory.PublishedKeys(c.keys, c.now) {
				published += key.ID
			}
			if published != c.published {
				t.Errorf("published %q, want %q", published, c.published)
			}
		})
	}
	if directory.KeyUse("").Valid() || directory.KeyUse("other").Valid() || !directory.KeyCertificate.Valid() {
		t.Error("KeyUse.Valid returned a wrong result")
	}
}

// A key must be published an hour before its first use. It must stay published until all ID tokens that it signed have
// expired.
func TestSigningKeys_arePublishedBeforeAndAfterUse(t *testing.T) {
	var keys []*directory.SigningKey
	for now := directory.Time(0); now < 100*oneDay; now += hour {
		if n := len(keys); n == 0 || now >= keys[n-1].Created+directory.KeyIDToken.RotationInterval() {
			keys = append(keys, &directory.SigningKey{Created: now})
		}
		signer, _ := directory.ActiveSigningKey(keys, now)
		for later := now; later <= now+23*hour; later += 23 * hour {
			found := false
			for _, key := range directory.PublishedKeys(keys, later) {
				found = found || key == signer
			}
			if !found {
				t.Fatalf("the key that signs in hour %d is not published in hour %d", now/hour, later/hour)
			}
		}
		if signer != keys[0] && now < signer.Created+hour {
			t.Fatalf("hour %d: the key signs less than an hour after it was published", now/hour)
		}
	}
}

// CertificateKeysForConnection guesses which certificate was uploaded. The guess is based on the connection's creation time and
// the expiry date that the owner entered.
func TestCertificateKeysForConnection(t *testing.T) {
	const older, newest = 100 * oneDay, 100*oneDay + 550*oneDay
	keys := []*directory.SigningKey{{ID: "1", Created: older}, {ID: "2", Created: newest}}
	for name, c := range map[string]struct {
		created, expires, now directory.Time
		want                  string
	}{
		"created before the newest key": {newest - 1, 0, newest, "12"},
		"created with the newest key":   {newest, 0, newest, "21"},
		"expiry of the older key":       {older, older + directory.CertificateLifetime + oneDay, newest, "12"},
		"expiry of the newest key":      {older, newest + directory.CertificateLifetime - oneDay, newest, "21"},
		"older key has expired":         {older, 0, older + directory.CertificateLifetime, "2"},
	} {
		connection := &directory.Connection{Created: c.created, SecretExpires: c.expires}
		got := ""
		for _, key := range directory.CertificateKeysForConnection(connection, keys, c.now) {
			got += key.ID
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
	if directory.CertificateKeysForConnection(new(directory.Connection), nil, 0) != nil {
		t.Error("got a key from an empty list")
	}
}

// Owners have half a year to upload the next certificate. During that time, both certificates must work.
func TestCertificateKeys_overlapForSixMonths(t *testing.T) {
	var keys []*directory.SigningKey
	for now := directory.Time(0); now < 3000*oneDay; now += oneDay {
		if n := len(keys); n == 0 || now >= keys[n-1].Created+directory.KeyCertificate.RotationInterval() {
			keys = append(keys, &directory.SigningKey{Use: directory.KeyCertificate, Created: now})
		}
		certified := directory.CertificateKeys(keys, now)
		if len(certified) == 0 || len(certified) > 2 || certified[0] != keys[len(keys)-1] {
			t.Fatalf("day %d: %d keys", now/oneDay, len(certified))
		}
		if newest := certified[0]; len(keys) > 1 && now < newest.Created+179*oneDay && len(certified) != 2 {
			t.Fatalf("day %d: the previous certificate was dropped %d days after the new one was created", now/oneDay,
				(now-newest.Created)/oneDay)
		}
		for _, key := range certified {
			if now >= key.Created+directory.CertificateLifetime {
				t.Fatalf("day %d: got an expired certificate", now/oneDay)
			}
		}
	}
	if directory.CertificateKeys(keys[:1], directory.CertificateLifetime) != nil {
		t.Error("got an expired certificate")
	}
}
