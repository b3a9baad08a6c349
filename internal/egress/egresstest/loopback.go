package egresstest

import (
	"net/netip"
	"slices"
	"syscall"
	"testing"
)

// AllowLoopbackOnly returns a hook for egress.Config.BeforeConnect that allows only loopback connections. All other
// connections fail with ECONNREFUSED. They also fail the test, because the client should have blocked them, unless
// their IP address is one of the given public addresses.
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
