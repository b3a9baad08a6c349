package storage

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"domicile/internal/newfile"
	"domicile/internal/seal"
)

const (
	nodeFile       = "node.json"
	nodeFileFormat = 1

	// restoringFile is the temporary name of node.json during a restore. A node cannot start while the file has this
	// name.
	restoringFile = "node.json.restoring"
)

// NodeFile is the content of node.json. It identifies the node that owns a data directory.
type NodeFile struct {
	Format      int       `json:"format"`
	Region      string    `json:"region"`
	Cluster     string    `json:"cluster"`
	Node        string    `json:"node"`
	Incarnation string    `json:"incarnation"` // random; changes when a node loses its data directory
	Created     time.Time `json:"created"`
}

// LoadNodeFile reads node.json from the data directory. On the first start, it creates the directory and the file. Call
// it before Open. It returns an error if the directory belongs to another region, cluster or node, or if it contains a
// log but no node.json.
func LoadNodeFile(dir string, id seal.Identity) (incarnation string, created bool, err error) {
	if isAbandoned(dir) {
		if err := moveAbandonedData(dir); err != nil {
			return "", false, fmt.Errorf("cannot move the data of an unfinished join aside: %w", err)
		}
	}
	path := filepath.Join(dir, nodeFile)
	raw, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		record, err := createNodeFile(dir, id)
		if err != nil {
			return "", false, fmt.Errorf("create %s: %w", path, err)
		}
		return record.Incarnation, true, nil
	}
	if err != nil {
		return "", false, fmt.Errorf("cannot read the node file: %w", err)
	}
	record, err := parseNodeFile(raw)
	if err != nil {
		return "", false, fmt.Errorf("read %s: %w", path, err)
	}
	if err := record.checkIdentity(id); err != nil {
		return "", false, fmt.Errorf("%s: %w", dir, err)
	}
	return record.Incarnation, false, nil
}

func parseNodeFile(raw []byte) (NodeFile, error) {
	var record NodeFile
	decoder := json.NewDecoder(bytes.NewReader(raw))
	if err := decoder.Decode(&record); err != nil {
		return record, fmt.Errorf("the file is damaged (%w). Restore the file from a copy, or empty the data directory and let this node rejoin the cluster", err)
	}
	if record.Format != nodeFileFormat {
		return record, fmt.Errorf("the file uses format version %d, but this release supports only version %d. Use the release that wrote the file, or a newer one", record.Format, nodeFileFormat)
	}
	if record.Incarnation == "" {
		return record, errors.New("the incarnation ID is missing. Restore the file from a copy, or empty the data directory and let this node rejoin the cluster")
	}
	return record, nil
}

// checkIdentity returns an error if the data directory does not belong to the node with the given identity.
func (f NodeFile) checkIdentity(id seal.Identity) error {
	const advice = "configure the node with its own data directory and certificate"
	switch {
	case f.Region != id.Region:
		return fmt.Errorf("this data directory belongs to region %q, but the node's certificate is for region %q; %s",
			f.Region, id.Region, advice)
	case f.Cluster != id.Cluster:
		return fmt.Errorf("this data directory belongs to cluster %s, but the node's certificate is for cluster %s; %s",
			f.Cluster, id.Cluster, advice)
	case f.Node != id.Node:
		return fmt.Errorf("this data directory belongs to node %q, but the node's certificate is for node %q; %s",
			f.Node, id.Node, advice)
	}
	return nil
}

// ReadNodeFile reads the node.json of a data directory, even if a restore of the directory was interrupted. It returns
// an error if the directory belongs to another region or cluster, but accepts any node name.
func ReadNodeFile(dir string, id seal.Identity) (NodeFile, error) {
	raw, err := os.ReadFile(filepath.Join(dir, nodeFile))
	if errors.Is(err, os.ErrNotExist) {
		raw, err = os.ReadFile(filepath.Join(dir, restoringFile))
	}
	if errors.Is(err, os.ErrNotExist) {
		return NodeFile{}, fmt.Errorf("%s is not a node's data directory: %s is missing", dir, nodeFile)
	}
	if err != nil {
		return NodeFile{}, fmt.Errorf("cannot read the node file: %w", err)
	}
	record, err := parseNodeFile(raw)
	if err != nil {
		return NodeFile{}, fmt.Errorf("read %s: %w", filepath.Join(dir, nodeFile), err)
	}
	id.Node = record.Node
	if err := record.checkIdentity(id); err != nil {
		return NodeFile{}, fmt.Errorf("%s: %w", dir, err)
	}
	return record, nil
}

// DisableNodeFile renames node.json, so that no node can start from the data directory until NodeFile.Write creates the
// file again.
func DisableNodeFile(dir string) error {
	err := os.Rename(filepath.Join(dir, nodeFile), filepath.Join(dir, restoringFile))
	if err != nil && !errors.Is(err, os.ErrNotExist) { // an interrupted restore may have renamed it already
		return err
	}
	return newfile.SyncDirectory(dir)
}

func createNodeFile(dir string, id seal.Identity) (NodeFile, error) {
	record := NewNodeFile(id)
	if err := checkDirectoryIsNew(dir); err != nil {
		return record, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return record, err
	}
	return record, record.Write(dir)
}

// checkDirectoryIsNew checks that a directory without node.json is really new. It returns an error if the directory
// contains a log or an interrupted restore.
func checkDirectoryIsNew(dir string) error {
	if _, err := os.Stat(filepath.Join(dir, restoringFile)); err == nil {
		return errors.New("a restore was interrupted, and this directory may hold the only copy of the region's data. Run 'domicile restore --from-data' to repeat the restore")
	}
	if _, err := os.Stat(filepath.Join(dir, boltFile)); err == nil && !isAbandoned(dir) {
		return fmt.Errorf("the directory contains a log (%s) from an unknown node. Restore %s from a copy, or empty the directory and let this node rejoin the cluster",
			boltFile, nodeFile)
	}
	return nil
}

// NewNodeFile returns a NodeFile with a new random incarnation. Call Write to store it.
func NewNodeFile(id seal.Identity) NodeFile {
	return NodeFile{
		Format:      nodeFileFormat,
		Region:      id.Region,
		Cluster:     id.Cluster,
		Node:        id.Node,
		Incarnation: seal.NewID(),
		Created:     time.Now().UTC().Truncate(time.Second),
	}
}

// Write durably writes node.json to the data directory dir, replacing any existing file.
func (f NodeFile) Write(dir string) error {
	raw, err := json.MarshalIndent(f, "", "  ")
	if err != nil {
		return err
	}
	if err := newfile.Write(filepath.Join(dir, nodeFile), append(raw, '\n')); err != nil {
		return err
	}
	if err := os.Remove(filepath.Join(dir, restoringFile)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
