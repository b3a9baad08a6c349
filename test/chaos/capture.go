package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"domicile/internal/api"
	"domicile/test/region"
)

// packetCapture records the source and destination of all connections that pass through the router. All traffic that leaves a
// node's namespace goes through the router.
type packetCapture struct {
	socket *os.File

	mu    sync.Mutex
	flows map[flow]bool // guarded by mu
}

// flow identifies traffic by its source IP address and its destination IP address and port.
type flow struct{ from, to string }

// newFlowFilter is a socket filter for IPv4, the only protocol that is routed. It drops the packets of established TCP
// connections.
var newFlowFilter = []unix.SockFilter{
	{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_ABS, K: 9},
	{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.IPPROTO_TCP, Jf: 4},
	{Code: unix.BPF_LDX | unix.BPF_B | unix.BPF_MSH},
	{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_IND, K: 13},
	{Code: unix.BPF_ALU | unix.BPF_AND, K: 0x12}, // keep only the SYN and ACK flags
	{Code: unix.BPF_JMP | unix.BPF_JEQ, K: 0x02, Jf: 1},
	{Code: unix.BPF_RET, K: 64},
	{Code: unix.BPF_RET},
}

func startCapture() (*packetCapture, error) {
	ipv4 := binary.NativeEndian.Uint16([]byte{8, 0})
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, int(ipv4))
	if err == nil {
		err = errors.Join(
			unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{
				Len: uint16(len(newFlowFilter)), Filter: &newFlowFilter[0],
			}),
			unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, 8<<20))
	}
	if err != nil {
		return nil, fmt.Errorf("capture packets: %w", err)
	}
	c := &packetCapture{socket: os.NewFile(uintptr(fd), "packets"), flows: make(map[flow]bool)}
	go c.readPackets()
	return c, nil
}

func (c *packetCapture) readPackets() {
	for packet := make([]byte, 64); ; {
		if _, err := c.socket.Read(packet); err != nil {
			return
		}
		payload := packet[4*(packet[0]&15):]
		if packet[9] == unix.IPPROTO_ICMP && payload[0] == 3 {
			// Ignore the ICMP "destination unreachable" packets that the kernel sends when a response arrives too late.
			continue
		}
		to := netip.AddrPortFrom(netip.AddrFrom4([4]byte(packet[16:])), binary.BigEndian.Uint16(payload[2:]))
		c.mu.Lock()
		c.flows[flow{netip.AddrFrom4([4]byte(packet[12:])).String(), to.String()}] = true
		c.mu.Unlock()
	}
}

func (c *packetCapture) capturedFlows() map[flow]bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.flows)
}

// checkResidencyReports checks the residency reports of both regions. It compares each report with all connections that the
// region's nodes have opened since startup.
func checkResidencyReports(ctx context.Context, h *harness) error {
	us, eu := h.target.region, h.other.region
	return errors.Join(sleep(ctx, 5*time.Second), h.packets.checkResidencyReport(ctx, us, eu),
		h.packets.checkResidencyReport(ctx, eu, us))
}

// checkResidencyReport checks that a region's residency report and the captured traffic agree. The report must list
// every flow that was captured before the report was requested. Conversely, every destination in the report must appear
// in the capture within a short time.
func (c *packetCapture) checkResidencyReport(ctx context.Context, r, foreign *region.Region) error {
	var report api.Residency
	before := c.capturedFlows()
	err := errors.Join(sleep(ctx, time.Second), r.CallAdmin(ctx, r.Nodes[0], http.MethodGet, "/residency", nil, &report),
		sleep(ctx, time.Second))
	after, kinds := c.capturedFlows(), make(map[string]int)
	for _, node := range report.Nodes {
		from := r.Hosts[slices.IndexFunc(r.Nodes, func(n *region.Node) bool { return n.Name == node.Node })]
		for _, called := range node.Called {
			kinds[called.Kind]++
			delete(before, flow{from, called.Address})
			to, _, _ := net.SplitHostPort(called.Address)
			if !after[flow{from, called.Address}] && to != from || slices.Contains(foreign.Hosts, to) {
				err = errors.Join(err,
					fmt.Errorf("%s reports %+v, which was not captured or is in another region", node.Node, called))
			}
		}
	}
	for unreported := range before {
		if slices.Contains(r.Hosts, unreported.from) {
			err = errors.Join(err, fmt.Errorf("%s connected to %s, which is not in the report", unreported.from, unreported.to))
		}
	}
	if kinds["peer"]*kinds["dns"]*kinds["application"] == 0 {
		err = errors.Join(err,
			fmt.Errorf("the report for %s must list peer, DNS and application connections, but has only %v", r.ID, kinds))
	}
	return err
}
