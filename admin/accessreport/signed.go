package accessreport

import (
	"archive/zip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"
)

// SignatureSuffix turns the name of a report's file into the name of its signature's file. The signature is a second file, because
// a spreadsheet changes every file that it saves.
const SignatureSuffix = ".sig"

// statementFormat is the text that a node signs. Its first line tells it from everything else that nodes sign.
const statementFormat = "Access report\nsha256 %x\n"

// Signer writes a text to w, followed by its signature.
type Signer func(w io.Writer, writeText func(io.Writer) error) error

// WriteSigned writes a ZIP file with a report and its signature. If writeReport fails, the output has neither the signature nor the
// index of a ZIP file, so no program opens it.
func WriteSigned(w io.Writer, name string, created time.Time, writeReport func(io.Writer) error, sign Signer) error {
	archive, digest := zip.NewWriter(w), sha256.New()
	add := func(name string, write func(io.Writer) error) error {
		header := &zip.FileHeader{Name: name, Method: zip.Deflate, Modified: created}
		header.SetMode(0o600)
		file, err := archive.CreateHeader(header)
		if err != nil {
			return err
		}
		return write(file)
	}
	if err := add(name, func(file io.Writer) error { return writeReport(io.MultiWriter(file, digest)) }); err != nil {
		return err
	}
	writeStatement := func(text io.Writer) error {
		_, err := fmt.Fprintf(text, statementFormat, digest.Sum(nil))
		return err
	}
	if err := add(name+SignatureSuffix, func(file io.Writer) error { return sign(file, writeStatement) }); err != nil {
		return err
	}
	return archive.Close()
}

// CheckStatement returns an error unless a signed text is about exactly this report. The caller must verify the text's signature.
func CheckStatement(statement string, report []byte) error {
	title, _, _ := strings.Cut(statementFormat, "\n")
	switch {
	case !strings.HasPrefix(statement, title+"\n"):
		return errors.New("the signature is not that of an access report")
	case statement != fmt.Sprintf(statementFormat, sha256.Sum256(report)):
		return errors.New("the report was changed after it was signed, or the signature is that of another report. " +
			"Saving it in a spreadsheet changes it; use the ZIP file that you downloaded")
	}
	return nil
}
