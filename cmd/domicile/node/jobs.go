package node

import (
	"context"
	"net/url"

	"domicile/admin/brand"
	"domicile/cluster"
	"domicile/cmd/domicile/node/config"
	"domicile/cmd/domicile/node/jobs"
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

// newEmailSender returns the email sender, or nil if no mail server is configured.
func newEmailSender(cfg config.Config, k keys, node *cluster.Node) (*mail.Sender, error) {
	if cfg.Mail.SMTP == "" {
		return nil, nil
	}
	region, _ := cfg.ToDirectoryRegions()
	oauth, err := newMailOAuth(cfg, k)
	if err != nil {
		return nil, err
	}
	return mail.New(mail.Config{
		Server: cfg.Mail.SMTP, Security: mail.Security(cfg.Mail.TLS), From: cfg.Mail.From, Region: region.Name,
		Origin:   jobs.PageOrigin(region),
		Brand:    brand.Finder{Viewer: node, Region: k.live.brand.Load}.Find,
		Username: cfg.Mail.Username, Password: k.mailPassword, OAuth: oauth, Now: wallClock,
	})
}

// newMailOAuth returns the OAuth token source for the mail server, or nil if OAuth is not configured.
func newMailOAuth(cfg config.Config, k keys) (*mail.OAuth, error) {
	oauth := &cfg.Mail.OAuth
	if oauth.TokenURL == "" {
		return nil, nil
	}
	address, err := url.Parse(oauth.TokenURL)
	if err != nil {
		return nil, err
	}
	return &mail.OAuth{
		TokenURL: oauth.TokenURL, ClientID: oauth.ClientID, Secret: k.mailClientSecret, Scope: oauth.Scope,
		HTTP: egress.New(egressConfigForURL(cfg, egress.ToMail, address, oauth.AllowPrivate)).HTTPClient(),
	}, nil
}

// defaultEmailLanguage returns the language for emails that are not triggered by a browser request.
func defaultEmailLanguage(cfg config.Config) *ui.Language {
	return ui.New().LanguageFor(cfg.Mail.Language, "")
}

// newScheduler creates the scheduler for the leader's background jobs. The caller must run it.
func newScheduler(
	cfg config.Config, k keys, o *observability, node *cluster.Node, s *services.Services, backups *backupState,
) (*jobs.Scheduler, error) {
	sender, err := newEmailSender(cfg, k, node)
	if err != nil {
		return nil, err
	}
	region, _ := cfg.ToDirectoryRegions()
	identity := k.credentials.Identity()
	clusterIdentity := state.Identity{Region: identity.Region, Cluster: identity.Cluster}
	o.registry.MustRegister(jobs.NewGauges(node, wallClock, cfg.Metrics.OmitHealthy))
	return jobs.New(jobs.Deps{
		Viewer:    node,
		Proposer:  node,
		IsLeader:  node.MayRunJobs,
		Quiet:     node.IsQuiet,
		Mailer:    sender,
		Operators: cfg.Mail.Operators,
		Region:    region,
		Language:  defaultEmailLanguage(cfg),
		Now:       wallClock,
		Logger:    o.logger,
		Metrics:   jobs.NewMetrics(o.registry),
		Logout:    s.Apps.DeliverLogout,
		Setup: func(ctx context.Context, organization directory.OrganizationID, address string) error {
			_, err := s.Local.MailSetup(ctx, api.Call{
				Caller: api.Caller{Actor: "jobs"}, Organization: string(organization),
			}, api.SetupMail{Email: address})
			return err
		},
		Moved:      s.Local.SendEmailChangeNotice,
		Webhooks:   s.Console.Webhooks,
		GoogleSync: s.GoogleSync,
		Recheck:    s.Console.RecheckDomains,
		Refresh:    s.SignIn.RefreshProviders,
		Backup:     backups.newJob(cfg, o, node, s.Console),
		NewKey: func(use directory.KeyUse, expect string) (*command.PutSigningKey, error) {
			key, err := oidc.NewSigningKey(k.keyring, clusterIdentity, wallClock(), use, expect)
			return &key, err
		},
	}), nil
}
