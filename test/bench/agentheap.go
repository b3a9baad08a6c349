package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"domicile/cluster/storage"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/collections"
	"domicile/internal/seal"
)

// compareSessionHeaps prints the heap of an agent grant and of a browser session, with their indexes. It loads the region's backup
// into this process, with and without them. On a node, their events and log entries would count too.
func (p *benchmarkTarget) compareSessionHeaps(ctx context.Context, w io.Writer) error {
	view, err := p.loadBackup(ctx)
	if err != nil {
		return err
	}
	grant, err := p.measureSessionHeap(view, (*directory.Session).IsAgentGrant)
	if err != nil {
		return err
	}
	session, err := p.measureSessionHeap(view, func(s *directory.Session) bool { return !s.IsAgentGrant() })
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "\nLive heap of an idle agent grant: %.0f B, or %.2f times the %.0f B of a public application's session, wanted %s\n",
		grant, grant/session, session, agentHeapGoal.evaluate(grant/session))
	return err
}

func (p *benchmarkTarget) loadBackup(ctx context.Context) (*state.View, error) {
	path := filepath.Join(p.Dir, "backup")
	if err := p.runCLI(ctx, "backup", "create", "--out", path); err != nil {
		return nil, err
	}
	keyring, err := seal.LoadKeyring(p.PKIFile("keyring.json"))
	if err != nil {
		return nil, err
	}
	backup, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	label, err := storage.ReadBackupLabel(bytes.NewReader(backup))
	if err != nil {
		return nil, err
	}
	identity := seal.Identity{Region: label.Region, Cluster: label.Cluster}
	view, _, err := storage.LoadBackup(bytes.NewReader(backup), keyring, identity, state.WithoutLogRows)
	return view, err
}

// measureSessionHeap returns the heap that each matching session takes. Every user must have one.
func (p *benchmarkTarget) measureSessionHeap(view *state.View, matches func(*directory.Session) bool) (float64, error) {
	s, with, err := reloadState(view)
	if err != nil {
		return 0, err
	}
	o, _ := s.WritableOrganization(directory.OrganizationID(p.org.ID))
	sessions := slices.Collect(collections.Filter(o.Sessions(), matches))
	if len(sessions) != agentUsers {
		return 0, fmt.Errorf("found %d sessions of one kind, want %d", len(sessions), agentUsers)
	}
	for _, session := range sessions {
		state.Sessions.Delete(o, session)
	}
	_, without, err := reloadState(s.Publish())
	return (with - without) / agentUsers, err
}

// reloadState reads a snapshot of the view, and returns the new state and its heap.
func reloadState(view *state.View) (*state.State, float64, error) {
	var snapshot bytes.Buffer
	if err := view.WriteSnapshot(&snapshot); err != nil {
		return nil, 0, err
	}
	before := measureOwnHeap()
	s, err := state.Restore(&snapshot, view.Identity(), levels.Max)
	after := measureOwnHeap()
	runtime.KeepAlive(view)
	runtime.KeepAlive(&snapshot)
	return s, after - before, err
}

func measureOwnHeap() float64 {
	runtime.GC()
	runtime.GC() // Pools are empty only after the second collection.
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return float64(stats.HeapAlloc)
}
