package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"domicile/internal/api"
	"domicile/test/region"
)

// testOrgSize is the number of users in an organization that is restored or moved.
const testOrgSize = 1000

// deleteAndRestoreOrganization deletes an organization and restores it from a backup. It kills the leader during the restore.
// Other organizations must not be affected.
func deleteAndRestoreOrganization(ctx context.Context, t *trial) error {
	r := t.cluster.region
	leader, err := t.cluster.findLeader(ctx)
	if err != nil {
		return err
	}
	follower := t.cluster.nodesExcept(leader)[0].node
	o, err := createPopulatedOrg(ctx, r, follower, fmt.Sprintf("lost-%d", time.Now().UnixMicro()))
	if err != nil {
		return err
	}
	name, err := t.cluster.saveBackup(ctx, follower)
	if err != nil {
		return err
	}
	if err := r.CallAdmin(ctx, follower, http.MethodDelete, "/organizations/"+o.ID, nil, nil); err != nil {
		return err
	}
	done := make(chan error, 1)
	go func() { done <- restoreOrg(ctx, r, follower, o.Slug, name) }()
	if err := awaitRestoreProgress(ctx, r.AdminAPI(follower), o, done); err != nil {
		return err
	}
	t.beginFault(leader, faultCrash)
	err = errors.Join(leader.node.Kill(), t.awaitNewLeader(ctx, leader), <-done)
	t.stopMeasuring()
	return errors.Join(err, checkUserCount(ctx, o, follower, testOrgSize))
}

// awaitRestoreProgress waits until the restore has uploaded part of the organization's data or has finished.
func awaitRestoreProgress(ctx context.Context, client region.API, o region.Organization, done chan error) (err error) {
	var staged api.ArchiveParts
	for err == nil && len(staged.Parts) == 0 && len(done) == 0 {
		err = client.Do(ctx, http.MethodGet, "/archive-parts/"+o.ID, nil, &staged)
	}
	return err
}

// createPopulatedOrg creates an organization with testOrgSize users.
func createPopulatedOrg(ctx context.Context, r *region.Region, node *region.Node, slug string) (region.Organization, error) {
	o, err := r.NewOrganization(ctx, node, slug, "")
	if err != nil {
		return o, err
	}
	var operations []map[string]any
	for i := range testOrgSize {
		operations = append(operations, map[string]any{
			"method": http.MethodPost, "path": "/Users",
			"bulkId": fmt.Sprint(i), "data": map[string]any{
				"schemas":  []string{"urn:ietf:params:scim:schemas:core:2.0:User"},
				"userName": fmt.Sprintf("user-%d@%s.example", i, slug),
			},
		})
	}
	return o, o.SCIMClient(node).Do(ctx, http.MethodPost, "/Bulk", map[string]any{
		"schemas": []string{"urn:ietf:params:scim:api:messages:2.0:BulkRequest"}, "Operations": operations,
	}, nil)
}

// saveBackup downloads a backup and writes it to the directory that holds the region's scheduled backups.
func (tc *testCluster) saveBackup(ctx context.Context, node *region.Node) (name string, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, node.URL+"/api/v1/backup", nil)
	if err != nil {
		return "", err
	}
	request.Header.Set("Authorization", "Bearer "+tc.region.Operator)
	resp, err := tc.region.Client.Do(request)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	content, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		return "", fmt.Errorf("back up: status %d, %w", resp.StatusCode, err)
	}
	name = fmt.Sprintf("%s-%s.backup", tc.region.ID, time.Now().UTC().Format("20060102T150405Z"))
	return name, os.WriteFile(filepath.Join(tc.backupDir, name), content, 0o600)
}

// restoreOrg repeats the recovery request until the organization is fully restored. It retries after any error.
func restoreOrg(ctx context.Context, r *region.Region, node *region.Node, slug, backup string) error {
	for {
		var result api.Recovered
		err := r.CallAdmin(ctx, node, http.MethodPost, "/organizations/"+slug+"/recovery", map[string]any{"backup": backup},
			&result)
		if err == nil && result.Remaining == 0 {
			return nil
		}
		if sleep(ctx, 100*time.Millisecond) != nil {
			return fmt.Errorf("restore the organization: %w", errors.Join(err, ctx.Err()))
		}
	}
}

// checkUserCount checks the number of users in an organization. It lists them as the identity provider would, with the
// original SCIM token.
func checkUserCount(ctx context.Context, o region.Organization, node *region.Node, want int) error {
	var list struct {
		Total int `json:"totalResults"`
	}
	if err := o.SCIMClient(node).Do(ctx, http.MethodGet, "/Users?count=0", nil, &list); err != nil {
		return err
	}
	if list.Total != want {
		return fmt.Errorf("the organization has %d users, want %d", list.Total, want)
	}
	return nil
}
