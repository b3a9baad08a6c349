package connection

import (
	"context"
	"slices"
	"strings"
	"sync"

	"golang.org/x/net/publicsuffix"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/egress"
)

// What resolvers say, taken together.
const (
	checkFound   = "found"   // every resolver that could answer sees the record
	checkMissing = "missing" // none of them does
	checkUnclear = "unclear" // they differ, or none could answer; it counts for nothing
)

// checkDNS asks the resolvers, and tells the ledger what they agree upon.
func (s *Service) checkDNS(ctx context.Context, call api.Call, domain *directory.Domain) (api.DomainLook, error) {
	result := combineAnswers(s.deps.DNS.LookupTXT(ctx, directory.ChallengeName(domain.Name)), domain.Challenge)
	if result.Outcome == checkUnclear {
		return result, nil
	}
	_, err := s.Propose(ctx, call, &command.CheckDomain{Name: domain.Name, Challenge: domain.Challenge, Found: result.Outcome == checkFound})
	return result, err
}

// combineAnswers takes what resolvers said together. One that fails says nothing; those that answer must agree, so that a record on
// its way through the caches of the world, or one resolver that somebody lies to, decides nothing.
func combineAnswers(answers []egress.Answer, challenge string) api.DomainLook {
	result := api.DomainLook{Outcome: checkUnclear}
	found, missing := 0, 0
	for _, answer := range answers {
		var sighting api.DomainSighting
		switch {
		case answer.Err != nil:
			sighting.Problem = answer.Err.Error()
		case containsChallenge(answer, challenge):
			sighting.Found = true
			found++
		default:
			missing++
		}
		for _, record := range answer.Records {
			sighting.Records = append(sighting.Records, toPrintableASCII(record))
		}
		result.Resolvers = append(result.Resolvers, sighting)
	}
	switch {
	case found > 0 && missing == 0:
		result.Outcome = checkFound
	case missing > 0 && found == 0:
		result.Outcome = checkMissing
	}
	return result
}

// containsChallenge reports whether a challenge is among the records of an answer, however it was typed: in quotes, of a word processor too, in
// parts, in capitals or with the name before it. It is 256 random bits in lower-case base32, so nothing else can be meant.
func containsChallenge(answer egress.Answer, challenge string) bool {
	return slices.ContainsFunc(answer.Records, func(record string) bool {
		return strings.Contains(strings.Map(func(r rune) rune {
			if 'a' <= r && r <= 'z' || '0' <= r && r <= '9' {
				return r
			}
			return -1
		}, strings.ToLower(record)), challenge)
	})
}

// maxZones bounds how many domains above a name are looked at.
const maxZones = 4

// findMisplacedRecord finds a record that was made at another name, and says which name to type for it. Forms of DNS services add the zone to
// what is typed, so that a whole name has it twice; and some leave the name out. A hint needs no agreement of the resolvers.
func (s *Service) findMisplacedRecord(ctx context.Context, domain *directory.Domain, result *api.DomainLook) {
	registrable, err := publicsuffix.EffectiveTLDPlusOne(domain.Name)
	if err != nil {
		return
	}
	correctName := directory.ChallengeName(domain.Name)
	type candidate struct{ name, zone string }
	candidates := []candidate{{domain.Name, registrable}}
	for zone := domain.Name; len(candidates) <= 2*maxZones && strings.HasSuffix(zone, registrable); _, zone, _ = strings.Cut(zone, ".") {
		candidates = append(candidates, candidate{correctName + "." + zone, zone})
		if zone != domain.Name {
			candidates = append(candidates, candidate{directory.ChallengeName(zone), registrable})
		}
	}
	found := make([]bool, len(candidates))
	var wg sync.WaitGroup
	for i, c := range candidates {
		wg.Go(func() {
			found[i] = slices.ContainsFunc(s.deps.DNS.LookupTXT(ctx, c.name), func(a egress.Answer) bool { return containsChallenge(a, domain.Challenge) })
		})
	}
	wg.Wait()
	if i := slices.Index(found, true); i >= 0 {
		result.FoundAt, result.Enter = candidates[i].name, strings.TrimSuffix(correctName, "."+candidates[i].zone)
	}
}

// toPrintableASCII shows the bytes of a foreign name server in ASCII.
func toPrintableASCII(record string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, record)
}
