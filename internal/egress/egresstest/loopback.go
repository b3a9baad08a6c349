package egresstest

import (
	"net/netip"
	"slices"
	"syscall"
	"testing"
)

// AllowLoopbackOnly returns a hook for egress.Config.BeforeConnect that allows only loopback connections. The hook reports
// the given public IP addresses as unreachable. If the guard lets any other address through, the hook fails the test.
func AllowLoopbackOnly(t testing.TB, public ...string) func(netip.AddrPort) error {
	return func(target netip.AddrPort) error {
		if target.Addr().Unmap().IsLoopback() {
			return nil
		}
		if !slices.Contains(public, target.Addr().String()) {
			t.Errorf("the egress guard allowed a connection to %s", target)
		}
		return syscall.ECONNREFUSED
	}
}
