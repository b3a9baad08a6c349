package node

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"domicile/admin"
	"domicile/cluster/backup"
	"domicile/fsm/levels"
	"domicile/internal/api"
)

// newDescriber returns the function that serves the pages of this node's report to the nodes of the region.
func (n *node) newDescriber() func(page int) ([]byte, error) {
	started := time.Now()
	var flights singleflight.Group // Concurrent requests share one report.
	var mail mailProbeCache
	return func(page int) ([]byte, error) {
		if page != admin.DiagnosticsPage {
			return n.buildResidencyReport(page)
		}
		data, err, _ := flights.Do("", func() (any, error) {
			d := n.diagnose(time.Since(started), &mail)
			return json.Marshal(admin.Description{Diagnostics: &d, OperatorTokenHash: n.keys.live.operatorTokenHash()})
		})
		return data.([]byte), err
	}
}

// maxClockOffsetAge is how long the clock offset that came with the leader's last response counts as current.
const maxClockOffsetAge = 10 * time.Second

// diagnose runs the checks of "serve --check" on the running node, and adds its status.
func (n *node) diagnose(uptime time.Duration, mail *mailProbeCache) api.NodeDiagnostics {
	status, now := n.status(), time.Now()
	region, _ := n.cfg.ToDirectoryRegions()
	authorities := n.keys.credentials.Authorities()
	isOwnAddress := func(address string) bool { return address == n.cfg.Peer.Advertise }
	d := api.NodeDiagnostics{
		Uptime:                   int64(uptime.Seconds()),
		UncleanExits:             n.cluster.UncleanExits(),
		NotReady:                 status.Ready,
		Level:                    status.Level,
		MaxLevel:                 levels.Max,
		URL:                      region.URL,
		LoginURL:                 region.LoginURL,
		BootstrapExpect:          n.cfg.Peer.BootstrapExpect,
		Seeds:                    slices.DeleteFunc(peerAddresses(n.cfg.Peer), isOwnAddress),
		MissingSeeds:             status.MissingSeeds,
		PeerCertificateProblem:   errorText(n.keys.credentials.Refresh()),
		PublicCertificateProblem: n.keys.live.describeCertificateProblem(now),
		Revocations:              authorities.Revocations(),
		Keys:                     n.keys.keyring.IDs(),
		ActiveKey:                n.keys.keyring.ActiveID(),
		KeyringError:             n.keys.reloads.lastError(),
		MailServer:               n.cfg.Mail.SMTP,
	}
	if pair := n.keys.live.certificate.Load(); pair != nil {
		d.PublicCertificateInvalid = now.Before(pair.Leaf.NotBefore) || !now.Before(pair.Leaf.NotAfter)
	}
	if status.LastContact >= 0 && status.LastContact < maxClockOffsetAge {
		d.ClockOffset = new(status.ClockOffset.Milliseconds())
	}
	d.DeletionsDelayedUntil = n.cluster.DeletionsDelayedUntil()
	if clock := n.cluster.Clock(); clock.IsCompared {
		d.ClockError, d.TimeAhead = clock.Error.Milliseconds(), n.cluster.TimeAhead().Milliseconds()
	}
	d.MemoryLive, d.MemoryBudget, d.RefusesGrowth = liveMemory(), memoryBudget(), n.cluster.RefusesGrowth()
	for id, expires := range authorities.Expiries() {
		d.Authorities = append(d.Authorities, api.CA{ID: id, Expires: expires.UTC()})
	}
	d.Warnings = slices.DeleteFunc(
		slices.Concat(n.collectWarnings(now), checkAllowLists(n.cfg), checkServiceAllowLists(n.cfg), n.export.Warnings),
		func(warning string) bool { return warning == d.PublicCertificateProblem })

	var probes sync.WaitGroup
	if store := n.backups.store; store != nil {
		d.BackupLocation, d.BackupInterval = n.cfg.Backup.To, int64(n.cfg.Backup.Every.Seconds())
		d.BackupVerified = n.backups.scheduler.LastVerified()
		probes.Go(func() { d.Backups, d.BackupProblem = probeBackups(store) })
	}
	// A drill must not use the credentials of the production region's mail server.
	if d.MailChecked = d.MailServer != "" && !status.Quiet; d.MailChecked {
		d.MailProblem = mail.get(time.Now, n.probeMail)
	}
	probes.Wait()
	return d
}

// probeBackups returns the times of the newest backups, and the reason why this node cannot use the location, if any.
func probeBackups(store *backup.Store) (times []time.Time, problem string) {
	checked := make(chan error, 1) // Each call can take backup.QuickTimeout, so they run concurrently.
	go func() { checked <- store.Check(context.Background()) }()
	list, err := store.List(context.Background())
	for _, b := range list[:min(len(list), api.MaxDiagnosedBackups)] {
		times = append(times, b.At)
	}
	return times, errorText(cmp.Or(<-checked, err))
}

// How long the result of a mail probe is reused. A failure is kept longer, because a mail server may lock an account
// after repeated attempts with a wrong password.
const (
	mailSuccessLifetime = 5 * time.Second
	mailFailureLifetime = 30 * time.Second
)

// mailProbeCache limits how often requests for diagnostics make this node authenticate to the mail server.
type mailProbeCache struct {
	mu      sync.Mutex // held during a probe, so that concurrent callers share it
	problem string
	expires time.Time
}

func (c *mailProbeCache) get(now func() time.Time, probe func() string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now().Before(c.expires) {
		return c.problem
	}
	lifetime := mailSuccessLifetime
	if c.problem = probe(); c.problem != "" {
		lifetime = mailFailureLifetime
	}
	c.expires = now().Add(lifetime)
	return c.problem
}

// probeMail returns the reason why this node cannot send email, or "" if it can.
func (n *node) probeMail() string {
	ctx, cancel := context.WithTimeout(context.Background(), backup.QuickTimeout)
	defer cancel()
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
