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

// revokeCertificateAndRestartFollower revokes the certificate of a running follower, and then restarts the follower
// with an empty disk. The follower keeps using the old CA file, as an attacker would. It must not receive any data
// until it has a new certificate.
func revokeCertificateAndRestartFollower(ctx context.Context, t *trial) error {
	leader, err := t.cluster.findLeader(ctx)
	if err != nil {
		return err
	}
	r, tn := t.cluster.region, t.cluster.nodesExcept(leader)[t.rng.IntN(2)]
	node := tn.node
	t.beginFault(tn, faultCrash)
	file := filepath.Join(node.Dir(), "domicile.yaml")
	stolen := filepath.Join(node.Dir(), "stolen-ca.pem")
	original, readErr := os.ReadFile(file)
	ca, err := os.ReadFile(r.PKIFile("ca.pem"))
	err = errors.Join(readErr, err, os.WriteFile(stolen, ca, 0o600),
		os.WriteFile(file, []byte(strings.ReplaceAll(string(original), r.PKIFile("ca.pem"), stolen)), 0o600),
		region.RunBinary(ctx, r.Binary, "pki", "revoke", "--yes", r.PKIFile(node.Name+".pem"), "--dir", r.PKIFile("")),
		sleep(ctx, 4*time.Second))
	if err != nil {
		return err
	}
	before, _ := node.FetchStatus(ctx)
	_ = sleep(ctx, time.Second)
	if now, err := node.FetchStatus(ctx); err != nil || now.Seq != before.Seq {
		return errors.Join(fmt.Errorf("a revoked node advanced from seq %d to %d", before.Seq, now.Seq), err)
	}
	if err := errors.Join(node.Kill(), os.RemoveAll(node.DataDir()), tn.start(), sleep(ctx, 5*time.Second)); err != nil {
		return err
	}
	if now, err := node.FetchStatus(ctx); err != nil || now.Seq != 0 || now.Leader != "" {
		return errors.Join(fmt.Errorf("a revoked node rejoined the cluster: %+v", now), err)
	}
	t.stopMeasuring()
	return errors.Join(node.Kill(), os.WriteFile(file, original, 0o600),
		region.RunBinary(ctx, r.Binary, "pki", "node", "--replace", "--dir", r.PKIFile(""), "--node", node.Name, "--host",
			r.Hosts[tn.index]))
}
