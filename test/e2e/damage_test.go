package e2e

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"domicile/test/region"
	"domicile/test/wait"
)

func TestDamagedLog_stopsTheNodeWithOneLineUntilItRejoins(t *testing.T) {
	t.Parallel()
	r := startRegion(t, nil)
	node := r.Nodes[2]
	mustSucceed(t, r.AwaitVoters(t.Context()))
	mustSucceed(t, node.Stop())
	path := filepath.Join(node.DataDir(), "raft.db")
	intact, err := os.ReadFile(path)
	mustSucceed(t, err)
	zeroed := bytes.Clone(intact)
	clear(zeroed[2*os.Getpagesize():])
	for name, damage := range map[string]func() error{
		"zeroed":    func() error { return os.WriteFile(path, zeroed, 0o600) },
		"truncated": func() error { return os.WriteFile(path, intact[:3*os.Getpagesize()], 0o600) },
		"emptied":   func() error { return os.WriteFile(path, nil, 0o600) },
		"deleted":   func() error { return os.Remove(path) },
	} {
		mustSucceed(t, errors.Join(damage(), os.Remove(node.LogFile()), node.Start()))
		exit, err := node.Wait(wait.Timeout)
		mustSucceed(t, err)
		log, err := os.ReadFile(node.LogFile())
		mustSucceed(t, err)
		if text := string(log); exit == nil || !strings.Contains(text, path+" is damaged") || strings.Contains(text, "goroutine") {
			t.Errorf("with a %s file, the node exited with %v:\n%s", name, exit, log)
		}
	}
	mustSucceed(t, os.Rename(node.DataDir(), node.DataDir()+".damaged"))
	mustSucceed(t, r.StartNodes(t.Context(), node))
	mustSucceed(t, r.AwaitVoters(t.Context()))
}

func TestDoctor_reportsRepeatedUncleanExits(t *testing.T) {
	t.Parallel()
	r := startRegion(t, func(o *region.Options) { o.Size = 1 })
	node := r.Nodes[0]
	for _, end := range []func() error{node.Kill, node.Stop, node.Kill, node.Kill} {
		mustSucceed(t, end())
		mustSucceed(t, r.StartNodes(t.Context(), node))
	}
	err := region.RunBinary(t.Context(), binary, "doctor", "--url", node.URL, "--token-file", r.OperatorTokenFile())
	if err == nil || !strings.Contains(err.Error(), "exited 3 times in the last hour") {
		t.Errorf("doctor ended with %v", err)
	}
}
