package dev

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"domicile/cmd/domicile/node/config"
	"domicile/test/region"
)

// place is where one region is reached.
type place struct {
	id, name string
	base     int // first port of the region's hundred: that of its balancer; its nodes take the next ones
}

func (p place) balancer() string { return region.Loopback(p.base) }
func (p place) url() string      { return "http://" + p.balancer() }
func (p place) loginURL() string { return fmt.Sprintf("http://%s.localhost:%d/login", p.id, p.base) }

// places returns the two regions of an installation whose first port is base.
func places(base int) []place {
	return []place{{id: "us", name: "United States", base: base}, {id: "eu", name: "European Union", base: base + 100}}
}

// prepare creates the files of a region, unless an earlier start left them.
func (o *Options) prepare(ctx context.Context, p place, all []place) (*region.Region, error) {
	backups, err := filepath.Abs(filepath.Join(o.Dir, p.id, "backups"))
	if err == nil {
		err = os.MkdirAll(backups, 0o700)
	}
	if err != nil {
		return nil, err
	}
	return region.Prepare(ctx, region.Options{
		Binary: o.Executable, Dir: filepath.Join(o.Dir, p.id), ID: p.id, Port: p.base,
		Configure: func(_ int, c *config.Config) {
			c.Regions = nil
			for _, p := range all {
				c.Regions = append(c.Regions, config.Region{ID: p.id, Name: p.name, URL: p.url(), LoginURL: p.loginURL()})
			}
			c.Mail, c.Phone, c.DNS = o.mail(p), o.phone(), config.DNS{Servers: []string{o.nameServer()}}
			c.Backup = config.Backup{To: backups, Every: 10 * time.Minute, Keep: config.Keep{Hours: 24}}
		},
	})
}
