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

// ReadFile reads a CSV file, or a ZIP file that contains one. It refuses a ZIP file with other files, which would seem to be signed too.
func ReadFile(in io.Reader) (File, error) {
	content, err := readLimited(in)
	if err != nil || !bytes.HasPrefix(content, []byte("PK\x03\x04")) {
		return File{CSV: content}, err
	}
	archive, err := zip.NewReader(bytes.NewReader(content), int64(len(content)))
	if err != nil {
		return File{}, errors.New("the ZIP file is incomplete or damaged; download the report again")
	}
	files := slices.DeleteFunc(slices.Clone(archive.File), isFolderMetadata)
	i := slices.IndexFunc(files, func(f *zip.File) bool { return path.Ext(f.Name) == ".csv" })
	if i < 0 {
		return File{}, errors.New("the file contains no CSV file; if it is a spreadsheet, save it as CSV")
	}
	var file File
	report := files[i]
	for _, f := range files {
		switch {
		case f == report:
			file.CSV, err = unpack(f)
		case f.Name == report.Name+SignatureSuffix && file.Signature == nil:
			file.Signature, err = unpack(f)
		default:
			err = fmt.Errorf("the ZIP file contains %q besides the report and its signature; use the ZIP file that you downloaded", f.Name)
		}
		if err != nil {
			return File{}, err
		}
	}
	return file, nil
}

// isFolderMetadata reports whether an entry was added by a program that packed an unpacked report again, as macOS does.
func isFolderMetadata(f *zip.File) bool {
	name := path.Base(f.Name)
	return strings.HasSuffix(f.Name, "/") || name == ".DS_Store" || strings.HasPrefix(name, "._")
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
