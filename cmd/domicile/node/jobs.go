package node

import (
	"context"
	"net/url"
	"slices"
	"time"

	"domicile/admin/brand"
	"domicile/admin/jobs"
	"domicile/cluster"
	"domicile/cmd/domicile/node/config"
	"domicile/cmd/domicile/node/services"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/egress"
	"domicile/internal/ui"
	"domicile/mail"
	"domicile/oidc"
)

// newSender returns the mail sender, or nil if no mail server is configured.
func newSender(cfg config.Config, k keys, node *cluster.Node) (*mail.Sender, error) {
	if cfg.Mail.SMTP == "" {
		return nil, nil
	}
	region, _ := cfg.Directory()
	oauth, err := newMailOAuth(cfg, k)
	if err != nil {
		return nil, err
	}
	return mail.New(mail.Config{
		Server: cfg.Mail.SMTP, Security: mail.Security(cfg.Mail.TLS), From: cfg.Mail.From, Region: region.Name,
		Brand:    brand.Finder{Viewer: node, Region: k.live.brand.Load}.Of,
		Username: cfg.Mail.Username, Password: k.mailPassword, OAuth: oauth, Now: time.Now,
	})
}

// newMailOAuth returns the token source for the mail server, or nil if it takes a password.
func newMailOAuth(cfg config.Config, k keys) (*mail.OAuth, error) {
	chosen := &cfg.Mail.OAuth
	if chosen.TokenURL == "" {
		return nil, nil
	}
	address, err := url.Parse(chosen.TokenURL)
	if err != nil {
		return nil, err
	}
	return &mail.OAuth{
		TokenURL: chosen.TokenURL, ClientID: chosen.ClientID, Secret: k.mailClientSecret, Scope: chosen.Scope,
		HTTP: egress.New(toChosen(cfg, egress.ToMail, address, chosen.AllowPrivate)).HTTP(),
	}, nil
}

// languageOf returns the language of mails that are not requested from a browser.
func languageOf(cfg config.Config) *ui.Language { return ui.New().LanguageFor(cfg.Mail.Language, "") }

// newScheduler creates the scheduler of the leader's jobs. The caller must run it.
func newScheduler(cfg config.Config, k keys, o *observability, node *cluster.Node, s *services.Services, backups *backups) (*jobs.Scheduler, error) {
	sender, err := newSender(cfg, k, node)
	if err != nil {
		return nil, err
	}
	region, _ := cfg.Directory()
	identity := k.credentials.Identity()
	place := state.Identity{Region: identity.Region, Cluster: identity.Cluster}
	o.registry.MustRegister(jobs.NewGauges(node, time.Now))
	return jobs.New(jobs.Deps{
		Viewer: node, Proposer: node, Leads: func() bool { return leads(node) }, Quiet: node.Quiet, Post: sender, Operators: cfg.Mail.Operators,
		Region: region, Language: languageOf(cfg), Now: time.Now, Logger: o.logger, Metrics: jobs.NewMetrics(o.registry),
		Logout: s.Apps.DeliverLogout,
		Setup: func(ctx context.Context, organization directory.OrganizationID, address string) error {
			_, err := s.Local.MailSetup(ctx, api.At{Caller: api.Caller{Actor: "jobs"}, Organization: string(organization)}, api.SetupMail{Email: address})
			return err
		},
		Moved:    s.Local.MailMoved,
		Webhooks: s.Console.Webhooks,
		Recheck:  s.Console.RecheckDomains,
		Refresh:  s.SignIn.RefreshProviders,
		Backup:   backups.schedule(cfg, o, node, s.Console),
		NewKey: func(use directory.KeyUse, expect string) (*command.PutSigningKey, error) {
			key, err := oidc.NewSigningKey(k.keyring, place, time.Now(), use, expect)
			return &key, err
		},
	}), nil
}

func leads(node *cluster.Node) bool {
	return slices.ContainsFunc(node.Members(), func(m directory.Member) bool { return m.Self && m.Leader })
}
