package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"domicile/internal/seal"
)

// Place is where backups are kept. A missing file is fs.ErrNotExist.
type Place interface {
	// List returns the names of the files.
	List(ctx context.Context) ([]string, error)
	// Create begins a file, which appears once it is closed without an error.
	Create(ctx context.Context, name string) (File, error)
	Open(ctx context.Context, name string) (io.ReadCloser, error)
	Delete(ctx context.Context, name string) error
	// String is how people name the place.
	String() string
}

// File is a file that is being written.
type File interface {
	io.WriteCloser
	Abort() // discards the file; does nothing after Close
}

// markName is the file that names the region and cluster that own a place.
const markName = "domicile-backups.json"

// mark is the content of that file.
type mark struct {
	Region  string `json:"region"`
	Cluster string `json:"cluster"`
}

// maxMark is how much of the file is read.
const maxMark = 4 << 10

// claim makes sure that a place is for the backups of this region and cluster, and marks a new one.
func claim(ctx context.Context, place Place, identity seal.Identity) error {
	err := compareMark(ctx, place, identity)
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	text, err := json.Marshal(mark{identity.Region, identity.Cluster})
	if err != nil {
		return err
	}
	if err := writeFile(ctx, place, markName, append(text, '\n')); err != nil {
		return fmt.Errorf("mark %s: %w", place, err)
	}
	return compareMark(ctx, place, identity) // Another region may have been faster.
}

// checkOwner is claim without writing: a place without a mark passes.
func checkOwner(ctx context.Context, place Place, identity seal.Identity) error {
	if err := compareMark(ctx, place, identity); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func compareMark(ctx context.Context, place Place, identity seal.Identity) error {
	found, err := readMark(ctx, place)
	if err != nil {
		return fmt.Errorf("read whose backups are in %s: %w", place, err)
	}
	if ours := (mark{identity.Region, identity.Cluster}); found != ours {
		return fmt.Errorf("%s has the backups of region %q cluster %s: give region %q cluster %s a place of its own",
			place, found.Region, found.Cluster, ours.Region, ours.Cluster)
	}
	return nil
}

func readMark(ctx context.Context, place Place) (m mark, err error) {
	f, err := place.Open(ctx, markName)
	if err != nil {
		return mark{}, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxMark))
	if err != nil {
		return mark{}, err
	}
	if err := json.Unmarshal(text, &m); err != nil {
		return mark{}, fmt.Errorf("%s is damaged: %w", markName, err)
	}
	return m, nil
}

func writeFile(ctx context.Context, place Place, name string, content []byte) error {
	f, err := place.Create(ctx, name)
	if err != nil {
		return err
	}
	defer f.Abort()
	if _, err := f.Write(content); err != nil {
		return err
	}
	return f.Close()
}
