package seal

import (
	"bytes"
	"encoding/base64"
	"testing"
)

// Every release must be able to open data that was sealed by an earlier one. Never change these values. A new format
// gets a new version number and its own golden values.
const (
	goldenRing = `{
  "active": "10ad03b8",
  "keys": {
    "10ad03b8": "vL864FaMewjQu+MqcBinvMWprCnVVNIIyRhpMvr67kE=",
    "dfab951c": "Py/JTYejD55u/IWy+sXbsbfmHPBQGKGGF3+ByOSmU+Q="
  }
}
`
	goldenRow     = "ARCtA7hKRvVyABAhm3ntjOu+H1rtYrKEm9PQlMt5uSazVBQjyNUZyRKV4R84K2c8QltNk55HE1NHEACSno9ozjK/FxRYlzJhUeETKTyE5pK/"
	goldenMessage = "ARCtA7iMn7SbcSdmm01j0HQDAy2DithEkSQTrM4hDbyiu0kgsefIu8JzMtLOBN3AfZN+f0hNtYGKvv/oX1hmy9RK8IHMB6pKXspjeNK68nxm"
	goldenStream  = "AhCtA7i6iCqTKR8SGIFWiqw/xC9kKD9jAhuT4BhikqIlkyqW3t2BuRxfezX0KlhZ4jOGRoOAzJ75cz9gT3cBtG4/RCiD"
)

func TestGolden(t *testing.T) {
	ring, err := ParseKeyring([]byte(goldenRing))
	if err != nil {
		t.Fatal(err)
	}
	if string(ring.Encode()) != goldenRing {
		t.Error("the keyring file format changed")
	}
	if got, err := ring.Open(testScope, decodeBase64(t, goldenRow)); err != nil || got.Reveal() != testSecret {
		t.Errorf("row: %v", err)
	}
	box := ring.Box("log", "us", "c1")
	if got, err := box.Open(nil, decodeBase64(t, goldenMessage), []byte("entry 1")); err != nil || string(got) != testSecret {
		t.Errorf("message: %v", err)
	}
	if got, err := openStream(box, bytes.NewReader(decodeBase64(t, goldenStream))); err != nil || string(got) != testSecret {
		t.Errorf("stream: %v", err)
	}
}

func decodeBase64(t *testing.T, text string) []byte {
	t.Helper()
	raw, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}
