package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"domicile/fsm/directory"
)

// callOrganization sends the operator's request for a resource of the large organization.
func (p *benchmarkTarget) callOrganization(ctx context.Context, method, path string, in, out any) error {
	return p.CallAdmin(ctx, p.Nodes[0], method, "/organizations/"+p.org.ID+path, in, out)
}

// putMappings previews a change of the group mappings, and applies it.
func (p *benchmarkTarget) putMappings(ctx context.Context, change map[string]any) error {
	var preview struct{ Preview string }
	if err := p.callOrganization(ctx, http.MethodPost, "/access/preview", change, &preview); err != nil {
		return err
	}
	change["preview"] = preview.Preview
	return p.callOrganization(ctx, http.MethodPut, "/access", change, nil)
}

// switchMappings returns a step that changes the mode of the group mappings. In manual mode, no group is mapped, so every user
// loses a team.
func switchMappings(mode string) func(*isolationBench, context.Context) error {
	return func(b *isolationBench, ctx context.Context) error {
		return b.putMappings(ctx, map[string]any{"mode": mode})
	}
}

// prepareMappings returns a step after which all users are in a group, and the mappings have the given mode.
func prepareMappings(mode string) func(*isolationBench, context.Context) error {
	return func(b *isolationBench, ctx context.Context) error {
		return errors.Join(b.createAllUsersGroup(ctx), switchMappings(mode)(b, ctx))
	}
}

// switchMappingsDuring switches to manual mode while the clients write. Their writes must leave the preview valid.
func (b *isolationBench) switchMappingsDuring(ctx context.Context, writers ...client) (err error) {
	wait := measureWaitsDuring([]bystanders{writers}, func() { err = switchMappings("manual")(b, ctx) })
	return errors.Join(err, wait[0].err)
}

func (b *isolationBench) switchMappingsDuringSync(ctx context.Context) error {
	return b.switchMappingsDuring(ctx, b.newPutClients(1)...)
}

// switchMappingsDuringEdits keeps renaming the organization and one of its teams.
func (b *isolationBench) switchMappingsDuringEdits(ctx context.Context) error {
	newName := func() map[string]any { return map[string]any{"name": fmt.Sprint("Name ", b.unique.Add(1))} }
	var team struct{ ID string }
	if err := b.callOrganization(ctx, http.MethodPost, "/teams", newName(), &team); err != nil {
		return err
	}
	return b.switchMappingsDuring(ctx, func() error {
		return errors.Join(b.callOrganization(ctx, http.MethodPatch, "", newName(), nil),
			b.callOrganization(ctx, http.MethodPatch, "/teams/"+team.ID, newName(), nil))
	})
}

// restoreLostTeams takes their teams from all users, and restores them as grants. Auto mode then makes every grant redundant.
func (b *isolationBench) restoreLostTeams(ctx context.Context) error {
	if err := errors.Join(prepareMappings("auto")(b, ctx), switchMappings("manual")(b, ctx)); err != nil {
		return err
	}
	return b.restoreLatestLoss(ctx)
}

type lossSummary struct {
	ID       string
	Restored int
}

func (b *isolationBench) latestLoss(ctx context.Context) (lossSummary, error) {
	var page struct{ Losses []lossSummary }
	if err := b.callOrganization(ctx, http.MethodGet, "/losses", nil, &page); err != nil || len(page.Losses) == 0 {
		return lossSummary{}, errors.Join(errors.New("found no loss"), err)
	}
	return page.Losses[0], nil
}

func (b *isolationBench) restoreLatestLoss(ctx context.Context) error {
	loss, err := b.latestLoss(ctx)
	if err != nil {
		return err
	}
	return b.callOrganization(ctx, http.MethodPost, "/losses/"+loss.ID+"/restore", map[string]any{}, nil)
}

// convertedUsers returns as many users as one change of the mappings may convert.
func (b *isolationBench) convertedUsers() []string {
	return b.users[max(0, len(b.users)-directory.MaxConvert):]
}

// detachUsers takes the convertedUsers from the identity provider.
func (b *isolationBench) detachUsers(ctx context.Context) error {
	return errors.Join(prepareMappings("auto")(b, ctx),
		b.callOrganization(ctx, http.MethodPost, "/users/convert", map[string]any{"ids": b.convertedUsers(), "to": "invited"}, nil))
}

func (b *isolationBench) switchMappingsWithConversion(ctx context.Context) error {
	return b.putMappings(ctx, map[string]any{"mode": "manual", "convert": b.convertedUsers()})
}
