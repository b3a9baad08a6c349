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

// check asks the resolvers, and tells the ledger what they agree upon.
func (s *Service) check(ctx context.Context, at api.At, domain *directory.Domain) (api.DomainLook, error) {
	check := judge(s.deps.DNS.TXT(ctx, directory.ChallengeName(domain.Name)), domain.Challenge)
	if check.Outcome == checkUnclear {
		return check, nil
	}
	_, err := s.Propose(ctx, at, &command.CheckDomain{Name: domain.Name, Challenge: domain.Challenge, Found: check.Outcome == checkFound})
	return check, err
}

// judge takes what resolvers said together. One that fails says nothing; those that answer must agree, so that a record on
// its way through the caches of the world, or one resolver that somebody lies to, decides nothing.
func judge(answers []egress.Answer, challenge string) api.DomainLook {
	check := api.DomainLook{Outcome: checkUnclear}
	found, missing := 0, 0
	for _, answer := range answers {
		var said api.DomainSighting
		switch {
		case answer.Err != nil:
			said.Problem = answer.Err.Error()
		case proves(answer, challenge):
			said.Found = true
			found++
		default:
			missing++
		}
		for _, record := range answer.Records {
			said.Records = append(said.Records, printable(record))
		}
		check.Resolvers = append(check.Resolvers, said)
	}
	switch {
	case found > 0 && missing == 0:
		check.Outcome = checkFound
	case missing > 0 && found == 0:
		check.Outcome = checkMissing
	}
	return check
}

// proves reports whether a challenge is among the records of an answer, however it was typed: in quotes, of a word processor too, in
// parts, in capitals or with the name before it. It is 256 random bits in lower-case base32, so nothing else can be meant.
func proves(answer egress.Answer, challenge string) bool {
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

// lookElsewhere finds a record that was made at another name, and says which name to type for it. Forms of DNS services add the zone to
// what is typed, so that a whole name has it twice; and some leave the name out. A hint needs no agreement of the resolvers.
func (s *Service) lookElsewhere(ctx context.Context, domain *directory.Domain, look *api.DomainLook) {
	own, err := publicsuffix.EffectiveTLDPlusOne(domain.Name)
	if err != nil {
		return
	}
	right := directory.ChallengeName(domain.Name)
	type place struct{ name, zone string }
	places := []place{{domain.Name, own}}
	for zone := domain.Name; len(places) <= 2*maxZones && strings.HasSuffix(zone, own); _, zone, _ = strings.Cut(zone, ".") {
		places = append(places, place{right + "." + zone, zone})
		if zone != domain.Name {
			places = append(places, place{directory.ChallengeName(zone), own})
		}
	}
	found := make([]bool, len(places))
	var work sync.WaitGroup
	for i, place := range places {
		work.Go(func() {
			found[i] = slices.ContainsFunc(s.deps.DNS.TXT(ctx, place.name), func(a egress.Answer) bool { return proves(a, domain.Challenge) })
		})
	}
	work.Wait()
	if i := slices.Index(found, true); i >= 0 {
		look.FoundAt, look.Enter = places[i].name, strings.TrimSuffix(right, "."+places[i].zone)
	}
}

// printable shows the bytes of a foreign name server in ASCII.
func printable(record string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, record)
}
