package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"time"

	"domicile/internal/seal"
	"domicile/test/bench/model"
	"domicile/test/region"
)

func defaultModelCache() string {
	dir, err := os.UserCacheDir()
	if err != nil {
		dir = os.TempDir()
	}
	return filepath.Join(dir, "domicile-bench")
}

// modelHost starts regions from models, and plays their identity providers and webhook receivers.
type modelHost struct {
	dir    string // for the regions
	keys   string // directory with the keys that all regions share, because the cached ledgers are sealed with them
	cache  model.Cache
	server *fakeIdentityProvider
}

// modelRegion describes the model that a region was restored from.
type modelRegion struct {
	*model.Model
	model.Counts
	server *fakeIdentityProvider
	warm   map[*model.Organization]bool // the organizations whose provider's documents the nodes have fetched
}

// startModelHost returns a host, which the caller must close. The server's port is fixed, because the cached ledgers contain it.
func startModelHost(ctx context.Context, s settings, dir string) (*modelHost, error) {
	owner, err := region.Prepare(ctx, region.Options{Binary: s.binary, Dir: s.modelCache, ID: model.Region, Size: 1})
	if err != nil {
		return nil, err
	}
	node := owner.Nodes[0].Name
	credentials, err := seal.LoadPeerCredentials(owner.PKIFile(node+".pem"), owner.PKIFile(node+".key"), owner.PKIFile("ca.pem"))
	if err != nil {
		return nil, fmt.Errorf("%w; delete %s to start over", err, s.modelCache)
	}
	keyring, err := seal.LoadKeyring(owner.PKIFile("keyring.json"))
	if err != nil {
		return nil, err
	}
	server, err := startIdentityProvider(region.LoopbackAddress(s.modelPort))
	if err != nil {
		return nil, fmt.Errorf("%w; choose another -model-port", err)
	}
	return &modelHost{dir: dir, keys: owner.PKIFile(""), server: server, cache: model.Cache{
		Dir: s.modelCache, Identity: credentials.Identity(), Keyring: keyring, Clock: time.Now, Progress: os.Stderr,
	}}, nil
}

func (h *modelHost) close() { _ = h.server.server.Close() }

// modelDocument returns the document of the other benchmarks' users, with the model's placeholders.
func modelDocument() []byte {
	return []byte(strings.NewReplacer(
		"bench.example", model.DomainPlaceholder, "Person "+model.NamePlaceholder, model.DisplayNamePlaceholder,
		"Principal Engineer of Things", model.TitlePlaceholder,
	).Replace(string(userDocument(model.NamePlaceholder))))
}

// start builds or continues a model, and restores a region from it as an operator would. The target's organization is the largest.
// If the target is not nil, the caller must close it even if there is an error.
func (h *modelHost) start(ctx context.Context, r release, shape model.Shape, options region.Options) (*benchmarkTarget, error) {
	m, err := model.New(shape, h.server.url, modelDocument())
	if err != nil {
		return nil, err
	}
	return h.startModel(ctx, r, m, options)
}

// startModel is like start, for a model that the caller has made.
func (h *modelHost) startModel(ctx context.Context, r release, m *model.Model, options region.Options) (*benchmarkTarget, error) {
	dir, err := os.MkdirTemp(h.dir, "model-")
	if err != nil {
		return nil, err
	}
	cache := h.cache
	if !m.Shape.SignIns || m.Shape.LogsOnly {
		cache.Dir = dir // Such a model is quick to build, or cannot be continued.
	}
	backup, counts, err := cache.Backup(ctx, m, r.level)
	if err != nil {
		return nil, err
	}
	debug.FreeOSMemory() // The nodes need the memory that the ledger had.
	if err := copyFiles(h.keys, filepath.Join(dir, "pki")); err != nil {
		return nil, err
	}
	options.Binary, options.Dir, options.ID = r.binary, dir, model.Region
	restored, err := region.Prepare(ctx, options)
	if err != nil {
		return nil, err
	}
	largest := m.Organizations[0]
	p := &benchmarkTarget{
		Region: restored, org: region.Organization{ID: string(largest.ID), Slug: largest.Slug, Token: largest.Token},
		model: &modelRegion{m, counts, h.server, make(map[*model.Organization]bool)}, label: r.label, results: results{},
	}
	return p, p.restore(ctx, backup)
}

// restore restores the first node from a backup, lets the others join it, and ends quiet mode.
func (p *benchmarkTarget) restore(ctx context.Context, backup string) error {
	began := time.Now()
	if err := p.Nodes[0].Restore(ctx, backup); err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "%srestored %d organizations in %.1f s\n", p.label, p.model.Shape.Organizations, time.Since(began).Seconds())
	ctx, cancel := context.WithTimeout(ctx, restartTimeout)
	defer cancel()
	for _, node := range p.Nodes {
		if err := node.Start(); err != nil {
			return err
		}
		if err := node.AwaitReady(ctx); err != nil {
			return err
		}
	}
	if err := p.AwaitSigningKeys(ctx); err != nil {
		return err
	}
	return p.runCLI(ctx, "quiet", "end", "--yes")
}

// copyFiles copies the files of a directory, so that only their owner can read the copies.
func copyFiles(from, to string) error {
	entries, err := os.ReadDir(from)
	err = errors.Join(err, os.MkdirAll(to, 0o700))
	for _, entry := range entries {
		content, readErr := os.ReadFile(filepath.Join(from, entry.Name()))
		err = errors.Join(err, readErr, os.WriteFile(filepath.Join(to, entry.Name()), content, 0o600))
	}
	return err
}
