package storage

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"domicile/internal/newfile"
)

const exclusionFile = "excluded.json"

// Exclusion records that a node's data differs from the majority's, so that the node stays out of service after a
// restart.
type Exclusion struct {
	// Incarnation is the random ID from node.json at the time the node was excluded. Restoring from this directory
	// generates a new ID, which ends the exclusion.
	Incarnation string    `json:"incarnation"`
	Time        time.Time `json:"time"`
	Reason      string    `json:"reason"`
}

// Write stores the exclusion in a data directory.
func (e Exclusion) Write(dir string) error {
	raw, err := json.MarshalIndent(e, "", "  ")
	if err != nil {
		return err
	}
	return newfile.Write(filepath.Join(dir, exclusionFile), append(raw, '\n'))
}

// ReadExclusion returns the exclusion stored in dir, or nil if there is none for the given incarnation of the node.
func ReadExclusion(dir, incarnation string) (*Exclusion, error) {
	path := filepath.Join(dir, exclusionFile)
	raw, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var e Exclusion
	if err == nil {
		err = json.Unmarshal(raw, &e)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w. This node was excluded from its region and must be replaced", path, err)
	}
	if e.Incarnation != incarnation {
		return nil, nil
	}
	return &e, nil
}
