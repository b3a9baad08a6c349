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

// regionLayout holds the name and the ports of a region.
type regionLayout struct {
	id, name string
	base     int // first of the region's 100 ports, used by the load balancer; the nodes use the following ports
}

func (rl regionLayout) balancerAddr() string { return region.LoopbackAddress(rl.base) }
func (rl regionLayout) url() string          { return "http://" + rl.balancerAddr() }
func (rl regionLayout) loginURL() string {
	return fmt.Sprintf("http://%s.localhost:%d/login", rl.id, rl.base)
}

// regionLayouts returns the two regions of an installation whose first port is base.
func regionLayouts(base int) []regionLayout {
	return []regionLayout{{id: "us", name: "United States", base: base}, {id: "eu", name: "European Union", base: base + 100}}
}

// prepareRegion creates a region's files, unless they already exist from an earlier run.
func (o *Options) prepareRegion(ctx context.Context, rl regionLayout, all []regionLayout) (*region.Region, error) {
	backups, err := filepath.Abs(filepath.Join(o.Dir, rl.id, "backups"))
	if err == nil {
		err = os.MkdirAll(backups, 0o700)
	}
	if err != nil {
		return nil, err
	}
	return region.Prepare(ctx, region.Options{
		Binary: o.Executable, Dir: filepath.Join(o.Dir, rl.id), ID: rl.id, Port: rl.base, StartTimeout: waitTimeout,
		Configure: func(_ int, c *config.Config) {
			c.Regions = nil
			for _, rl := range all {
				c.Regions = append(c.Regions, config.Region{ID: rl.id, Name: rl.name, URL: rl.url(), LoginURL: rl.loginURL()})
			}
			c.Mail, c.Phone, c.DNS = o.mailConfig(rl), o.phoneConfig(), config.DNS{Servers: []string{o.dnsAddr()}}
			c.Console.FrameOrigins = o.FrameOrigins
			c.IdP.GoogleURL = "http://" + o.googleAddr()
			c.Applications.DocumentsURL = "http://" + o.documentsAddr()
			c.Backup = config.Backup{To: backups, Every: 10 * time.Minute, Keep: config.Retention{Hours: 24}}
		},
	})
}
