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

// Location is where backups are kept. A missing file is fs.ErrNotExist.
type Location interface {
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

// ownerFileName is the file that names the region and cluster that own a place.
const ownerFileName = "domicile-backups.json"

// locationOwner is the content of that file.
type locationOwner struct {
	Region  string `json:"region"`
	Cluster string `json:"cluster"`
}

// maxOwnerFileSize is how much of the file is read.
const maxOwnerFileSize = 4 << 10

// claimLocation makes sure that a place is for the backups of this region and cluster, and marks a new one.
func claimLocation(ctx context.Context, location Location, identity seal.Identity) error {
	err := compareOwner(ctx, location, identity)
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	text, err := json.Marshal(locationOwner{identity.Region, identity.Cluster})
	if err != nil {
		return err
	}
	if err := writeFile(ctx, location, ownerFileName, append(text, '\n')); err != nil {
		return fmt.Errorf("mark %s: %w", location, err)
	}
	return compareOwner(ctx, location, identity) // Another region may have been faster.
}

// checkOwner is claim without writing: a place without a mark passes.
func checkOwner(ctx context.Context, location Location, identity seal.Identity) error {
	if err := compareOwner(ctx, location, identity); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func compareOwner(ctx context.Context, location Location, identity seal.Identity) error {
	found, err := readOwner(ctx, location)
	if err != nil {
		return fmt.Errorf("read whose backups are in %s: %w", location, err)
	}
	if want := (locationOwner{identity.Region, identity.Cluster}); found != want {
		return fmt.Errorf("%s has the backups of region %q cluster %s: give region %q cluster %s a place of its own",
			location, found.Region, found.Cluster, want.Region, want.Cluster)
	}
	return nil
}

func readOwner(ctx context.Context, location Location) (owner locationOwner, err error) {
	f, err := location.Open(ctx, ownerFileName)
	if err != nil {
		return locationOwner{}, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxOwnerFileSize))
	if err != nil {
		return locationOwner{}, err
	}
	if err := json.Unmarshal(text, &owner); err != nil {
		return locationOwner{}, fmt.Errorf("%s is damaged: %w", ownerFileName, err)
	}
	return owner, nil
}

func writeFile(ctx context.Context, location Location, name string, content []byte) error {
	f, err := location.Create(ctx, name)
	if err != nil {
		return err
	}
	defer f.Abort()
	if _, err := f.Write(content); err != nil {
		return err
	}
	return f.Close()
}
