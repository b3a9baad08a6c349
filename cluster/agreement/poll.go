package agreement

import "slices"

// Vote is what one voter says about its checksum at the index of a poll.
type Vote struct {
	Voter string
	Known bool // false if the voter did not respond, or has no checksum for the index
	Sum   Sum
}

// Poll compares a node's checksum with those of all voters, at one index. If the node votes, its own vote is among them.
type Poll struct {
	Own   Sum
	Votes []Vote
}

// Verdict is the result of a poll for the node that made it.
type Verdict int

// A majority always means more than half of all voters, whether they responded or not.
const (
	Inconclusive Verdict = iota // no voter differs, but too few responded
	Confirmed                   // a majority has this node's checksum
	Outvoted                    // a majority has one other checksum
	Split                       // a voter differs, and no checksum has a majority
)

func majority(voters int) int { return voters/2 + 1 }

// count returns how many voters have a checksum.
func (p Poll) count(sum Sum) (n int) {
	for _, v := range p.Votes {
		if v.Known && v.Sum == sum {
			n++
		}
	}
	return n
}

func (p Poll) differs(v Vote) bool { return v.Known && v.Sum != p.Own }

// Verdict counts the votes.
func (p Poll) Verdict() Verdict {
	need := majority(len(p.Votes))
	switch {
	case p.count(p.Own) >= need:
		return Confirmed
	case slices.ContainsFunc(p.Votes, func(v Vote) bool { return v.Known && p.count(v.Sum) >= need }):
		return Outvoted
	case slices.ContainsFunc(p.Votes, p.differs):
		return Split
	}
	return Inconclusive
}

// DifferingVoters lists the voters that have another checksum than this node.
func (p Poll) DifferingVoters() (voters []string) {
	for _, v := range p.Votes {
		if p.differs(v) {
			voters = append(voters, v.Voter)
		}
	}
	return voters
}

// SilentVoters lists the voters whose checksum is unknown.
func (p Poll) SilentVoters() (voters []string) {
	for _, v := range p.Votes {
		if !v.Known {
			voters = append(voters, v.Voter)
		}
	}
	return voters
}

// CanDemote reports whether the voters that responded are enough to commit the demotion of one that did not.
func (p Poll) CanDemote() bool { return len(p.Votes)-len(p.SilentVoters()) >= majority(len(p.Votes)-1) }

// NextDemotion returns a voter that must lose its vote for this node to get a majority. The verdict must be Split or
// Inconclusive, and the node must be a voter.
//
// A voter that differs goes first, as long as the responding voters remain a majority that can commit the change. A silent voter
// goes only otherwise, because its removal could give the majority to another checksum. Of the silent voters, one that is
// down goes before one that is only slow.
func (p Poll) NextDemotion(down []string) string {
	silent := p.SilentVoters()
	differing := slices.DeleteFunc(slices.Clone(p.Votes), func(v Vote) bool { return !p.differs(v) })
	responding := len(p.Votes) - len(silent)
	if len(differing) == 0 || responding-1 < majority(len(p.Votes)-1) {
		return silent[max(0, slices.IndexFunc(silent, func(voter string) bool { return slices.Contains(down, voter) }))]
	}
	return slices.MaxFunc(differing, func(a, b Vote) int { return p.count(a.Sum) - p.count(b.Sum) }).Voter
}
