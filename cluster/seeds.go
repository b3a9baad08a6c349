package cluster

import (
	"slices"

	"domicile/cluster/peer"
)

// missingSeeds returns the addresses of the other members that are not among this node's seeds.
func (m *membership) missingSeeds() (hosts []string) {
	for _, server := range m.activeServers() {
		if host := peer.ParseAddress(server.Address).Host; server.ID != m.self.ID && !slices.Contains(m.config.Seeds, host) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}
