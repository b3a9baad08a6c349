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

// recovered is how many people the organization has that comes back.
const recovered = 1000

// recoverOrganization deletes an organization and brings it back from a backup. The leader is killed meanwhile, and nobody else may notice.
func recoverOrganization(ctx context.Context, t *trial) error {
	r := t.side.region
	leader, err := t.side.leader(ctx)
	if err != nil {
		return err
	}
	helper := t.side.others(leader)[0].node
	o, err := populated(ctx, r, helper, fmt.Sprintf("lost-%d", time.Now().UnixMicro()))
	if err != nil {
		return err
	}
	name, err := t.side.backup(ctx, helper)
	if err != nil {
		return err
	}
	if err := r.Admin(ctx, helper, http.MethodDelete, "/organizations/"+o.ID, nil, nil); err != nil {
		return err
	}
	back := make(chan error, 1)
	go func() { back <- bringBack(ctx, r, helper, o.Slug, name) }()
	if err := awaitParts(ctx, r.At(helper), o, back); err != nil {
		return err
	}
	t.strike(leader, vanishes)
	err = errors.Join(leader.node.Kill(), t.succeeded(ctx, leader), <-back)
	t.observed()
	return errors.Join(err, isWhole(ctx, o, helper, recovered))
}

// awaitParts waits until an organization is on its way back.
func awaitParts(ctx context.Context, at region.API, o region.Organization, back chan error) (err error) {
	var staged api.ArchiveParts
	for err == nil && len(staged.Parts) == 0 && len(back) == 0 {
		err = at.Do(ctx, http.MethodGet, "/archive-parts/"+o.ID, nil, &staged)
	}
	return err
}

// populated makes an organization of many people.
func populated(ctx context.Context, r *region.Region, node *region.Node, slug string) (region.Organization, error) {
	o, err := r.NewOrganization(ctx, node, slug, "")
	if err != nil {
		return o, err
	}
	var people []map[string]any
	for i := range recovered {
		people = append(people, map[string]any{"method": http.MethodPost, "path": "/Users", "bulkId": fmt.Sprint(i), "data": map[string]any{
			"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": fmt.Sprintf("user-%d@%s.example", i, slug),
		}})
	}
	return o, o.At(node).Do(ctx, http.MethodPost, "/Bulk", map[string]any{"schemas": []string{"urn:ietf:params:scim:api:messages:2.0:BulkRequest"}, "Operations": people}, nil)
}

// backup puts a backup where the region's schedule puts its own.
func (s *side) backup(ctx context.Context, node *region.Node) (name string, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, node.URL+"/api/v1/backup", nil)
	if err != nil {
		return "", err
	}
	request.Header.Set("Authorization", "Bearer "+s.region.Operator)
	answer, err := s.region.Client.Do(request)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	content, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK {
		return "", fmt.Errorf("back up: status %d, %w", answer.StatusCode, err)
	}
	name = fmt.Sprintf("%s-%s.backup", s.region.ID, time.Now().UTC().Format("20060102T150405Z"))
	return name, os.WriteFile(filepath.Join(s.backups, name), content, 0o600)
}

// bringBack asks until all is there, whatever becomes of single requests.
func bringBack(ctx context.Context, r *region.Region, node *region.Node, slug, backup string) error {
	for {
		var did api.Recovered
		err := r.Admin(ctx, node, http.MethodPost, "/organizations/"+slug+"/recovery", map[string]any{"backup": backup}, &did)
		if err == nil && did.Left == 0 {
			return nil
		}
		if rest(ctx, 100*time.Millisecond) != nil {
			return fmt.Errorf("bring an organization back: %w", errors.Join(err, ctx.Err()))
		}
	}
}

// isWhole asks as the identity provider does, with the token from before: everybody is there once.
func isWhole(ctx context.Context, o region.Organization, node *region.Node, people int) error {
	var list struct {
		Total int `json:"totalResults"`
	}
	if err := o.At(node).Do(ctx, http.MethodGet, "/Users?count=0", nil, &list); err != nil {
		return err
	}
	if list.Total != people {
		return fmt.Errorf("the organization has %d of %d people", list.Total, people)
	}
	return nil
}
