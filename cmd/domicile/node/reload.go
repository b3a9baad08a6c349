package node

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/textfile"
)

// errRestartRequired means that a changed setting takes effect only after a restart.
var errRestartRequired = errors.New("restart required")

// configValues maps each configuration key to its value. For keys that refer to a file, the value includes a digest of the
// file's contents.
type configValues map[string]string

const (
	levelKey   = "log.level"
	sampleKey  = "log.sample"
	logoKey    = "brand.logo"
	keyringKey = "keyring_file" // changes to the file's contents are detected by watchKeyring
)

func newConfigValues(cfg config.Config) configValues {
	s := configValues(cfg.Values())
	level := new(slog.LevelVar)
	_ = level.UnmarshalText([]byte(cfg.Log.Level)) // already validated
	s[levelKey] = level.Level().String()
	s[sampleKey] = fmt.Sprint(cfg.Log.SampleFraction())
	for key, path := range cfg.Values() {
		if !strings.HasSuffix(key, "_file") && key != logoKey || key == keyringKey || path == "" {
			continue
		}
		s[key] += " " + fileDigest(path)
	}
	return s
}

// fileDigest returns a digest for detecting changes to a file.
func fileDigest(path string) string {
	file, err := os.Open(path)
	if err != nil {
		return err.Error()
	}
	defer file.Close()
	digest := sha256.New()
	_, err = io.Copy(digest, io.LimitReader(file, textfile.MaxSize+1))
	return fmt.Sprintf("%x %v", digest.Sum(nil), err)
}

// changedKeys returns the sorted keys whose values differ between s and other.
func (s configValues) changedKeys(other configValues) []string {
	var keys []string
	for _, key := range slices.Sorted(maps.Keys(s)) {
		if s[key] != other[key] {
			keys = append(keys, key)
		}
	}
	return keys
}

// reloadable lists the groups of settings that a running node can reload. The settings in a group are always applied
// together.
var reloadable = []struct {
	keys  []string
	apply func(*node, config.Config) error
}{
	{[]string{levelKey}, (*node).applyLogLevel},
	{[]string{sampleKey}, (*node).applyLogSample},
	{[]string{"operator_token_file"}, func(n *node, fresh config.Config) error { return n.keys.live.loadOperatorToken(fresh) }},
	{
		[]string{"brand.name", logoKey, "brand.color", "brand.support_url", "brand.hide_guides"},
		func(n *node, fresh config.Config) error { return n.keys.live.loadBrand(fresh) },
	},
	{[]string{"tls_certificate_file", "tls_key_file"}, (*node).applyCertificate},
	{[]string{"peer.certificate_file", "peer.key_file", "peer.ca_file"}, (*node).applyPeerCredentials},
}

func (n *node) applyLogLevel(fresh config.Config) error {
	return n.level.UnmarshalText([]byte(fresh.Log.Level))
}

func (n *node) applyLogSample(fresh config.Config) error {
	n.logSample.Store(new(fresh.Log.SampleFraction()))
	return nil
}

func (n *node) applyCertificate(fresh config.Config) error {
	if (fresh.TLSCertificateFile == "") != (n.keys.live.certificate.Load() == nil) {
		return errRestartRequired
	}
	return n.keys.live.loadCertificate(fresh)
}

func (n *node) applyPeerCredentials(fresh config.Config) error {
	old, next := n.cfg.Peer, fresh.Peer
	if old.CertificateFile != next.CertificateFile || old.KeyFile != next.KeyFile || old.CAFile != next.CAFile {
		return errRestartRequired
	}
	return n.keys.credentials.Refresh()
}

// reload rereads the configuration and the files that it refers to, and applies the settings that do not require a
// restart. Invalid settings keep their previous values. It logs the result in one line.
func (n *node) reload(file string) {
	n.keys.reloads.requestReload()
	var errs []error
	fresh, err := config.Load(file)
	if err != nil {
		// Continue with the last valid configuration, because the files that it refers to may still need reloading.
		errs, fresh = append(errs, err), n.latest
	}
	n.latest = fresh
	n.active[levelKey] = n.level.Level().String() // /debug/loglevel may have changed it
	next := newConfigValues(fresh)
	var changed, needsRestart []string
	markActive := func(keys []string) {
		for _, key := range keys {
			n.active[key] = next[key]
		}
	}
	remaining := next.changedKeys(n.active)
	for _, group := range reloadable {
		groupChanges := slices.DeleteFunc(slices.Clone(group.keys), func(key string) bool {
			return !slices.Contains(remaining, key)
		})
		remaining = slices.DeleteFunc(remaining, func(key string) bool { return slices.Contains(groupChanges, key) })
		if len(groupChanges) == 0 {
			continue
		}
		switch err := group.apply(n, fresh); {
		case errors.Is(err, errRestartRequired):
			needsRestart = append(needsRestart, groupChanges...)
		case err != nil:
			errs = append(errs, err)
		default:
			changed = append(changed, groupChanges...)
			markActive(groupChanges)
		}
	}
	needsRestart = append(needsRestart, remaining...)
	level, message := slog.LevelInfo, "reloaded the configuration"
	if len(errs) > 0 {
		level = slog.LevelError
		message = "reloaded the configuration with errors; invalid settings keep their previous values"
	}
	attributes := []slog.Attr{slog.Any("changed", cloneNonNil(changed)), slog.Any("needs_restart", cloneNonNil(needsRestart))}
	if err := errors.Join(errs...); err != nil {
		attributes = append(attributes, slog.String("error", strings.ReplaceAll(err.Error(), "\n", "; ")))
	}
	n.logger.LogAttrs(context.Background(), level, message, attributes...)
}

// cloneNonNil returns a non-nil copy of keys, so that an empty list is logged as [] instead of null.
func cloneNonNil(keys []string) []string { return append([]string{}, keys...) }

// reloadOnSignal reloads the configuration whenever a signal arrives, and also watches the keyring. It runs until ctx
// is canceled.
func (n *node) reloadOnSignal(ctx context.Context, signals <-chan os.Signal, file string) {
	var watcher sync.WaitGroup
	defer watcher.Wait()
	watcher.Go(func() { n.watchKeyring(ctx) })
	for {
		if err := checkCAKeyAbsent(n.cfg); err != nil {
			n.logger.Warn(err.Error())
		}
		select {
		case <-ctx.Done():
			return
		case <-signals:
			n.reload(file)
		}
	}
}
