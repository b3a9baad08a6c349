package oidc

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/saml"
	"domicile/oidc/provider"
)

// SAMLMetadata returns our metadata for a connection. An identity provider needs it before the connection exists, so any
// well-formed ID has metadata, and the response does not reveal whether the ID is in use.
func (s *Service) SAMLMetadata(ctx context.Context, id directory.ConnectionID) ([]byte, error) {
	sp, err := s.findServiceProvider(ctx, id)
	if err != nil {
		return nil, err
	}
	return sp.Metadata()
}

// SAMLCertificate returns our newest certificate for a connection, in PEM format.
func (s *Service) SAMLCertificate(ctx context.Context, id directory.ConnectionID) ([]byte, error) {
	sp, err := s.findServiceProvider(ctx, id)
	if err != nil {
		return nil, err
	}
	if len(sp.Keys) == 0 {
		return nil, directory.Errorf(directory.KindNotFound, "", "connection %q not found", id)
	}
	der, err := saml.CertificateOf(sp.Keys[0])
	return []byte(saml.EncodeCertificate(der)), err
}

// findServiceProvider returns our side of a connection. It includes what a pending request adds, because the request must be
// tested before it is activated.
func (s *Service) findServiceProvider(ctx context.Context, id directory.ConnectionID) (*saml.ServiceProvider, error) {
	if !hasIDFormat(string(id)) {
		return nil, directory.Errorf(directory.KindNotFound, "", "connection %q not found", directory.Truncate(string(id), 64))
	}
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, err
	}
	c := directory.Connection{ID: id}
	active, exists := view.Connection(id)
	if exists && active.IsSAML() {
		c = *active
	}
	if request, ok := view.PendingSAMLRequest(id); ok && (!exists || active.Organization == request.Organization) {
		if !c.IsSAML() {
			c.Organization, c.ClientSecret = request.Organization, request.ClientSecret
		}
		c.SAML.SignRequests = c.SAML.SignRequests || request.SAML.SignRequests
		c.SAML.EncryptAssertions = c.SAML.EncryptAssertions || request.SAML.EncryptAssertions
	}
	return s.newServiceProvider(&c)
}

// Minimum intervals between two downloads of a connection's metadata by one node.
const (
	scheduledRefreshAge  = 55 * time.Minute // the scheduled refresh runs every 15 minutes, so this is once an hour
	unknownKeyRefreshAge = 30 * time.Second // anyone can send a response with an unknown key
)

// metadataDownloads remembers each connection's last download, so that sign-ins share it. It is safe for concurrent use.
type metadataDownloads struct {
	mu      sync.Mutex
	last    map[metadataKey]metadataDownload // guarded by mu
	sweepAt int                              // size of last at which old downloads are deleted; guarded by mu
}

// metadataKey includes the interval, so that a scheduled download never delays the reaction to an unknown key.
type metadataKey struct {
	connection directory.ConnectionID
	maxAge     time.Duration
}

type metadataDownload struct {
	started time.Time
	version uint64 // of the connection; a result must never replace settings that are newer than it is
	result  func() (saml.Provider, error)
}

// get returns the last download if it is recent enough, and otherwise starts one.
func (d *metadataDownloads) get(key metadataKey, next metadataDownload) metadataDownload {
	d.mu.Lock()
	defer d.mu.Unlock()
	if last, ok := d.last[key]; ok && next.started.Sub(last.started) < key.maxAge {
		return last
	}
	if len(d.last) >= d.sweepAt { // sweep when the map has doubled, so that a download does not pay for all others
		maps.DeleteFunc(d.last, func(key metadataKey, last metadataDownload) bool {
			return next.started.Sub(last.started) >= key.maxAge
		})
		d.sweepAt = 2 * len(d.last)
	}
	d.last[key] = next
	return next
}

// refreshSAMLMetadata downloads the metadata of a connection's identity provider, stores any change, and returns the current
// connection. If the metadata cannot be used, the connection keeps its settings.
func (s *Service) refreshSAMLMetadata(
	ctx context.Context, c *directory.Connection, maxAge time.Duration,
) (*directory.Connection, error) {
	location := c.SAML.MetadataURL
	download := s.samlDownloads.get(metadataKey{c.ID, maxAge}, metadataDownload{
		s.deps.Now(), c.Version, sync.OnceValues(func() (saml.Provider, error) {
			// Other sign-ins may share the result, so it must not depend on this one. The client has its own timeout.
			return saml.FetchMetadata(context.WithoutCancel(ctx), s.deps.HTTP, location)
		}),
	})
	if download.version != c.Version {
		return c, nil
	}
	found, err := download.result()
	if err != nil {
		return nil, err
	}
	if maxAge == scheduledRefreshAge && found.HasExpired(download.started) {
		s.deps.Logger.WarnContext(ctx, "the SAML metadata has expired; using it all the same",
			slog.String("connection", string(c.ID)), slog.Time("valid_until", found.ValidUntil))
	}
	next, err := s.withMetadata(c, found)
	if err != nil || next.SAML.Equal(&c.SAML) {
		return c, err
	}
	if err := s.storeSAMLSettings(ctx, next); err != nil {
		return nil, err
	}
	_, current, refusal := s.loadEnabledConnection(ctx, c.ID)
	if refusal != nil {
		return nil, refusal
	}
	return current, nil
}

var errOtherEntity = errors.New("the metadata has a different entity ID")

// withMetadata returns a copy of a connection with the settings from its identity provider's metadata.
func (s *Service) withMetadata(c *directory.Connection, found saml.Provider) (*directory.Connection, error) {
	if found.EntityID != c.Issuer {
		return nil, errOtherEntity
	}
	next := *c
	next.SAML.SetProvider(found.SSOURL, found.PostRequests, found.SignRequests, found.Certificates,
		directory.Time(saml.Expiry(found.Certificates...).UnixMicro()))
	return &next, errors.Join(saml.CheckSSOURL(found.SSOURL, s.deps.Dev), next.Validate())
}

// refreshSAMLConnections checks the expiry of all enabled SAML connections, and refreshes those that have a metadata URL.
func (s *Service) refreshSAMLConnections(ctx context.Context) error {
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return err
	}
	var connections []*directory.Connection
	for c := range view.AllConnections() {
		if c.Enabled && c.IsSAML() {
			connections = append(connections, c)
		}
	}
	var failed atomic.Int32
	provider.ForEachPaced(ctx, connections, func(c *directory.Connection) {
		corrected, err := s.correctSAMLExpiry(ctx, c)
		if !corrected && c.SAML.MetadataURL != "" { // a corrected connection has a new version, and waits for the next run
			_, err = s.refreshSAMLMetadata(ctx, c, scheduledRefreshAge)
		}
		if err != nil {
			failed.Add(1)
			s.deps.Logger.WarnContext(ctx, "failed to refresh SAML metadata; keeping the last copy",
				slog.String("connection", string(c.ID)), slog.Any("error", err))
		}
	})
	if n := failed.Load(); n > 0 {
		return fmt.Errorf("cannot refresh the metadata of %d SAML connections", n)
	}
	return ctx.Err()
}
