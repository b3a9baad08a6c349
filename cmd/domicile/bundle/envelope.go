package bundle

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
)

// formatVersion is the version of both file formats. It rises only if older releases would misread a file.
const formatVersion = 1

// A kind is the type of an envelope: a text file with a checksum and a JSON document, in base64 between PEM markers.
// Line breaks do not matter, because vaults and clipboards change them.
type kind string

const (
	kindBundle   kind = "bundle"
	kindRecovery kind = "recovery file"
)

type envelope struct {
	Version int             `json:"version"`
	Content json.RawMessage `json:"content"`
}

func (k kind) label() string { return "DOMICILE " + strings.ToUpper(string(k)) }

func (k kind) marker(word string) string { return "-----" + word + " " + k.label() + "-----" }

// encode returns the file's text. The title is only for people.
func (k kind) encode(title string, content any) []byte {
	return k.encodeDocument(title, encodeJSON(envelope{formatVersion, encodeJSON(content)}))
}

func (k kind) encodeDocument(title string, document []byte) []byte {
	sum := sha256.Sum256(document)
	return append([]byte(title+"\n"), pem.EncodeToMemory(&pem.Block{Type: k.label(), Bytes: append(sum[:], document...)})...)
}

// decode reads a file's text into content. Its errors start with a verb, so that the file's name can precede them.
func (k kind) decode(text []byte, content any) error {
	_, rest, found := strings.Cut(string(text), k.marker("BEGIN"))
	if !found {
		for _, other := range []kind{kindBundle, kindRecovery} {
			if bytes.Contains(text, []byte(other.marker("BEGIN"))) {
				return fmt.Errorf("is a %s, not a %s", other, k)
			}
		}
		return fmt.Errorf("is damaged, or is not a %s: it lacks the line %s", k, k.marker("BEGIN"))
	}
	body, _, found := strings.Cut(rest, k.marker("END"))
	if !found {
		return errors.New("is damaged: its end is missing; copy it again")
	}
	raw, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(body), ""))
	if err != nil || len(raw) < sha256.Size || sha256.Sum256(raw[sha256.Size:]) != [sha256.Size]byte(raw) {
		return errors.New("is damaged: its checksum does not match; copy it again")
	}
	var e envelope
	if json.Unmarshal(raw[sha256.Size:], &e) == nil && e.Version > formatVersion {
		return fmt.Errorf("has format version %d, but this release reads only version %d; install a newer release", e.Version,
			formatVersion)
	}
	if e.Version != formatVersion || json.Unmarshal(e.Content, content) != nil {
		return fmt.Errorf("is not a valid %s", k)
	}
	return nil
}

func encodeJSON(value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // The types of this package always encode.
	}
	return append(text, '\n')
}
