package egresstest

import (
	"net/netip"
	"slices"
	"syscall"
	"testing"
)

// LoopbackOnly is an egress.Config.Last that connects to loopback only. Any other address that the guard lets through fails the test,
// except for the public ones that the test expects, which are treated as unreachable.
func LoopbackOnly(t testing.TB, public ...string) func(netip.AddrPort) error {
	return func(target netip.AddrPort) error {
		if target.Addr().Unmap().IsLoopback() {
			return nil
		}
		if !slices.Contains(public, target.Addr().String()) {
			t.Errorf("the guard let %s through", target)
		}
		return syscall.ECONNREFUSED
	}
}
