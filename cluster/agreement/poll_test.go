package agreement

import (
	"fmt"
	"slices"
	"testing"
)

// newTestPoll returns a poll with one voter per character. The character is the voter's checksum, or '-' if the voter
// did not respond. The node's own checksum is 'a'.
func newTestPoll(voters string) Poll {
	p := Poll{Own: Sum{'a'}}
	for i, c := range []byte(voters) {
		p.Votes = append(p.Votes, Vote{Voter: fmt.Sprint(i), Known: c != '-', Sum: Sum{c}})
	}
	return p
}

func TestPoll_requiresMajorityOfAllVoters(t *testing.T) {
	for voters, want := range map[string]Verdict{
		"a": Confirmed, "aab": Confirmed, "aa-": Confirmed, "aaabb": Confirmed,
		"b": Outvoted, "abb": Outvoted, "abbb-": Outvoted,
		"ab": Split, "ab-": Split, "abc": Split, "aabb": Split, "abb--": Split, "abbcc": Split,
		"a--": Inconclusive, "aa---": Inconclusive, "---": Inconclusive, "": Inconclusive,
	} {
		if got := newTestPoll(voters).Verdict(); got != want {
			t.Errorf("%q: verdict %d, want %d", voters, got, want)
		}
	}
}

// The test covers every combination of votes for up to seven voters.
func TestPoll_demotionsPreserveQuorum(t *testing.T) {
	hasQuorum := func(p Poll) bool {
		return len(slices.DeleteFunc(slices.Clone(p.Votes), func(v Vote) bool { return !v.Known })) >= quorumSize(len(p.Votes))
	}
	for regions := []string{"a"}; len(regions) > 0; regions = regions[1:] {
		voters := regions[0]
		if len(voters) < 7 {
			regions = append(regions, voters+"a", voters+"b", voters+"c", voters+"-")
		}
		p := newTestPoll(voters)
		if p.Verdict() == Outvoted {
			continue
		}
		for p.Verdict() != Confirmed {
			hadQuorum, demoted := hasQuorum(p), p.NextVoterToDemote(nil)
			p.Votes = slices.DeleteFunc(p.Votes, func(v Vote) bool { return v.Voter == demoted })
			if p.Verdict() == Outvoted || hadQuorum && !hasQuorum(p) ||
				p.countVotesFor(p.Own) != newTestPoll(voters).countVotesFor(p.Own) {
				t.Fatalf("%q: demoting voter %s leaves %v", voters, demoted, p.Votes)
			}
		}
	}
}

func TestNextVoterToDemote_prefersVoterThatIsDown(t *testing.T) {
	p := Poll{Votes: []Vote{{Voter: "own", Known: true}, {Voter: "same", Known: true}, {Voter: "slow"}, {Voter: "down"}}}
	if got := p.NextVoterToDemote([]string{"down"}); got != "down" {
		t.Errorf("demoted voter %s, want the voter that is down", got)
	}
}
