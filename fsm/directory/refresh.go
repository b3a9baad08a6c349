package directory

import "slices"

const (
	// RefreshGrace is for how long a refresh token that was used gets its answer again: the first one may have been lost.
	RefreshGrace = Time(60_000_000)
	// MaxRefreshChains bounds the chains of one application in a session, one for each tab of a browser, say. The one that was
	// not used for longest goes.
	MaxRefreshChains = 20
	// maxRefreshUses bounds the tokens of a chain that are in their grace.
	maxRefreshUses = 16
)

// RefreshChain is the refresh tokens that follow from one code of a public application. Each buys the next (RFC 9700 §4.14.2).
type RefreshChain struct {
	ID          uint64 // seq of the command that began it
	Application ApplicationID
	Turn        uint64 // of the token that is not used yet; the first has 0
	Used        []Time // when those just before it were used, the oldest first
}

// Rotate returns the chain after its newest token is used.
func (c RefreshChain) Rotate(now Time) RefreshChain {
	recent := slices.DeleteFunc(slices.Clone(c.Used), func(used Time) bool { return now >= used+RefreshGrace })
	c.Turn, c.Used = c.Turn+1, append(recent[max(0, len(recent)+1-maxRefreshUses):], now)
	return c
}

// InGracePeriod returns when the token of a turn was used, if that is less than RefreshGrace ago.
func (c RefreshChain) InGracePeriod(turn uint64, now Time) (Time, bool) {
	if turn >= c.Turn || c.Turn-turn > uint64(len(c.Used)) {
		return 0, false
	}
	used := c.Used[uint64(len(c.Used))-(c.Turn-turn)]
	return used, now < used+RefreshGrace
}

// Chain finds a chain of an application in the session.
func (s *Session) Chain(application ApplicationID, id uint64) (RefreshChain, bool) {
	for _, chain := range s.Chains {
		if chain.ID == id && chain.Application == application {
			return chain, true
		}
	}
	return RefreshChain{}, false
}

// WithoutChain returns the session without a chain.
func (s Session) WithoutChain(id uint64) *Session {
	s.Chains = slices.DeleteFunc(slices.Clone(s.Chains), func(c RefreshChain) bool { return c.ID == id })
	return &s
}

// WithChain returns the session with a chain as the one that was used last. Only applications that know of the session keep theirs.
func (s Session) WithChain(chain RefreshChain) *Session {
	chains, siblings := []RefreshChain{chain}, 1
	for _, other := range s.Chains {
		if other.ID == chain.ID || !slices.Contains(s.Applications, other.Application) {
			continue
		}
		if other.Application == chain.Application {
			if siblings++; siblings > MaxRefreshChains {
				continue
			}
		}
		chains = append(chains, other)
	}
	s.Chains = chains
	return &s
}
