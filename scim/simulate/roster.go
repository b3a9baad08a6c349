package simulate

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Person is a person in the generated directory. An empty string in a field means that the attribute has no value.
type Person struct {
	Key                    int // index in the roster; never changes
	Given, Family          string
	UserName, ExternalID   string
	Title, Department      string
	Phone, Mobile          string
	EmployeeNumber, Locale string
	Manager                int // the manager's key, or noManager
	Active                 bool
	Deleted                bool // if true, the person may later be re-created as a new user with the same name
	managerID              string
}

// DisplayName returns the person's full name.
func (p *Person) DisplayName() string { return p.Given + " " + p.Family }

// Team is a generated group.
type Team struct {
	Key              int
	Name, ExternalID string
	Members          map[int]bool // set of Person.Key values
	Deleted          bool
}

// Roster is the state of the generated directory at one point in time.
type Roster struct {
	People []Person
	Teams  []Team
}

// rosterPlan holds the parameters for generating rosters. The same plan always produces the same rosters.
type rosterPlan struct {
	seed          uint64
	people, teams int
	domain        string // domain of all user names; no real directory uses it
	groupSuffix   string // suffix of all group names
	externalID    func(seed uint64, key int) string
	deletes       bool // whether the IdP ever deletes users
	clears        bool // whether the IdP clears attribute values
}

const noManager = -1

// Values for the purpose argument of newRNG.
const (
	forPeople = iota + 1
	forTeams
	forCycle
)

// initialRoster returns the roster for the initial cycle.
func (p *rosterPlan) initialRoster() Roster {
	var r Roster
	for range p.people {
		r.People = append(r.People, p.newPerson(len(r.People)))
	}
	for range p.teams {
		r.Teams = append(r.Teams, p.newTeam(&r, len(r.Teams)))
	}
	return r
}

func (p *rosterPlan) newPerson(key int) Person {
	d := newRNG(p.seed, forPeople, uint64(key))
	person := Person{
		Key: key, ExternalID: p.externalID(p.seed, key), Manager: noManager, Active: d.intN(50) != 0,
		Title: pick(d, titles), Department: pick(d, departments), EmployeeNumber: fmt.Sprintf("E%06d", key+1),
		Locale: pick(d, locales),
	}
	if d.intN(4) != 0 {
		person.Phone = fmt.Sprintf("+1-555-%04d", key%10000)
	}
	if d.intN(3) == 0 {
		person.Mobile = fmt.Sprintf("+49 151 %07d", key)
	}
	if key > 0 {
		person.Manager = d.intN(min(key, key/8+1)) // gives each manager about eight direct reports
	}
	p.setName(&person, pick(d, givenNames), pick(d, familyNames))
	return person
}

// setName sets a person's name and derives a user name from it. The user name includes the person's key, which makes it
// unique. Every thirteenth user name contains a "+", to detect servers that decode URLs twice.
func (p *rosterPlan) setName(person *Person, given, family string) {
	person.Given, person.Family = displaySpelling(given), displaySpelling(family)
	separator := "."
	if person.Key%13 == 12 {
		separator = "+"
	}
	person.UserName = fmt.Sprintf("%s%s%s%d@%s", userNameSpelling(given), separator, userNameSpelling(family),
		person.Key, p.domain)
}

// newTeam generates a team. The first team contains a quarter of all people, and each later team is smaller, down to a
// minimum of three members.
func (p *rosterPlan) newTeam(r *Roster, key int) Team {
	d := newRNG(p.seed, forTeams, uint64(key))
	t := Team{Key: key, Members: make(map[int]bool), ExternalID: p.externalID(p.seed, -1-key)}
	t.Name = p.teamName(d, key)
	size := min(max(3, len(r.People)/(4*(key+1))), len(r.People))
	members, _ := pickN(d, r.findPersonKeys(func(n *Person) bool { return !n.Deleted }), size)
	for _, m := range members {
		t.Members[m] = true
	}
	return t
}

func (p *rosterPlan) teamName(d *rng, key int) string {
	return fmt.Sprintf("%s %s %d %s", pick(d, cities), pick(d, departments), key+1, p.groupSuffix)
}

func (r *Roster) findPersonKeys(match func(*Person) bool) []int {
	var keys []int
	for i := range r.People {
		if match(&r.People[i]) {
			keys = append(keys, i)
		}
	}
	return keys
}

func (r *Roster) findTeamKeys(match func(*Team) bool) []int {
	var keys []int
	for i := range r.Teams {
		if match(&r.Teams[i]) {
			keys = append(keys, i)
		}
	}
	return keys
}

func (r *Roster) clone() Roster {
	c := Roster{People: slices.Clone(r.People), Teams: slices.Clone(r.Teams)}
	for i := range c.Teams {
		c.Teams[i].Members = maps.Clone(c.Teams[i].Members)
	}
	return c
}

// percentOf returns the given percentage of n. The result is at least 1, unless n is 0.
func percentOf(n, percent int) int { return min(n, max(1, n*percent/100)) }

