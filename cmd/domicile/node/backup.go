package node

import (
	"context"
	"fmt"
	"io"
	"math"
	"net/url"
	"time"

	"domicile/cluster/storage"
	"domicile/cmd/domicile/node/config"
	"domicile/console"
	"domicile/console/backup"
	"domicile/internal/egress"
)

// backupStore returns the region's backup store, or nil if none is configured.
func backupStore(cfg config.Config, k keys) (*backup.Store, error) {
	if cfg.Backup.To == "" {
		return nil, nil
	}
	place, err := backupPlace(cfg, k)
	if err != nil {
		return nil, fmt.Errorf("backup: %w", err)
	}
	identity := k.credentials.Identity()
	return &backup.Store{Place: place, Identity: identity, KeysOf: storage.BackupKeys, Open: func(r io.Reader) (io.Reader, error) {
		return storage.ReadBackup(r, k.keyring, identity)
	}}, nil
}

// newBackups returns the job that takes scheduled backups, or nil without a store.
func newBackups(cfg config.Config, store *backup.Store, o *observability, service *console.Service) func(context.Context) error {
	if store == nil {
		return nil
	}
	keeper := backup.New(backup.Config{
		Store: store, Every: cfg.Backup.Every, Retention: backup.Retention(cfg.Backup.Keep),
		Take: service.Backup, Now: time.Now, Logger: o.logger,
	})
	o.registry.MustRegister(keeper.Gauge())
	return keeper.Run
}

func backupPlace(cfg config.Config, k keys) (backup.Place, error) {
	name, prefix, ok := cfg.Backup.Bucket()
	if !ok {
		return backup.Directory{Path: cfg.Backup.To, AnyDisk: cfg.Dev}, nil
	}
	s3 := &cfg.Backup.S3
	address, err := url.Parse(s3.Endpoint)
	if err != nil {
		return nil, err
	}
	way := toChosen(cfg, egress.ToBackup, address, s3.AllowPrivate)
	way.HeaderTimeout, way.TotalTimeout, way.MaxBody = time.Minute, time.Hour, math.MaxInt64-1 // a backup is one answer
	return backup.NewBucket(backup.BucketConfig{
		Endpoint: s3.Endpoint, Name: name, Prefix: prefix, Location: s3.Location, AccessKey: s3.AccessKey, SecretKey: k.backupSecret.Reveal(),
		Transport: egress.New(way).HTTP().Transport,
	})
}
