package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"domicile/internal/pause"
)

const machineName = "machine"

// machine simulates the only Kubernetes node in the cluster, which runs every pod.
type machine struct {
	kube     kubernetesClient
	services *serviceSimulator
	dir      string
	fail     func(error) // aborts the test

	provisioning sync.Mutex
}

func newMachine(ctx context.Context, kube kubernetesClient, binary, dir string, fail func(error)) (*machine, error) {
	m := &machine{kube: kube, services: &serviceSimulator{kube: kube, forwarded: make(map[string]bool)}, dir: dir, fail: fail}
	return m, errors.Join(buildImage(ctx, binary, filepath.Join(dir, "image")),
		kube.post(ctx, "/api/v1/nodes", object{"metadata": object{"name": machineName}}))
}

// run polls the API server until ctx is done. It starts new pods and stops pods that are being deleted.
func (m *machine) run(ctx context.Context) error {
	cancels := make(map[string]context.CancelFunc) // by pod UID
	for pause.For(ctx, 400*time.Millisecond) == nil {
		var pods struct{ Items []pod }
		hosts, err := m.services.refresh(ctx)
		if err := errors.Join(err, m.kube.get(ctx, core+"/pods", &pods)); err != nil {
			return err
		}
		for _, p := range pods.Items {
			uid := p.Metadata.UID
			root := filepath.Join(m.dir, "pods", uid)
			if err := replaceFile(filepath.Join(root, "etc", "hosts"), hosts); err != nil {
				return err
			}
			if cancels[uid] == nil {
				var podCtx context.Context
				podCtx, cancels[uid] = context.WithCancel(ctx)
				process := &podProcess{pod: p, machine: m, root: root, number: len(cancels)}
				go func() { process.failOnError(process.run(ctx, podCtx)) }()
			}
			if p.Metadata.DeletionTimestamp != "" {
				cancels[uid]()
			}
		}
	}
	return nil
}

func replaceFile(file, content string) error {
	if old, err := os.ReadFile(file); err == nil && string(old) == content {
		return nil
	}
	err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file+".new", []byte(content), 0o644),
		os.Rename(file+".new", file))
	if err != nil {
		return fmt.Errorf("replace %s: %w", file, err)
	}
	return nil
}
