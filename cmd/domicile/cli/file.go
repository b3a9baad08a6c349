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

// writeOutput calls write with the file that a flag names, "-" for standard output. It returns the writer for the command's messages:
// standard error, if the file goes to standard output.
func writeOutput(cmd *cobra.Command, path string, write func(io.Writer) error) (messages io.Writer, err error) {
	if path == "-" || isSameFile(path, cmd.OutOrStdout()) {
		return cmd.ErrOrStderr(), write(cmd.OutOrStdout())
	}
	return cmd.OutOrStdout(), WriteFile(cmd.Context(), path, write)
}

// isSameFile reports whether a path is another name of a stream, as /dev/stdout is.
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

// WriteFile calls write to fill a file that only its owner can read. It writes a temporary file and renames it, so the path always has
// a complete file, and an older one stays if write fails. A pipe, a device or another special file is written to, never replaced. A
// symbolic link stays, and points to the new file.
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
			return fmt.Errorf("%s is a link to what does not exist", path)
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

// WriteBytes is WriteFile for data in memory.
func WriteBytes(ctx context.Context, path string, content []byte) error {
	return WriteFile(ctx, path, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// writeSpecialFile writes to an existing special file. Opening a pipe blocks until it has a reader; an interrupt ends that wait.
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

// outputDir is a new directory whose files appear together, once all of them are complete.
type outputDir struct {
	path  string
	files []outputFile
}

type outputFile struct {
	*newfile.File
	path string
}

// writeOutputDir calls write to fill a new or empty directory. If that fails, the directory is left empty.
func writeOutputDir(path string, write func(*outputDir) error) (err error) {
	mkdirErr := os.Mkdir(path, 0o700)
	if mkdirErr != nil && !errors.Is(mkdirErr, os.ErrExist) {
		return mkdirErr
	}
	if entries, err := os.ReadDir(path); err != nil || len(entries) > 0 {
		return fmt.Errorf("%s is there already, and is no empty directory: choose another name", path)
	}
	f := &outputDir{path: path}
	defer func() {
		if err == nil {
			return
		}
		for _, file := range f.files {
			file.Abort()
			_ = os.Remove(file.path) // had its name already
		}
		if mkdirErr == nil {
			_ = os.Remove(path)
		}
	}()
	if err := write(f); err != nil {
		return err
	}
	for _, file := range f.files {
		if err := file.Close(); err != nil {
			return fmt.Errorf("write %s: %w", file.path, err)
		}
	}
	return nil
}

// create begins a file.
func (f *outputDir) create(name string) (io.Writer, error) {
	path := filepath.Join(f.path, name)
	file, err := newfile.Create(path)
	if err == nil {
		f.files = append(f.files, outputFile{file, path})
	}
	return file, err
}

// openFileOrStdin opens a file of any size, or returns standard input for "-".
func openFileOrStdin(path string, stdin io.Reader) (io.ReadCloser, error) {
	if path == "-" {
		return io.NopCloser(stdin), nil
	}
	return os.Open(path)
}
