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

// nameServer is the address of the DNS server that resolves the nodes' names. The server runs on the router.
const nameServer = "198.18.0.53"

// startDNS starts the DNS server and makes it the only name server for all processes in the run.
func startDNS(dir string) (*dnstest.Server, error) {
	if err := runIPCommands("addr add " + nameServer + "/32 dev lo"); err != nil {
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
		return nil, fmt.Errorf("replace /etc/resolv.conf: %w", err)
	}
	return server, nil
}

// registerName adds a DNS name for a node's IP address. Peers use that name to connect to the node.
func (n *network) registerName(name, host string) error {
	address, err := netip.ParseAddr(host)
	if err != nil {
		return err
	}
	n.hosts[host] = name + ".chaos"
	n.dns.SetAddresses(n.hosts[host], []netip.Addr{address})
	return nil
}

// replaceIPWithHostName replaces the IP address in a node's host:port with its DNS name.
func (n *network) replaceIPWithHostName(peer string) string {
	host, port, err := net.SplitHostPort(peer)
	if err != nil || n.hosts[host] == "" {
		return peer
	}
	return net.JoinHostPort(n.hosts[host], port)
}
