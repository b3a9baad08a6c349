package alerts

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"domicile/cmd/domicile/node/config"
	"domicile/test/region"
)

const (
	ready     = "domicile_cluster_ready"
	hasLeader = "domicile_cluster_has_leader"
	isLeader  = "domicile_cluster_is_leader"
)

// waitTimeout limits every wait. It is generous, because the machine may be busy.
const waitTimeout = 2 * time.Minute

// diskSize is the size of each node's file system. A node stops writing when less than a tenth of it is free.
const diskSize = 32 << 20

// scrapedRegion is a running region whose nodes each have their own disk. The free space of the machine's disk
// therefore raises no alert.
type scrapedRegion struct {
	*region.Region
	t *testing.T
}

func startRegion(t *testing.T, o region.Options) scrapedRegion {
	t.Helper()
	configure := o.Configure
	o.Binary = cmp.Or(o.Binary, binary)
	o.Configure = func(n int, c *config.Config) {
		disk := t.TempDir()
		check(t, syscall.Mount("tmpfs", disk, "tmpfs", 0, fmt.Sprintf("size=%d,mode=700", diskSize)))
		t.Cleanup(func() { check(t, syscall.Unmount(disk, syscall.MNT_DETACH)) })
		c.DataDir = filepath.Join(disk, "data")
		if configure != nil {
			configure(n, c)
		}
	}
	return scrapedRegion{region.New(t, o), t}
}

// samples holds the values of one node's series, such as `domicile_cluster_divergence{state="excluded"}`.
type samples map[string]float64

// scrape holds the samples of each node by its name. A node that did not respond has only the series "up".
type scrape map[string]samples

func (r scrapedRegion) scrapeNow() scrape {
	r.t.Helper()
	s := scrape{}
	for _, node := range r.Nodes {
		status, body, err := region.SendJSONRequest(r.t.Context(), r.Client, http.MethodGet, node.Ops+"/metrics", "", "", nil)
		if err != nil || status != http.StatusOK {
			s[node.Name] = samples{"up": 0}
			continue
		}
		s[node.Name] = samples{"up": 1}
		for line := range strings.Lines(string(body)) {
			if end := strings.LastIndexByte(line, ' '); line[0] != '#' {
				s[node.Name][line[:end]], err = strconv.ParseFloat(strings.TrimSpace(line[end:]), 64)
				check(r.t, err)
			}
		}
		if started, ok := s[node.Name][startTime]; ok {
			// Whole seconds would give a node that has just started a negative uptime.
			s[node.Name][uptime] = float64(time.Now().UnixMilli())/1000 - started
		}
	}
	return s
}

// A condition returns an error until a scrape shows a certain state. Tests repeat a scrape for minutes, so it must not
// be one that caught an election, or that came before the nodes noticed the fault.
type condition func(scrape) error

// scrapeWhen returns the first scrape that meets all conditions.
func (r scrapedRegion) scrapeWhen(conditions ...condition) scrape {
	r.t.Helper()
	for deadline := time.Now().Add(waitTimeout); ; time.Sleep(250 * time.Millisecond) {
		s := r.scrapeNow()
		unmet := slices.IndexFunc(conditions, func(c condition) bool { return c(s) != nil })
		if unmet < 0 {
			return s
		}
		if time.Now().After(deadline) {
			for _, node := range r.Nodes {
				log, _ := os.ReadFile(node.LogFile())
				r.t.Logf("log of %s:\n%s", node.Name, log[max(0, len(log)-3000):])
			}
			r.t.Fatal(conditions[unmet](s))
		}
	}
}

// scrapeHealthy waits until all nodes are ready and follow a leader, and the given conditions are met too.
func (r scrapedRegion) scrapeHealthy(conditions ...condition) scrape {
	r.t.Helper()
	return r.scrapeWhen(append(conditions, sumIs(ready, r.Size), sumIs(hasLeader, r.Size), hasOneLeader)...)
}

// hasOneLeader is the condition that no election is in progress.
func hasOneLeader(s scrape) error {
	for name, node := range s {
		if node[isLeader] > node[hasLeader] {
			return fmt.Errorf("%s has only just become the leader", name)
		}
	}
	return sumIs(isLeader, 1)(s)
}

// sumIs is the condition that the nodes' values of a series add up to want.
func sumIs(series string, want int) condition {
	return func(s scrape) error {
		var sum float64
		for _, node := range s {
			sum += node[series]
		}
		if sum != float64(want) {
			return fmt.Errorf("the sum of %s is %v, want %d", series, sum, want)
		}
		return nil
	}
}

// isBetween is the condition that a node's value of a series is in the given range.
func isBetween(node *region.Node, series string, low, high float64) condition {
	return func(s scrape) error {
		if value, ok := s[node.Name][series]; !ok || value < low || value > high {
			return fmt.Errorf("%s of %s is %v (exported: %t), want %v to %v", series, node.Name, value, ok, low, high)
		}
		return nil
	}
}
