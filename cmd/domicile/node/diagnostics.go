package node

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"domicile/admin"
	"domicile/admin/backup"
	"domicile/fsm/command"
	"domicile/internal/api"
)

// newDescriber returns the function that serves the pages of this node's report to the nodes of the region.
func (n *node) newDescriber() func(page int) ([]byte, error) {
	started := time.Now()
	var flights singleflight.Group // Concurrent requests share one connection to the mail server.
	return func(page int) ([]byte, error) {
		if page != admin.DiagnosticsPage {
			return n.buildResidencyReport(page)
		}
		data, err, _ := flights.Do("", func() (any, error) {
			d := n.diagnose(time.Since(started))
			return json.Marshal(admin.Description{Diagnostics: &d, OperatorTokenHash: n.keys.live.operatorTokenHash()})
		})
		return data.([]byte), err
	}
}

// maxClockOffsetAge is how long the clock offset that came with the leader's last response counts as current.
const maxClockOffsetAge = 10 * time.Second

// diagnose runs the checks of "serve --check" on the running node, and adds its status.
func (n *node) diagnose(uptime time.Duration) api.NodeDiagnostics {
	status, now := n.status(), time.Now()
	region, _ := n.cfg.ToDirectoryRegions()
	isOwnAddress := func(address string) bool { return address == n.cfg.Peer.Advertise }
	d := api.NodeDiagnostics{
		Uptime:                   int64(uptime.Seconds()),
		NotReady:                 status.Ready,
		Level:                    status.Level,
		MaxLevel:                 command.MaxLevel,
		URL:                      region.URL,
		LoginURL:                 region.LoginURL,
		BootstrapExpect:          n.cfg.Peer.BootstrapExpect,
		Seeds:                    slices.DeleteFunc(peerAddresses(n.cfg.Peer), isOwnAddress),
		MissingSeeds:             status.MissingSeeds,
		PeerCertificateProblem:   errorText(n.keys.credentials.Refresh()),
		PublicCertificateProblem: n.keys.live.describeCertificateProblem(now),
		ActiveKey:                n.keys.keyring.ActiveID(),
		KeyringError:             n.keys.reloads.lastError(),
		MailServer:               n.cfg.Mail.SMTP,
	}
	if status.LastContact >= 0 && status.LastContact < maxClockOffsetAge {
		d.ClockOffset = new(status.ClockOffset.Milliseconds())
	}
	for id, expires := range n.keys.credentials.Authorities().Expiries() {
		d.Authorities = append(d.Authorities, api.CA{ID: id, Expires: expires.UTC()})
	}
	d.Warnings = slices.DeleteFunc(
		slices.Concat(n.collectWarnings(now), checkAllowLists(n.cfg), checkServiceAllowLists(n.cfg), n.export.Warnings),
		func(warning string) bool { return warning == d.PublicCertificateProblem })

	ctx, cancel := context.WithTimeout(context.Background(), backup.QuickTimeout)
	defer cancel()
	var probes sync.WaitGroup
	if store := n.backups.store; store != nil {
		d.BackupLocation, d.BackupInterval = n.cfg.Backup.To, int64(n.cfg.Backup.Every.Seconds())
		d.BackupVerified = n.backups.scheduler.LastVerified()
		probes.Go(func() { d.BackupProblem = errorText(store.Check(context.WithoutCancel(ctx))) }) // Check has the same timeout.
	}
	// A drill must not use the credentials of the production region's mail server.
	if d.MailChecked = d.MailServer != "" && !status.Quiet; d.MailChecked {
		d.MailProblem = n.probeMail(ctx)
	}
	probes.Wait()
	return d
}

// probeMail returns the reason why this node cannot send email, or "" if it can.
func (n *node) probeMail(ctx context.Context) string {
	if warning := mailOAuthWarning(ctx, n.cfg); warning != "" {
		return warning
	}
	sender, err := newEmailSender(n.cfg, n.keys, n.cluster)
	if err == nil {
		err = sender.Probe(ctx)
	}
	return errorText(err)
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
