package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"domicile/internal/newfile"
)

// writeOutput calls write with the file at path, or with standard output if path is "-". It returns a writer for status
// messages: standard error if the data went to standard output, and standard output otherwise.
func writeOutput(cmd *cobra.Command, path string, write func(io.Writer) error) (messages io.Writer, err error) {
	if path == "-" || isSameFile(path, cmd.OutOrStdout()) {
		return cmd.ErrOrStderr(), write(cmd.OutOrStdout())
	}
	return cmd.OutOrStdout(), WriteFile(cmd.Context(), path, write)
}

// isSameFile reports whether path and an open stream refer to the same file. For example, /dev/stdout is the same file
// as standard output.
func isSameFile(path string, stream any) bool {
	file, ok := stream.(*os.File)
	if !ok {
		return false
	}
	pathInfo, err := os.Stat(path)
	if err != nil {
		return false
	}
	streamInfo, err := file.Stat()
	return err == nil && os.SameFile(pathInfo, streamInfo)
}

// WriteFile creates a file that only its owner can read, and calls the given function to fill it. The data goes to a
// temporary file that is then renamed, so a failure leaves no partial file and preserves any existing one. Pipes,
// devices and other special files are written directly instead. If path is a symbolic link, the link is kept and its
// target is replaced.
func WriteFile(ctx context.Context, path string, write func(io.Writer) error) error {
	info, err := os.Stat(path)
	switch {
	case err == nil && !info.Mode().IsRegular():
		return writeSpecialFile(ctx, path, write)
	case err == nil:
		if path, err = filepath.EvalSymlinks(path); err != nil {
			return err
		}
	case !errors.Is(err, os.ErrNotExist):
		return err
	default:
		if _, err := os.Lstat(path); err == nil {
			return fmt.Errorf("%s is a symbolic link to a file that does not exist", path)
		}
	}
	f, err := newfile.Create(path)
	if err != nil {
		return err
	}
	defer f.Abort()
	if err := write(f); err != nil {
		return err
	}
	if err := f.Close(); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// WriteBytes is like WriteFile, but writes content that is already in memory.
func WriteBytes(ctx context.Context, path string, content []byte) error {
	return WriteFile(ctx, path, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// writeSpecialFile writes to an existing special file, such as a pipe or device. For a pipe, it blocks until there is a
// reader or ctx is canceled.
func writeSpecialFile(ctx context.Context, path string, write func(io.Writer) error) error {
	type openResult struct {
		file *os.File
		err  error
	}
	ready := make(chan openResult, 1)
	go func() {
		file, err := os.OpenFile(path, os.O_WRONLY, 0)
		ready <- openResult{file, err}
	}()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case result := <-ready:
		if result.err != nil {
			return result.err
		}
		return errors.Join(write(result.file), result.file.Close())
	}
}

// outputDir is a directory that a command is writing. Its files keep temporary names until all of them are complete.
type outputDir struct {
	path  string
	files []outputFile
}

type outputFile struct {
	*newfile.File
	path string
}

// writeOutputDir calls the write function to fill a new or empty directory. On failure, it removes the files written so
// far. The directory is removed too, unless it already existed.
func writeOutputDir(path string, write func(*outputDir) error) (err error) {
	mkdirErr := os.Mkdir(path, 0o700)
	if mkdirErr != nil && !errors.Is(mkdirErr, os.ErrExist) {
		return mkdirErr
	}
	if entries, err := os.ReadDir(path); err != nil || len(entries) > 0 {
		return fmt.Errorf("%s already exists and is not an empty directory; choose another name", path)
	}
	d := &outputDir{path: path}
	defer func() {
		if err == nil {
			return
		}
		for _, file := range d.files {
			file.Abort()
			_ = os.Remove(file.path) // in case it was already renamed to its final name
		}
		if mkdirErr == nil {
			_ = os.Remove(path)
		}
	}()
	if err := write(d); err != nil {
		return err
	}
	for _, file := range d.files {
		if err := file.Close(); err != nil {
			return fmt.Errorf("write %s: %w", file.path, err)
		}
	}
	return nil
}

// create starts a new file in the directory and returns a writer for it.
func (d *outputDir) create(name string) (io.Writer, error) {
	path := filepath.Join(d.path, name)
	file, err := newfile.Create(path)
	if err == nil {
		d.files = append(d.files, outputFile{file, path})
	}
	return file, err
}

// openFileOrStdin opens the file at path, or returns stdin if path is "-". There is no size limit.
func openFileOrStdin(path string, stdin io.Reader) (io.ReadCloser, error) {
	if path == "-" {
		return io.NopCloser(stdin), nil
	}
	return os.Open(path)
}
