package alerts

import (
	"errors"
	"net/http"
	"path/filepath"
	"testing"

	"domicile/cluster/backup/backuptest"
	"domicile/cmd/domicile/node/config"
	"domicile/test/region"
)

const noLeader, notReady = "DomicileNoLeader", "DomicileMajorityNotReady"

func killNodes(t *testing.T) []timeline {
	r := startRegion(t, region.Options{})
	healthy := r.scrapeHealthy()
	check(t, r.Nodes[0].Kill())
	oneDown := r.scrapeWhen(sumIs(ready, 2), sumIs(hasLeader, 2))
	check(t, r.Nodes[1].Kill())
	twoDown := r.scrapeWhen(sumIs(ready, 0), sumIs(hasLeader, 0))
	check(t, r.Nodes[2].Kill())
	allDown := r.scrapeNow()
	check(t, r.StartNodes(t.Context(), r.Nodes...))
	return []timeline{{
		healthy.lasting(longEnough), oneDown.lasting(longEnough), twoDown.lasting(2, noLeader, notReady),
		allDown.lasting(longEnough, "DomicileNothingScraped"), r.scrapeHealthy().lasting(1),
	}}
}

// failRequests acts as a load balancer that keeps sending requests to an excluded node. It scrapes after each request
// instead of repeating a scrape, because the alert needs counters that rise.
func failRequests(t *testing.T) []timeline {
	const nodeExcluded = "DomicileNodeExcluded us-3"
	r := startRegion(t, region.Options{})
	traffic := func(node *region.Node, wantStatus, readyNodes int, pages ...string) phase {
		p := phase{pages: pages}
		for range longEnough + 1 {
			status, body, err := region.SendJSONRequest(t.Context(), r.Client, http.MethodGet,
				node.URL+"/api/v1/organizations/missing", r.Operator, "", nil)
			if status != wantStatus {
				t.Fatalf("%s returned status %d, want %d: %s %v", node.Name, status, wantStatus, body, err)
			}
			p.minutes = append(p.minutes, r.scrapeWhen(sumIs(ready, readyNodes), hasOneLeader))
		}
		return p
	}
	clientErrors := traffic(r.Nodes[2], http.StatusNotFound, 3)
	r.corruptLedgers(changeChecksum, r.Nodes[2])
	r.scrapeWhen(sumIs(excluded, 1), sumIs(ready, 2))
	return []timeline{{
		clientErrors,
		traffic(r.Nodes[2], http.StatusServiceUnavailable, 2, "DomicileFailingRequests", nodeExcluded),
		traffic(r.Nodes[0], http.StatusNotFound, 2, nodeExcluded),
	}}
}

func interruptMove(t *testing.T) []timeline {
	const frozenOrganizations = "domicile_cluster_frozen_organizations"
	r, destination := startRegion(t, region.Options{Size: 1}), startRegion(t, region.Options{Size: 1})
	org, err := r.NewOrganization(t.Context(), r.Nodes[0], "acme", "")
	check(t, err)
	check(t, r.PrepareMove(t.Context(), org, destination.Region))
	consented := r.scrapeHealthy()
	check(t, r.CallAdmin(t.Context(), r.Nodes[0], http.MethodPost, "/organizations/"+org.ID+"/move/freeze", nil, nil))
	frozen := r.scrapeHealthy(sumIs(frozenOrganizations, 1))
	check(t, r.CallAdmin(t.Context(), r.Nodes[0], http.MethodPost, "/organizations/"+org.ID+"/move/unfreeze", nil, nil))
	return []timeline{{
		consented.lasting(longEnough), frozen.lasting(2), frozen.lasting(longEnough, "DomicileOrganizationFrozen"),
		r.scrapeHealthy(sumIs(frozenOrganizations, 0)).lasting(1),
	}}
}

// denyBucketAccess blocks backups for both reasons: the node cannot check the bucket, and later finds out that it has
// founded an empty region in place of the one whose backups are there.
func denyBucketAccess(t *testing.T) []timeline {
	const page = "DomicileBackupBlocked"
	bucket, secret := backuptest.New(t, backuptest.Options{}), filepath.Join(t.TempDir(), "secret")
	_, err := region.LoadOrCreateSecret(secret)
	check(t, err)
	r := startRegion(t, region.Options{Size: 1, Configure: func(_ int, c *config.Config) {
		c.Backup = config.Backup{
			To: "s3://backups/us", S3: config.S3{Endpoint: bucket.URL, AccessKey: backuptest.AccessKey, SecretKeyFile: secret},
		}
	}})
	node := r.Nodes[0]
	healthy := r.scrapeHealthy(isBetween(node, "domicile_backup_proven_timestamp_seconds", 1, 1e12))
	bucket.Denied.Store(true)
	check(t, r.SimulateDiskLoss())
	unchecked := r.scrapeHealthy(sumIs(`domicile_backup_blocked{reason="unchecked"}`, 1))
	bucket.Denied.Store(false)
	check(t, errors.Join(node.Kill(), node.Start())) // A new leader checks the bucket immediately.
	earlier := r.scrapeHealthy(sumIs(`domicile_backup_blocked{reason="earlier_backups"}`, 1))
	return []timeline{
		{healthy.lasting(longEnough), unchecked.lasting(longEnough, page), earlier.lasting(longEnough, page)},
	}
}