// nextRoster returns a copy of r with the changes of one incremental cycle applied.
func (p *rosterPlan) nextRoster(r Roster, cycle int) Roster {
	r, d := r.clone(), newRNG(p.seed, forCycle, uint64(cycle))
	headcount := len(r.findPersonKeys(func(n *Person) bool { return !n.Deleted }))
	p.changePeople(&r, d, headcount)
	p.applyLifecycleChanges(&r, d)
	for range percentOf(headcount, 2) {
		hired := p.newPerson(len(r.People))
		hired.Active = true
		r.People = append(r.People, hired)
	}
	r.replaceManagers(d)
	p.changeTeams(&r, d)
	return r
}

// changePeople applies random changes to some people: a new name, a promotion, a suspension or a new manager. Each
// person gets at most one of these changes.
func (p *rosterPlan) changePeople(r *Roster, d *rng, headcount int) {
	rest := r.findPersonKeys(func(n *Person) bool { return n.Active && !n.Deleted })
	var chosen []int
	chosen, rest = pickN(d, rest, percentOf(headcount, 2))
	for _, k := range chosen {
		p.setName(&r.People[k], pick(d, givenNames), pick(d, familyNames))
	}
	chosen, rest = pickN(d, rest, percentOf(headcount, 5))
	for i, k := range chosen {
		n := &r.People[k]
		n.Title, n.Department = pick(d, titles)+" II", pick(d, departments)
		n.Mobile = fmt.Sprintf("+33 6 %08d", d.intN(1e8))
		if p.clears && i%2 == 0 {
			n.Phone = ""
		}
	}
	// Suspend at least two people, so that one can later be reactivated and another deleted.
	chosen, rest = pickN(d, rest, max(2, percentOf(headcount, 3)))
	for _, k := range chosen {
		r.People[k].Active = false
	}
	chosen, rest = pickN(d, rest, percentOf(headcount, 2))
	for _, k := range chosen {
		if managers, _ := pickN(d, rest, 1); len(managers) == 1 && managers[0] != k {
			r.People[k].Manager = managers[0]
		}
	}
}

// applyLifecycleChanges reactivates some suspended people and, if the IdP deletes users, deletes some others. It also
// restores one previously deleted person.
func (p *rosterPlan) applyLifecycleChanges(r *Roster, d *rng) {
	deleted := r.findPersonKeys(func(n *Person) bool { return n.Deleted })
	suspended := r.findPersonKeys(func(n *Person) bool { return !n.Active && !n.Deleted })
	reactivated, rest := pickN(d, suspended, percentOf(len(suspended), 33))
	for _, k := range reactivated {
		r.People[k].Active = true
	}
	if p.deletes {
		toDelete, _ := pickN(d, rest, percentOf(len(rest), 33))
		for _, k := range toDelete {
			r.People[k].Deleted = true
			for _, t := range r.Teams {
				delete(t.Members, k)
			}
		}
	}
	restored, _ := pickN(d, deleted, 1)
	for _, k := range restored {
		r.People[k].Deleted, r.People[k].Active = false, true
	}
}

// replaceManagers assigns a new manager to each person whose manager was deleted.
func (r *Roster) replaceManagers(d *rng) {
	staff := r.findPersonKeys(func(n *Person) bool { return !n.Deleted })
	for i := range r.People {
		n := &r.People[i]
		if n.Manager == noManager || !r.People[n.Manager].Deleted {
			continue
		}
		n.Manager = pick(d, staff)
		if n.Manager == n.Key {
			n.Manager = noManager
			for _, k := range staff {
				if k != n.Key {
					n.Manager = k
					break
				}
			}
		}
	}
}

func (p *rosterPlan) changeTeams(r *Roster, d *rng) {
	rest := r.findTeamKeys(func(t *Team) bool { return !t.Deleted })
	count := len(rest)
	if count == 0 {
		return
	}
	var chosen []int
	chosen, rest = pickN(d, rest, percentOf(count, 5))
	for _, k := range chosen {
		r.Teams[k].Name = "New " + p.teamName(d, k)
	}
	if count > 2 {
		chosen, _ = pickN(d, rest, percentOf(count, 4))
		for _, k := range chosen {
			r.Teams[k].Deleted, r.Teams[k].Members = true, map[int]bool{}
		}
	}
	for range percentOf(count, 4) {
		r.Teams = append(r.Teams, p.newTeam(r, len(r.Teams)))
	}
	staff := r.findPersonKeys(func(n *Person) bool { return !n.Deleted })
	for _, k := range r.findTeamKeys(func(t *Team) bool { return !t.Deleted }) {
		r.Teams[k].changeRandomMembers(d, staff)
	}
}

// changeRandomMembers adds some members and removes others. If a person is picked for both, the removal wins.
func (t *Team) changeRandomMembers(d *rng, staff []int) {
	members := slices.Sorted(maps.Keys(t.Members))
	if len(members) == 0 {
		return
	}
	leavers, _ := pickN(d, members, percentOf(len(members), 3))
	joiners, _ := pickN(d, staff, percentOf(len(members), 3))
	for _, k := range joiners {
		t.Members[k] = true
	}
	for _, k := range leavers {
		delete(t.Members, k)
	}
}

// displaySpelling and userNameSpelling split a name list entry such as "Žofie/zofie" or "Ada" into its two spellings:
// one for display, and one for user names.
func displaySpelling(entry string) string {
	name, _, _ := strings.Cut(entry, "/")
	return name
}

func userNameSpelling(entry string) string {
	name, short, ok := strings.Cut(entry, "/")
	if !ok {
		short = name
	}
	return strings.ToLower(short)
}
