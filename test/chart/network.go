package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// setUpNetwork configures the test's namespace as the router between pods.
func setUpNetwork(ctx context.Context) error {
	return errors.Join(
		syscall.Mount("proc", "/proc", "proc", 0, ""),
		syscall.Mount("tmpfs", "/run", "tmpfs", 0, "mode=755"),
		os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0o644),
		runProgram(ctx, "ip", "link", "set", "lo", "up"))
}

// addPodNetwork creates the network namespace for the nth pod. As in a real cluster, a replacement pod gets a new IP
// address.
func addPodNetwork(ctx context.Context, n int) (file, address string, err error) {
	for _, line := range []string{
		"netns add pod#", "link add pod# type veth peer name eth0 netns pod#", "addr add 198.18.#.1/30 dev pod#",
		"link set pod# up",
		"-n pod# addr add 198.18.#.2/30 dev eth0", "-n pod# link set eth0 up", "-n pod# link set lo up",
		"-n pod# route add default via 198.18.#.1",
	} {
		if err := runProgram(ctx, "ip", strings.Fields(strings.ReplaceAll(line, "#", strconv.Itoa(n)))...); err != nil {
			return "", "", err
		}
	}
	return fmt.Sprint("/run/netns/pod", n), fmt.Sprintf("198.18.%d.2", n), nil
}

// forwardPort listens on an IP address and port, and proxies each connection to the target that the given function
// selects. Like kube-proxy, it never tries a second target.
func forwardPort(ctx context.Context, ip string, port int, target func() string) error {
	if err := runProgram(ctx, "ip", "addr", "replace", ip+"/32", "dev", "lo"); err != nil {
		return err
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(ip, strconv.Itoa(port)))
	if err != nil {
		return err
	}
	go func() {
		for {
			in, err := listener.Accept()
			if err != nil {
				return
			}
			go proxyConnection(in, target())
		}
	}()
	return nil
}

func proxyConnection(in net.Conn, target string) {
	defer in.Close()
	out, err := net.DialTimeout("tcp", target, 5*time.Second)
	if err != nil {
		return
	}
	go func() {
		defer out.Close()
		_, _ = io.Copy(out, in)
	}()
	_, _ = io.Copy(in, out)
}
