package limit

import (
	"net/netip"
	"time"
)

// Throttle bounds what may come from one network: price for each, after a burst of so many.
type Throttle struct {
	name     string
	interval time.Duration
	burst    int
}

// The throttles. A whole office may sit behind one address, so they let a crowd in and stop only what no crowd does; guessing
// is bounded where it happens, for each account and across all nodes (command.CountAttempt). None of these is for a connection
// or an organization: an anonymous caller could use it up and keep everybody out.
var (
	Start    = &Throttle{"start", 100 * time.Millisecond, 300}
	Callback = &Throttle{"callback", 100 * time.Millisecond, 300}
	Failure  = &Throttle{"failure", 3 * time.Second, 60}       // callbacks that were refused
	Code     = &Throttle{"code", 2 * time.Second, 30}          // mailed codes, recovery codes, passkeys
	Logout   = &Throttle{"logout", 5 * time.Millisecond, 2000} // providers; whole organizations leave at once
	Client   = &Throttle{"client", 5 * time.Millisecond, 1000} // applications at their endpoints
)

// Outgoing is for what an organization lets the region ask of hosts that it names: identity providers and DNS. It is by
// organization, since only those who administer it can use it up.
var Outgoing = &Throttle{"outgoing", 2 * time.Second, 30}

// Networks names where a request comes from: an IPv4 address; or the 64 bits that one IPv6 customer has, and the site of 48 bits
// that they belong to: some customers have all of one, with 65,536 networks. What comes from this machine itself is no place: a
// proxy here that is not trusted stands for everybody.
func Networks(ip string) (network, site string) {
	address, err := netip.ParseAddr(ip)
	switch address = address.Unmap().WithZone(""); {
	case err != nil:
		return "unknown", ""
	case address.IsLoopback():
		return "", ""
	case address.Is4():
		return address.String(), ""
	}
	prefix := func(bits int) string {
		masked, _ := address.Prefix(bits) // an IPv6 address has as many
		return masked.String()
	}
	return prefix(64), prefix(48)
}

// siteShare is how many networks' share a whole site gets.
const siteShare = 16

// applyThrottle pays, or asks about, a throttle for the networks that a request comes from.
func (l *Limiter) applyThrottle(ip string, t *Throttle, check func(key string, cost, burst time.Duration) time.Duration) time.Duration {
	network, site := Networks(ip)
	if network == "" {
		return 0
	}
	burst := t.interval * time.Duration(t.burst)
	wait := check(t.name+" "+network, t.interval, burst)
	if site != "" && wait <= 0 {
		wait = check(t.name+" "+site, t.interval/siteShare, burst)
	}
	return wait
}

// Charge counts one more from the request's place, or says how long it has to wait.
func (l *Limiter) Charge(ip string, t *Throttle) time.Duration {
	if l == nil {
		return 0
	}
	wait := l.applyThrottle(ip, t, l.take)
	if wait > 0 {
		l.throttled.WithLabelValues(t.name).Inc()
	}
	return wait
}

// Peek tells how long the request's place has to wait for something that is charged only when it turns out to be due.
func (l *Limiter) Peek(ip string, t *Throttle) time.Duration {
	if l == nil {
		return 0
	}
	return l.applyThrottle(ip, t, l.peek)
}

// ChargeOutgoing counts one more of what an organization lets the region ask of others, or says how long it has to wait.
func (l *Limiter) ChargeOutgoing(organization string) time.Duration {
	if l == nil {
		return 0
	}
	wait := l.take(Outgoing.name+" "+organization, Outgoing.interval, Outgoing.interval*time.Duration(Outgoing.burst))
	if wait > 0 {
		l.throttled.WithLabelValues(Outgoing.name).Inc()
	}
	return wait
}
