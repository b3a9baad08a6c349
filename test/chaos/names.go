package main

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"syscall"

	"domicile/internal/egress/dnstest"
)

// nameServer is where the run answers for the nodes' names, on the router.
const nameServer = "198.18.0.53"

// startDNS starts the name server and makes it the only one that processes of the run know.
func startDNS(dir string) (*dnstest.Server, error) {
	if err := runIP("addr add " + nameServer + "/32 dev lo"); err != nil {
		return nil, err
	}
	server, err := dnstest.Listen(net.JoinHostPort(nameServer, "53"))
	if err != nil {
		return nil, fmt.Errorf("start the name server: %w", err)
	}
	resolver := filepath.Join(dir, "resolv.conf")
	if err := os.WriteFile(resolver, []byte("nameserver "+nameServer+"\n"), 0o644); err != nil {
		return nil, err
	}
	if err := syscall.Mount(resolver, "/etc/resolv.conf", "", syscall.MS_BIND, ""); err != nil {
		return nil, fmt.Errorf("put the name server into /etc/resolv.conf: %w", err)
	}
	return server, nil
}

// registerName gives a node's address a name, under which its peers know it.
func (n *network) registerName(name, host string) error {
	address, err := netip.ParseAddr(host)
	if err != nil {
		return err
	}
	n.hosts[host] = name + ".chaos"
	n.dns.SetAddresses(n.hosts[host], []netip.Addr{address})
	return nil
}

// withHostName returns a node's host:port with its name in place of the address.
func (n *network) withHostName(peer string) string {
	host, port, err := net.SplitHostPort(peer)
	if err != nil || n.hosts[host] == "" {
		return peer
	}
	return net.JoinHostPort(n.hosts[host], port)
}
