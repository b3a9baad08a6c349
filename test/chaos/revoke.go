package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"domicile/test/region"
)

// returnRevoked revokes the certificate of a running follower, which then comes back with an empty disk. Like a thief, it keeps the CA file of
// before. It gets nothing until it has a new certificate.
func returnRevoked(ctx context.Context, t *trial) error {
	leader, err := t.side.leader(ctx)
	if err != nil {
		return err
	}
	r, p := t.side.region, t.side.others(leader)[t.rng.IntN(2)]
	node := p.node
	t.strike(p, vanishes)
	file, stolen := filepath.Join(node.Dir(), "domicile.yaml"), filepath.Join(node.Dir(), "stolen-ca.pem")
	honest, unread := os.ReadFile(file)
	ca, err := os.ReadFile(r.PKI("ca.pem"))
	err = errors.Join(unread, err, os.WriteFile(stolen, ca, 0o600), os.WriteFile(file, []byte(strings.ReplaceAll(string(honest), r.PKI("ca.pem"), stolen)), 0o600),
		region.Run(ctx, r.Binary, "pki", "revoke", "--yes", r.PKI(node.Name+".pem"), "--dir", r.PKI("")), rest(ctx, 4*time.Second))
	if err != nil {
		return err
	}
	before, _ := node.Status(ctx)
	_ = rest(ctx, time.Second)
	if now, err := node.Status(ctx); err != nil || now.Seq != before.Seq {
		return errors.Join(fmt.Errorf("a revoked node went on from seq %d to %d", before.Seq, now.Seq), err)
	}
	if err := errors.Join(node.Kill(), os.RemoveAll(node.Data()), p.start(), rest(ctx, 5*time.Second)); err != nil {
		return err
	}
	if now, err := node.Status(ctx); err != nil || now.Seq != 0 || now.Leader != "" {
		return errors.Join(fmt.Errorf("a revoked node came back: %+v", now), err)
	}
	t.observed()
	return errors.Join(node.Kill(), os.WriteFile(file, honest, 0o600),
		region.Run(ctx, r.Binary, "pki", "node", "--replace", "--dir", r.PKI(""), "--node", node.Name, "--host", r.Hosts[p.index]))
}
