package bundle

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"domicile/internal/loopback"
)

const defaultPeerPort = "7946"

// A Node is a node's name and the host:port at which the other nodes reach it.
type Node struct {
	Name    string `json:"name"`
	Address string `json:"address"`
}

var (
	nodeName = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]{0,62}$`)
	// The last label must contain a letter, so that a mistyped IP address is not taken for a name.
	hostName = regexp.MustCompile(`^([a-z0-9_][a-z0-9_-]{0,62}\.){0,16}[a-z0-9_-]{0,31}[a-z][a-z0-9_-]{0,31}\.?$`)
)

// ParseNode parses NAME=HOST or NAME=HOST:PORT. If the text is only a name, the address is empty.
func ParseNode(text string) (Node, error) {
	name, address, hasAddress := strings.Cut(strings.ToLower(text), "=")
	n := Node{Name: strings.TrimSpace(name)}
	if err := checkNodeName(n.Name); err != nil || !hasAddress {
		return n, err
	}
	var err error
	if n.Address, err = parseAddress(strings.TrimSpace(address)); err != nil {
		return n, fmt.Errorf("the address of node %s, %.100q, %w", n.Name, address, err)
	}
	return n, nil
}

func checkNodeName(name string) error {
	if !nodeName.MatchString(name) {
		return fmt.Errorf("the node name %.100q must consist of at most 63 letters, digits, hyphens and dots, such as us-1", name)
	}
	if file := certificateFile(name); file == CAFile || file == publicCertificateFile {
		return fmt.Errorf("the node name %q is reserved for the file %s; choose another name", name, file)
	}
	return nil
}

func parseAddress(text string) (string, error) {
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		host, port = strings.TrimSuffix(strings.TrimPrefix(text, "["), "]"), defaultPeerPort
	}
	ip, err := netip.ParseAddr(host)
	number, portErr := strconv.ParseUint(port, 10, 16)
	switch {
	case err != nil && !hostName.MatchString(host), portErr != nil, number == 0:
		return "", errors.New("must be an IP address or a DNS name, with an optional port, such as 10.0.0.11 or us-1.internal:7946")
	case ip.IsUnspecified() || ip.IsMulticast() || ip.Zone() != "":
		return "", errors.New("is not an address at which other nodes can reach it")
	case err == nil:
		host = ip.Unmap().String()
	}
	return net.JoinHostPort(host, strconv.FormatUint(number, 10)), nil
}

// Host returns the node's address without the port.
func (n Node) Host() string {
	host, _, _ := net.SplitHostPort(n.Address)
	return host
}

// checkNodes returns an error unless the nodes can form one region.
func checkNodes(nodes []Node) error {
	if len(nodes) == 0 {
		return errors.New("a region needs at least one node")
	}
	for i, n := range nodes {
		if err := checkNodeName(n.Name); err != nil {
			return err
		}
		if address, err := parseAddress(n.Address); err != nil || address != n.Address {
			return fmt.Errorf("node %s needs an address, as in %[1]s=10.0.0.11", n.Name)
		}
		for _, other := range nodes[:i] {
			switch {
			case other.Name == n.Name:
				return fmt.Errorf("node %s is listed twice", n.Name)
			case other.Address == n.Address:
				return fmt.Errorf("nodes %s and %s have the same address, %s", other.Name, n.Name, n.Address)
			case loopback.IsHost(other.Host()) != loopback.IsHost(n.Host()):
				return fmt.Errorf("nodes %s and %s cannot reach each other, because one has a loopback address", other.Name, n.Name)
			}
		}
	}
	return nil
}

// mergeNodes returns the known nodes and the added ones, sorted by name. An added node replaces a known node of the same
// name, unless it has no address.
func mergeNodes(known, added []Node) []Node {
	all := slices.Clone(known)
	for _, n := range added {
		if i := indexOfNode(known, n.Name); i < 0 {
			all = append(all, n)
		} else if n.Address != "" {
			all[i] = n
		}
	}
	slices.SortStableFunc(all, func(a, b Node) int { return strings.Compare(a.Name, b.Name) })
	return all
}

func indexOfNode(nodes []Node, name string) int {
	return slices.IndexFunc(nodes, func(n Node) bool { return n.Name == name })
}
