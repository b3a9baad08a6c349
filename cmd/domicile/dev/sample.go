package dev

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"domicile/cmd/domicile/node"
	"domicile/cmd/domicile/node/config"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/test/region"
	"domicile/test/sample"
)

var sampleCompanies = map[string]*sample.Company{"us": sample.SoftwareCompany, "eu": sample.ResearchInstitute}

// restoreSample builds a region's sample data, and restores its first node from that. The other nodes will join it.
func (in *installation) restoreSample(ctx context.Context, rl regionLayout, r *region.Region) (OrganizationManifest, error) {
	first := r.Nodes[0]
	credentials, err := seal.LoadPeerCredentials(r.PKIFile(first.Name+".pem"), r.PKIFile(first.Name+".key"), r.PKIFile("ca.pem"))
	if err != nil {
		return OrganizationManifest{}, err
	}
	identity, o := credentials.Identity(), in.sampleOptions(rl)
	o.Identity = state.Identity{Region: identity.Region, Cluster: identity.Cluster}
	if o.Keyring, err = seal.LoadKeyring(r.PKIFile("keyring.json")); err != nil {
		return OrganizationManifest{}, err
	}
	if rl == in.layouts[0] {
		if o.Google, err = in.newGoogleSample(); err != nil {
			return OrganizationManifest{}, err
		}
	}
	data, err := sample.Build(o)
	if err != nil {
		return OrganizationManifest{}, err
	}
	if g := o.Google; g != nil {
		in.manifest.Google.Organization = &GoogleOrganizationManifest{
			Region: rl.id, ID: string(data.GoogleOrganization), Slug: g.Slug, Name: g.Name, Domain: g.Domain,
			Connection: string(data.GoogleConnection), GoogleCustomerManifest: newGoogleCustomerManifest(g.Workspace),
		}
	}
	cfg, err := config.Load(first.ConfigFile())
	if err != nil {
		return OrganizationManifest{}, err
	}
	connection := ConnectionManifest{ID: string(data.Connection), Issuer: o.Issuer}
	return newOrganizationManifest(rl, string(data.Organization), data.Token.Reveal(), connection), node.RestoreSample(ctx, cfg, data.View)
}

// sampleOptions puts the people of the demo organization among the sample's staff.
func (in *installation) sampleOptions(rl regionLayout) sample.Options {
	d := demos[rl.id]
	o := sample.Options{
		Now: time.Now(), Company: sampleCompanies[rl.id], Slug: d.slug, Name: d.name, Domain: d.domain,
		Issuer: in.provider.Issuer(), Algorithm: "ES256",
		ClientID: d.clientID(rl.id), ClientSecret: seal.NewSecret(in.manifest.IdP.Spare.ClientSecret),
	}
	subjects := make(map[string]string)
	for _, p := range d.people {
		subjects[d.email(p)] = demoSubject(rl.id, p)
		if p.groups == nil {
			o.Strangers = append(o.Strangers, d.email(p))
		} else {
			o.People = append(o.People, sample.Person{Name: p.name, Email: d.email(p), Groups: p.groups})
		}
	}
	for _, c := range colleagues {
		o.People = append(o.People, sample.Person{Name: c.name, Email: d.email(c.person), Title: c.newTitle, Leaves: c.leaves})
	}
	o.Subject = func(email string) string {
		if subject, ok := subjects[email]; ok {
			return subject
		}
		return addedSubject(email) // Anyone can then sign in after "domicile dev user".
	}
	return o
}

const votersTimeout = 30 * time.Second

// finishRestore leaves a restored region as a new one would be: not in quiet mode, with a backup and, if time allows, three voters.
func (in *installation) finishRestore(ctx context.Context, r *region.Region, admin client) error {
	if err := admin.do(ctx, http.MethodPost, "/quiet/end", map[string]any{}, nil); err != nil {
		return fmt.Errorf("end quiet mode: %w", err)
	}
	// The leader takes a backup when quiet mode ends.
	if err := admin.await(ctx, "/backup/last", func(last api.LastBackup) bool { return last.At != nil }); err != nil {
		return fmt.Errorf("wait for the first backup: %w", err)
	}
	// A node becomes a voter only under a stable leader, which a very slow machine may never have.
	limited, cancel := context.WithTimeout(ctx, votersTimeout)
	defer cancel()
	if r.AwaitVoters(limited) != nil && ctx.Err() == nil {
		fmt.Fprintf(in.Out, "  region %s cannot lose a node yet, because its nodes are still joining\n", r.ID)
	}
	return ctx.Err()
}
