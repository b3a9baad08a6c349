package main

import (
	"errors"
	"fmt"
	"net"
	"net/http/httptest"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"domicile/internal/egress/dnstest"
)

// inNamespaceEnv is an environment variable that tells the child process that it is running inside the namespaces.
const inNamespaceEnv = "DOMICILE_CHAOS_INSIDE"

// runInNamespaces runs this program again in new namespaces and returns its exit code. All processes, links and mounts
// that the child creates disappear when it exits, even if it crashes.
func runInNamespaces() int {
	self, err := os.Executable()
	if err != nil {
		fmt.Fprintln(os.Stderr, "chaos:", err)
		return 1
	}
	cmd := exec.Command(self, os.Args[1:]...)
	cmd.Env = append(os.Environ(), inNamespaceEnv+"=1")
	cmd.Stdin = os.Stdin
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Pdeathsig:    syscall.SIGKILL,
		Cloneflags:   syscall.CLONE_NEWNET | syscall.CLONE_NEWPID,
		Unshareflags: syscall.CLONE_NEWNS,
	}
	if os.Geteuid() != 0 {
		cmd.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}}
	}
	err = cmd.Run() // the child receives interrupts directly, so they need no forwarding
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return max(1, exit.ExitCode())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "chaos: cannot create namespaces for partitions; run as root or enable user namespaces:", err)
		return 1
	}
	return 0
}

// network manages the links between the test process and the nodes. The namespace of the test process acts as the
// router.
type network struct {
	links    int
	services byte
	dns      *dnstest.Server
	hosts    map[string]string // DNS name of each node, by IP address
}

// setUpNetwork sets up mounts, routing and DNS in the new namespaces.
func setUpNetwork(dir string) (*network, error) {
	for _, tool := range []string{"ip", "nsenter"} {
		if _, err := exec.LookPath(tool); err != nil {
			return nil, fmt.Errorf("partitions require %s; install iproute2 and util-linux: %w", tool, err)
		}
	}
	if err := syscall.Mount("proc", "/proc", "proc", 0, ""); err != nil {
		return nil, fmt.Errorf("mount /proc in the namespace: %w", err)
	}
	if err := syscall.Mount("tmpfs", "/run", "tmpfs", 0, "mode=755"); err != nil {
		return nil, fmt.Errorf("mount /run in the namespace: %w", err)
	}
	if err := os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0o644); err != nil {
		return nil, fmt.Errorf("enable IP forwarding in the namespace: %w", err)
	}
	if err := runIPCommands("link set lo up"); err != nil {
		return nil, err
	}
	dns, err := startDNS(dir)
	return &network{dns: dns, hosts: make(map[string]string)}, err
}

// addHost creates a network namespace for a node, links it to the router, and returns the node's IP address.
func (n *network) addHost(name string) (string, error) {
	n.links++
	router := fmt.Sprintf("198.18.%d.1", n.links)
	host := fmt.Sprintf("198.18.%d.2", n.links)
	outer := fmt.Sprintf("link%d", n.links)
	if err := runIPCommands("netns add " + name); err != nil {
		return "", err
	}
	err := runIPCommands(
		fmt.Sprintf("link add %s type veth peer name eth0 netns %s", outer, name),
		fmt.Sprintf("addr add %s/30 dev %s", router, outer),
		fmt.Sprintf("link set %s up", outer),
	)
	if err != nil {
		return "", err
	}
	if err := n.registerName(name, host); err != nil {
		return "", err
	}
	return host, runIPInNamespace(name,
		"link set lo up",
		fmt.Sprintf("addr add %s/30 dev eth0", host),
		"link set eth0 up",
		"route add default via "+router,
	)
}

// addService assigns an IP address and a DNS name to a service in the test process, and returns the IP address. The IP
// address is in the private range that the nodes are allowed to connect to.
func (n *network) addService(name string) (string, error) {
	n.services++
	address := netip.AddrFrom4([4]byte{10, 0, 0, n.services})
	n.dns.SetAddresses(name, []netip.Addr{address})
	return address.String(), runIPCommands("addr add " + address.String() + "/32 dev lo")
}

// exposeToNodes starts an HTTPS proxy through which the nodes can reach a server on a loopback address. The proxy runs
// until the test ends. The nodes trust the proxy's certificate, because newReceiver installs it as a CA certificate.
func (n *network) exposeToNodes(target string) (string, error) {
	host := fmt.Sprintf("idp-%d.example.com", n.services)
	address, err := n.addService(host)
	if err != nil {
		return "", err
	}
	server := httptest.NewUnstartedServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: target}))
	_ = server.Listener.Close()
	if server.Listener, err = net.Listen("tcp", net.JoinHostPort(address, "443")); err != nil {
		return "", err
	}
	server.StartTLS()
	return "https://" + host, nil
}

// nsenterCommand returns a command prefix that runs a program in a node's namespace. The program replaces nsenter, so
// it has the same process ID.
func nsenterCommand(name string) []string {
	return []string{"nsenter", "--net=" + filepath.Join("/run/netns", name)}
}

// direction identifies one-way traffic between the IP addresses of two nodes.
type direction struct{ from, to string }

// bothDirections returns the inbound and outbound directions between one node and each of the others.
func bothDirections(one string, others []string) []direction {
	return append(outboundDirections(one, others), inboundDirections(one, others)...)
}

func outboundDirections(one string, others []string) []direction {
	var all []direction
	for _, other := range others {
		all = append(all, direction{one, other})
	}
	return all
}

func inboundDirections(one string, others []string) []direction {
	var all []direction
	for _, other := range others {
		all = append(all, direction{other, one})
	}
	return all
}

// blockTraffic silently drops all packets that are sent in the given directions.
func blockTraffic(directions []direction) error { return changeBlackholeRules("add", directions) }

// unblockTraffic undoes blockTraffic.
func unblockTraffic(directions []direction) error { return changeBlackholeRules("del", directions) }

func changeBlackholeRules(verb string, directions []direction) error {
	var lines []string
	for _, d := range directions {
		lines = append(lines, fmt.Sprintf("rule %s from %s to %s blackhole", verb, d.from, d.to))
	}
	return runIPCommands(lines...)
}

// runIPCommands runs ip(8) commands in the router's namespace.
func runIPCommands(lines ...string) error { return runIPBatch(lines) }

// runIPInNamespace runs ip(8) commands in the named node's namespace.
func runIPInNamespace(name string, lines ...string) error { return runIPBatch(lines, "-n", name) }

func runIPBatch(lines []string, args ...string) error {
	cmd := exec.Command("ip", append(args, "-batch", "-")...)
	cmd.Stdin = strings.NewReader(strings.Join(lines, "\n") + "\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("ip %s: %w: %s", strings.Join(lines, "; "), err, strings.TrimSpace(string(out)))
	}
	return nil
}
