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

// errRestart marks a change that needs a restart.
var errRestart = errors.New("it needs a restart")

// settings is the configuration in effect: the value of each key, and the contents of the files that keys name.
type settings map[string]string

const (
	levelKey   = "log.level"
	logoKey    = "brand.logo"
	keyringKey = "keyring_file" // watchKeyring follows its content
)

func settingsOf(cfg config.Config) settings {
	s := settings(cfg.Values())
	level := new(slog.LevelVar)
	_ = level.UnmarshalText([]byte(cfg.Log.Level)) // it was validated
	s[levelKey] = level.Level().String()
	for key, path := range cfg.Values() {
		if !strings.HasSuffix(key, "_file") && key != logoKey || key == keyringKey || path == "" {
			continue
		}
		s[key] += " " + digestOfFile(path)
	}
	return s
}

// digestOfFile returns a digest that shows whether a file changed.
func digestOfFile(path string) string {
	file, err := os.Open(path)
	if err != nil {
		return err.Error()
	}
	defer file.Close()
	digest := sha256.New()
	_, err = io.Copy(digest, io.LimitReader(file, textfile.MaxSize+1))
	return fmt.Sprintf("%x %v", digest.Sum(nil), err)
}

// differing returns the keys whose values differ, in order.
func (s settings) differing(other settings) []string {
	var keys []string
	for _, key := range slices.Sorted(maps.Keys(s)) {
		if s[key] != other[key] {
			keys = append(keys, key)
		}
	}
	return keys
}

// reloaded are the settings that a running node reloads, each group as a whole.
var reloaded = []struct {
	keys []string
	take func(*node, config.Config) error
}{
	{[]string{levelKey}, (*node).takeLevel},
	{[]string{"operator_token_file"}, func(n *node, fresh config.Config) error { return n.keys.live.loadOperator(fresh) }},
	{[]string{"brand.name", logoKey, "brand.color", "brand.support_url"}, func(n *node, fresh config.Config) error { return n.keys.live.loadBrand(fresh) }},
	{[]string{"tls_certificate_file", "tls_key_file"}, (*node).takeCertificate},
	{[]string{"peer.certificate_file", "peer.key_file", "peer.ca_file"}, (*node).takeCredentials},
}

func (n *node) takeLevel(fresh config.Config) error {
	return n.level.UnmarshalText([]byte(fresh.Log.Level))
}

func (n *node) takeCertificate(fresh config.Config) error {
	if (fresh.TLSCertificateFile == "") != (n.keys.live.certificate.Load() == nil) {
		return errRestart
	}
	return n.keys.live.loadCertificate(fresh)
}

func (n *node) takeCredentials(fresh config.Config) error {
	old, now := n.cfg.Peer, fresh.Peer
	if old.CertificateFile != now.CertificateFile || old.KeyFile != now.KeyFile || old.CAFile != now.CAFile {
		return errRestart
	}
	return n.keys.credentials.Refresh()
}

// reload reads the configuration and its files again, and logs the result in one line. It applies the settings that need no restart,
// and keeps the old value of invalid ones.
func (n *node) reload(file string) {
	n.keys.reloads.request()
	var faults []error
	fresh, err := config.Load(file)
	if err != nil {
		faults, fresh = append(faults, err), n.latest // the files that it names may still have changed
	}
	n.latest = fresh
	n.taken[levelKey] = n.level.Level().String() // /debug/loglevel may have changed it
	now := settingsOf(fresh)
	var changed, waiting []string
	taken := func(keys []string) {
		for _, key := range keys {
			n.taken[key] = now[key]
		}
	}
	differing := now.differing(n.taken)
	for _, group := range reloaded {
		present := slices.DeleteFunc(slices.Clone(group.keys), func(key string) bool { return !slices.Contains(differing, key) })
		differing = slices.DeleteFunc(differing, func(key string) bool { return slices.Contains(present, key) })
		if len(present) == 0 {
			continue
		}
		switch err := group.take(n, fresh); {
		case errors.Is(err, errRestart):
			waiting = append(waiting, present...)
		case err != nil:
			faults = append(faults, err)
		default:
			changed = append(changed, present...)
			taken(present)
		}
	}
	waiting = append(waiting, differing...)
	level, message := slog.LevelInfo, "read the configuration again"
	if len(faults) > 0 {
		level, message = slog.LevelError, "read the configuration again; what is broken stays as it was"
	}
	attributes := []slog.Attr{slog.Any("changed", listed(changed)), slog.Any("needs_restart", listed(waiting))}
	if err := errors.Join(faults...); err != nil {
		attributes = append(attributes, slog.String("error", strings.ReplaceAll(err.Error(), "\n", "; ")))
	}
	n.logger.LogAttrs(context.Background(), level, message, attributes...)
}

// listed is never nil, so that the log has a list.
func listed(keys []string) []string { return append([]string{}, keys...) }

// reloadOn reads the configuration again at each signal, and follows the key ring, until ctx ends.
func (n *node) reloadOn(ctx context.Context, signals <-chan os.Signal, file string) {
	var watcher sync.WaitGroup
	defer watcher.Wait()
	watcher.Go(func() { n.watchKeyring(ctx) })
	for {
		if err := findAuthorityKey(n.cfg); err != nil {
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
