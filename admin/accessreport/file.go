package accessreport

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
)

// maxFileSize limits a file, and each file in a ZIP file. A report has about 250 bytes in a row.
const maxFileSize = 2 << 30

// File is the content of a report's file.
type File struct {
	CSV       []byte
	Signature []byte // nil unless the report came in a ZIP file that has one
}

// ReadFile reads a CSV file, or a ZIP file that contains one.
func ReadFile(in io.Reader) (File, error) {
	content, err := readLimited(in)
	if err != nil || !bytes.HasPrefix(content, []byte("PK\x03\x04")) {
		return File{CSV: content}, err
	}
	archive, err := zip.NewReader(bytes.NewReader(content), int64(len(content)))
	if err != nil {
		return File{}, errors.New("the ZIP file is incomplete or damaged; download the report again")
	}
	reports := slices.DeleteFunc(slices.Clone(archive.File), func(f *zip.File) bool {
		return path.Ext(f.Name) != ".csv" || strings.HasPrefix(f.Name, "__MACOSX/") // macOS adds these when it packs files.
	})
	if len(reports) != 1 {
		return File{}, fmt.Errorf("the file contains %d CSV files instead of one; if it is a spreadsheet, save it as CSV", len(reports))
	}
	var file File
	if file.CSV, err = unpack(reports[0]); err != nil {
		return File{}, err
	}
	if i := slices.IndexFunc(archive.File, func(f *zip.File) bool { return f.Name == reports[0].Name+SignatureSuffix }); i >= 0 {
		file.Signature, err = unpack(archive.File[i])
	}
	return file, err
}

func unpack(f *zip.File) ([]byte, error) {
	in, err := f.Open()
	if err != nil {
		return nil, err
	}
	defer in.Close()
	return readLimited(in)
}

func readLimited(in io.Reader) ([]byte, error) {
	content, err := io.ReadAll(io.LimitReader(in, maxFileSize))
	if int64(len(content)) == maxFileSize {
		return nil, fmt.Errorf("the file exceeds the limit of %d GiB", maxFileSize>>30)
	}
	return content, err
}
