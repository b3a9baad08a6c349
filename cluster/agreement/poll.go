package agreement

import "slices"

// Vote is the checksum that one voter reports for the polled log index.
type Vote struct {
	Voter string
	Known bool // false if the voter did not respond, or has no checksum for the index
	Sum   Sum
}

// Poll compares a node's checksum at one log index with the checksums of all voters. If the node is a voter, Votes
// includes its own vote.
type Poll struct {
	Own   Sum
	Votes []Vote
}

// Verdict is the result of a poll, from the point of view of the node that ran the poll.
type Verdict int

// The possible verdicts. A majority always means more than half of all voters, including those that did not respond.
const (
	Inconclusive Verdict = iota // no voter differs, but too few responded
	Confirmed                   // a majority has this node's checksum
	Outvoted                    // a majority agrees on a different checksum
	Split                       // a voter differs, and no checksum has a majority
)

func quorumSize(voters int) int { return voters/2 + 1 }

// countVotesFor returns the number of voters that reported sum.
func (p Poll) countVotesFor(sum Sum) (n int) {
	for _, v := range p.Votes {
		if v.Known && v.Sum == sum {
			n++
		}
	}
	return n
}

func (p Poll) differsFromOwn(v Vote) bool { return v.Known && v.Sum != p.Own }

// Verdict counts the votes and returns the result.
func (p Poll) Verdict() Verdict {
	need := quorumSize(len(p.Votes))
	switch {
	case p.countVotesFor(p.Own) >= need:
		return Confirmed
	case slices.ContainsFunc(p.Votes, func(v Vote) bool { return v.Known && p.countVotesFor(v.Sum) >= need }):
		return Outvoted
	case slices.ContainsFunc(p.Votes, p.differsFromOwn):
		return Split
	}
	return Inconclusive
}

// DifferingVoters returns the voters whose checksum differs from this node's.
func (p Poll) DifferingVoters() (voters []string) {
	for _, v := range p.Votes {
		if p.differsFromOwn(v) {
			voters = append(voters, v.Voter)
		}
	}
	return voters
}

// UnresponsiveVoters returns the voters whose checksum is unknown.
func (p Poll) UnresponsiveVoters() (voters []string) {
	for _, v := range p.Votes {
		if !v.Known {
			voters = append(voters, v.Voter)
		}
	}
	return voters
}

// CanDemote reports whether enough voters are responding to commit the demotion of an unresponsive voter.
func (p Poll) CanDemote() bool {
	return len(p.Votes)-len(p.UnresponsiveVoters()) >= quorumSize(len(p.Votes)-1)
}

// NextVoterToDemote returns the next voter to demote so that this node's checksum gains a majority. The verdict must be
// Split or Inconclusive, and this node must be a voter.
//
// A voter with a different checksum is demoted first, provided that the responding voters still form a majority to
// commit the change. An unresponsive voter is demoted only as a last resort, because its demotion could give the
// majority to another checksum. In that case, a voter that is down is chosen before one that is merely slow.
func (p Poll) NextVoterToDemote(down []string) string {
	silent := p.UnresponsiveVoters()
	differing := slices.DeleteFunc(slices.Clone(p.Votes), func(v Vote) bool { return !p.differsFromOwn(v) })
	responding := len(p.Votes) - len(silent)
	if len(differing) == 0 || responding-1 < quorumSize(len(p.Votes)-1) {
		return silent[max(0, slices.IndexFunc(silent, func(voter string) bool { return slices.Contains(down, voter) }))]
	}
	return slices.MaxFunc(differing, func(a, b Vote) int { return p.countVotesFor(a.Sum) - p.countVotesFor(b.Sum) }).Voter
}
