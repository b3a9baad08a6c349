package node

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"domicile/internal/api"
	"domicile/internal/egress"
	"domicile/internal/google"
	"domicile/internal/newfile"
	"domicile/internal/release"
	"domicile/internal/seal"
)

// destinationsPerPage limits the number of destinations in a node report, so that the report fits in one frame of the
// peer connection.
const destinationsPerPage = 1000

// buildResidencyReport returns this node's part of the residency report as JSON. The list of outbound destinations is
// paginated, and starts at the given index.
func (n *node) buildResidencyReport(from int) ([]byte, error) {
	machine, _ := os.Hostname()              // empty if unknown
	mounts, _ := os.ReadFile("/proc/mounts") // empty if unknown
	keyring := "file " + n.cfg.KeyringFile
	if len(n.cfg.KeyringCommand) > 0 {
		keyring = "command " + n.cfg.KeyringCommand[0] // omit the arguments, which may contain secrets
	}
	called := egress.DefaultCounter.Destinations()
	return json.Marshal(api.NodeReport{
		Version:        release.Version(),
		Machine:        machine,
		Volume:         describeVolume(n.cfg.DataDir, string(mounts)),
		KeyringFrom:    keyring,
		Keys:           n.keys.keyring.IDs(),
		ActiveKey:      n.keys.keyring.ActiveID(),
		Resealed:       n.cluster.IsResealed(),
		KeyringError:   n.keys.reloads.lastError(),
		OperatorToken:  n.keys.live.operatorTokenHash() != [32]byte{},
		Allowed:        n.allowedDestinations(),
		Since:          n.countsSince,
		Called:         called[min(from, len(called)):min(from+destinationsPerPage, len(called))],
		BackupWarnings: n.backups.warnings(),
		LogLag:         n.backups.logLag(),
	})
}

// allowedDestinations returns one row for each kind of destination that the node may call.
func (n *node) allowedDestinations() []api.Allowed {
	cfg := &n.cfg
	row := func(kind egress.Kind, gets string, to ...string) api.Allowed {
		return api.Allowed{
			Kind: string(kind),
			Gets: gets,
			To:   strings.Join(slices.DeleteFunc(to, func(s string) bool { return s == "" }), ", "),
		}
	}
	describeRange := func(ports []uint16, private []netip.Prefix) string {
		to := "public addresses at port 443"
		for _, port := range ports {
			to += fmt.Sprint(" or ", port)
		}
		for _, prefix := range private {
			to += fmt.Sprint(", also in ", prefix)
		}
		if cfg.Dev {
			to += ", port 80, and this machine"
		}
		return to
	}
	return []api.Allowed{
		row(egress.ToPeer, "all data", "nodes with a certificate of this cluster"),
		row(egress.ToBackup, "all data, encrypted", cfg.Backup.To, hostOf(cfg.Backup.S3.Endpoint)),
		row(egress.ToCredentials, "the node's identity token, if it has one", roleCredentialsHost(cfg.Backup.S3)),
		row(egress.ToProvider, "sign-in codes and tokens, client credentials",
			describeRange(allowedProviderPorts(n.cluster), cfg.IdP.AllowPrivate)),
		row(egress.ToGoogle, "consents, client credentials, IDs and addresses of Google accounts",
			cmp.Or(hostOf(cfg.IdP.GoogleURL), google.TokenHost+", "+google.DirectoryHost)),
		row(egress.ToApplication, "events about people, logs, logouts, client credentials of log streams",
			describeRange(cfg.Applications.AllowPorts, cfg.Applications.AllowPrivate)),
		row(egress.ToMail, "mails, with names and addresses", cfg.Mail.SMTP, hostOf(cfg.Mail.OAuth.TokenURL)),
		row(egress.ToPhone, "telephone numbers, codes", hostOf(cfg.Phone.Webhook)),
		row(egress.ToTelemetry, "logs, metrics, traces", telemetryDestinations(telemetrySettings(n.cfg))...),
		row(egress.ToDNS, "host and domain names", append([]string{"the system's name servers"}, cfg.DNS.Servers...)...),
		row(egress.ToClientDocument, "requests for public documents and keys, without data about people", allowedDocumentHosts(n.cluster)...),
	}
}

// hostOf returns only the host of a URL, because its other parts may contain secrets.
func hostOf(address string) string {
	if u, err := url.Parse(address); err == nil {
		return u.Host
	}
	return ""
}

// describeVolume describes a directory by its path, device and file system type, given the contents of /proc/mounts.
func describeVolume(dir, mounts string) string {
	if abs, err := filepath.Abs(dir); err == nil {
		dir = abs
	}
	if real, err := filepath.EvalSymlinks(dir); err == nil {
		dir = real
	}
	volume, longest := dir, 0
	for line := range strings.Lines(mounts) {
		if f := strings.Fields(line); len(f) > 2 && len(f[1]) >= longest &&
			strings.HasPrefix(dir+"/", strings.TrimSuffix(f[1], "/")+"/") {
			volume, longest = fmt.Sprintf("%s on %s (%s)", dir, f[0], f[2]), len(f[1])
		}
	}
	return volume
}

// savedEgressCounts is the content of the encrypted file that preserves outbound call counts across restarts.
type savedEgressCounts struct {
	Since  time.Time    `json:"since"`
	Called []api.Called `json:"called"`
}

func (n *node) egressCountsFile() (string, *seal.Box) {
	return filepath.Join(n.cfg.DataDir, "destinations"), n.keys.keyring.Box("destinations",
		n.keys.credentials.Identity().String())
}

// loadEgressCounts restores the saved outbound call counts. If none were saved, counting starts at the current time,
// and the report shows that time.
func (n *node) loadEgressCounts() {
	file, box := n.egressCountsFile()
	saved := savedEgressCounts{Since: time.Now().UTC().Truncate(time.Second)}
	text, err := os.ReadFile(file)
	if err == nil {
		text, err = box.Open(nil, text, nil)
	}
	if err == nil {
		err = json.Unmarshal(text, &saved)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		n.logger.Warn("failed to load outbound call counts; counting from zero", "error", err)
	}
	n.countsSince = saved.Since
	for _, row := range saved.Called {
		egress.DefaultCounter.Add(row)
	}
}

// saveEgressCountsPeriodically saves the outbound call counts every few minutes. It also saves them one second after the
// first call to a new destination, and when ctx is canceled.
func (n *node) saveEgressCountsPeriodically(ctx context.Context) {
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-egress.DefaultCounter.NewDestination:
		case <-time.After(5 * time.Minute):
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
		if err := n.saveEgressCounts(); err != nil {
			n.logger.Warn("failed to save outbound call counts", "error", err)
		}
	}
}

func (n *node) saveEgressCounts() error {
	file, box := n.egressCountsFile()
	text, err := json.Marshal(savedEgressCounts{n.countsSince, egress.DefaultCounter.Destinations()})
	if err != nil {
		return err
	}
	f, err := newfile.Create(file)
	if err != nil {
		return err
	}
	defer f.Abort()
	if _, err := f.Write(box.Seal(nil, text, nil)); err != nil {
		return err
	}
	return f.Close()
}
