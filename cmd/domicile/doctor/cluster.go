package doctor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"domicile/cluster"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// These limits agree with the cluster, and with the shipped alerts.
const (
	maxLearningTime   = 10 * time.Minute
	clockWarning      = time.Second
	clockFailure      = time.Minute // identity providers and applications begin to reject what the node signs
	localClockWarning = 5 * time.Second
	maxUncleanExits   = 2
)

func checkVoters(e *examination) string {
	members := e.members()
	if len(members) == 0 {
		return ""
	}
	var voters, running int
	var leader string
	for _, m := range members {
		if m.Voter {
			voters++
		}
		if m.Voter && isUp(m) {
			running++
		}
		if m.Leader && isUp(m) {
			leader = m.Node
		}
	}
	quorum := voters/2 + 1
	switch {
	case running < quorum:
		e.add(Failed, wholeRegion, fmt.Sprintf("no quorum: the region needs %d of its %d voters, and has %d", quorum, voters, running),
			"Start the voters that are down. Do not remove nodes or empty their disks (docs/operate/troubleshooting.md#no-leader).")
	case leader == "":
		e.add(Failed, wholeRegion, "the region has no leader",
			"Check that the voters can reach each other's peer port (docs/operate/troubleshooting.md#no-leader).")
	}
	for _, m := range members {
		checkMember(e, m, voters, running >= quorum && leader != "")
	}
	switch {
	case voters == 1:
		e.add(Note, wholeRegion, "the region stops whenever its only voter does", "For high availability, add two nodes.")
	case voters%2 == 0:
		e.add(Warning, wholeRegion, fmt.Sprintf("%d voters survive no more failures than %d", voters, voters-1),
			"Add a node, or remove one with 'domicile member remove NODE'.")
	}
	return fmt.Sprintf("%s up; %s is the leader", count(voters, "voter"), leader)
}

func checkMember(e *examination, m api.Member, voters int, hasLeader bool) {
	var node api.NodeDiagnostics
	if i := slices.IndexFunc(e.Diagnostics.Value.Nodes, func(n api.NodeDiagnostics) bool { return n.Node == m.Node }); i >= 0 {
		node = e.Diagnostics.Value.Nodes[i]
	}
	if node.UncleanExits > maxUncleanExits {
		e.add(Failed, m.Node, fmt.Sprintf("exited %d times in the last hour without shutting down", node.UncleanExits),
			"See the node's log before each start, and the kernel's log for a lack of memory (docs/reference/alerts.md#domicilenodecrashes).")
	}
	switch {
	case !isUp(m) && !hasLeader:
		e.add(Failed, m.Node, "down, or unreachable on the peer port", "Start the node, and see its log.")
	case !isUp(m):
		e.add(Failed, m.Node, "down, or unreachable on the peer port",
			"Start the node, and see its log. If it is gone for good, run 'domicile member remove NODE'.")
	case m.Divergence == string(directory.DivergenceExcluded):
		e.add(Failed, m.Node, "excluded, because its data differs from the region's",
			"Stop the node, move its data directory aside, and start it (docs/operate/divergence.md#replace-an-excluded-node).")
	case m.Divergence != "":
		e.add(Failed, m.Node, "its data differs from another node's, and no version has a majority",
			"Start all voters. If that does not help, run 'domicile member keep NODE' (docs/operate/divergence.md#choose-a-version).")
	case !m.Voter && voters >= cluster.MaxVoters:
		e.add(Note, m.Node, fmt.Sprintf("stays a learner, because a region has at most %d voters", cluster.MaxVoters),
			"Remove the node unless you need it to serve requests.")
	case !m.Voter && seconds(node.Uptime) > maxLearningTime:
		e.add(Warning, m.Node, "still a learner after running for "+formatDuration(seconds(node.Uptime)),
			"See its log and the leader's, and check its disk and network.")
	case !m.Voter:
		e.add(Note, m.Node, "a learner, which cannot vote until it has caught up", "Stop no other node until it is a voter.")
	case node.NotReady != "" && hasLeader && !m.DiskFull:
		e.add(Failed, m.Node, "not ready: "+node.NotReady, "See docs/operate/troubleshooting.md#why-a-node-is-not-ready.")
	}
}

func checkDisks(e *examination) string {
	const fix = "Enlarge the volume, or free space outside the data directory (docs/operate/troubleshooting.md#disk-full)."
	var fullest uint64
	for _, m := range e.runningMembers() {
		if m.DiskSize == 0 {
			e.add(Unknown, m.Node, "not checked: the node cannot measure its disk", "Check that its data directory is mounted.")
			continue
		}
		used := 100 * (m.DiskSize - m.DiskFree) / m.DiskSize
		fullest = max(fullest, used)
		switch reserve := min(m.DiskSize/10, 2<<30); { // A disk counts as full below this reserve.
		case m.DiskFull:
			e.add(Failed, m.Node, "the disk is full", fix)
		case m.DiskFree < 2*reserve:
			e.add(Warning, m.Node, fmt.Sprintf("the disk is %d%% full", used), fix)
		}
	}
	return fmt.Sprintf("at most %d%% used", fullest)
}

// checkSeeds looks for nodes that could found a second region. A node without data founds one if enough of its seeds
// have no data either, unless a member reaches it first. So the risk is a member that no seed list would consult.
func checkSeeds(e *examination) string {
	summary := "no node can found a second region"
	for _, n := range e.nodes() {
		missing := strings.Join(n.MissingSeeds, ", ")
		fix := "Set peer.bootstrap_expect to 0, add " + missing + " to peer.seeds, and restart one node at a time."
		switch {
		case missing == "" && n.BootstrapExpect > 0 && len(n.Seeds) > 0:
			summary = ""
			e.add(Note, n.Node, fmt.Sprintf("with peer.bootstrap_expect: %d, nodes without data could found a second region "+
				"while a network partition cuts them off from the members", n.BootstrapExpect),
				"To rule this out, set peer.bootstrap_expect to 0, and restart one node at a time.")
		case missing == "":
		case n.BootstrapExpect == 0 || n.BootstrapExpect > len(n.Seeds)+1:
			e.add(Note, n.Node, "peer.seeds lacks "+missing, "Harmless while members keep their addresses. Complete the list at the next restart.")
		case len(n.Seeds) == 0:
			e.add(Failed, n.Node, "would found a second region if it lost its disk while cut off from the other nodes", fix)
		default:
			e.add(Warning, n.Node, "could found a second region with its seeds if they lost their disks while cut off from "+missing, fix)
		}
	}
	return summary
}

func checkVersions(e *examination) string {
	members, nodes := e.runningMembers(), e.nodes()
	versions := collections.Distinct(collections.Map(members, func(m api.Member) string { return m.Version }))
	if len(versions) > 1 {
		for _, m := range members {
			e.add(Warning, m.Node, "runs "+m.Version+", unlike other nodes", "Finish the upgrade, one node at a time.")
		}
	}
	var level uint64
	for _, n := range nodes {
		level = max(level, n.Level)
	}
	if len(nodes) > 0 && len(versions) == 1 && level < nodes[0].MaxLevel {
		e.add(Warning, wholeRegion, fmt.Sprintf("the data is at level %d of %d, so new features are disabled", level, nodes[0].MaxLevel),
			"Start and upgrade every node. The leader's log names the one that it waits for.")
	}
	return fmt.Sprintf("%s on every node, level %d", strings.Join(versions, ", "), level)
}

func checkTimeJump(e *examination) {
	for _, n := range e.nodes() {
		if until := n.DeletionsDelayedUntil; until != nil {
			e.add(Failed, wholeRegion, "the region's time jumped by more than a week, so deletions wait until "+until.Format(time.RFC3339),
				"If the clocks are wrong, correct them before then, and run 'domicile time repair' (docs/reference/alerts.md#domiciletimejumped).")
			return
		}
	}
}

func checkClocks(e *examination) string {
	const fix = "Synchronize the clocks of all nodes with NTP (docs/reference/alerts.md#domicileclockskew)."
	var largest, timeAhead time.Duration
	for _, n := range e.nodes() {
		timeAhead = max(timeAhead, time.Duration(n.TimeAhead)*time.Millisecond)
	}
	if timeAhead >= clockFailure {
		e.add(Failed, wholeRegion, "the region's time is "+formatOffset(timeAhead)+" the voters' clocks, so sign-ins fail",
			"Check that the clocks are right, and run 'domicile time repair' (docs/reference/alerts.md#domiciletimeahead).")
	} else {
		checkTimeJump(e)
	}
	for _, n := range e.nodes() {
		if wrong := time.Duration(n.ClockError) * time.Millisecond; wrong.Abs() > cluster.ClockTolerance {
			e.add(Failed, n.Node, "the clock is "+formatOffset(wrong)+" the other voters'",
				"Synchronize the clock with NTP (docs/reference/alerts.md#domicileclockwrong).")
			continue
		}
		if n.ClockOffset == nil {
			e.add(Unknown, n.Node, "not checked: the node has no contact with a leader", "Repair the voters first.")
			continue
		}
		if timeAhead >= clockFailure { // The offset would blame a correct clock.
			continue
		}
		ahead := -time.Duration(*n.ClockOffset) * time.Millisecond
		largest = max(largest, ahead.Abs())
		message := "the clock is " + formatOffset(ahead) + " the leader's time"
		if ahead.Abs() >= clockFailure {
			e.add(Failed, n.Node, message, fix)
		} else if ahead.Abs() > clockWarning {
			e.add(Warning, n.Node, message, fix)
		}
	}
	// The nodes can agree and all be wrong. The response was written at some time during the request.
	if at := e.Diagnostics.Value.At; !e.Diagnostics.failed() {
		if ahead := max(at.Sub(e.Answered), 0) + min(at.Sub(e.Asked), 0); ahead.Abs() > localClockWarning {
			e.add(Warning, wholeRegion, "the clock of the node that responded is "+formatOffset(ahead)+" this machine's",
				"Synchronize the nodes and this machine with NTP.")
		}
	}
	return fmt.Sprintf("within %d ms of the leader's", largest.Milliseconds()+1)
}

func formatOffset(ahead time.Duration) string {
	if ahead.Abs() > 2*time.Minute { // A measured offset is slightly short, and formatDuration rounds down.
		ahead = ahead.Round(time.Minute)
	}
	if ahead < 0 {
		return formatDuration(-ahead) + " behind"
	}
	return formatDuration(ahead) + " ahead of"
}

func checkConfig(e *examination) string {
	nodes := e.nodes()
	for _, n := range nodes {
		for _, warning := range n.Warnings {
			e.add(Warning, n.Node, warning, "Correct this on the node, and confirm with 'domicile serve --config FILE --check'.")
		}
		if n.KeyringError != "" {
			e.add(Failed, n.Node, "rejected its new keyring: "+n.KeyringError,
				"Correct the keyring before the node restarts (docs/operate/keys.md#rotate-the-keyring).")
		}
		checkNodeKeys(e, n, nodes)
	}
	const restart = "Use the same value on every node, and restart one node at a time."
	for _, setting := range []struct {
		status    Status
		name, fix string
		value     func(api.NodeDiagnostics) string
	}{
		{Warning, "the region's URL", restart, func(n api.NodeDiagnostics) string { return n.URL }},
		{Warning, "the sign-in URL", restart, func(n api.NodeDiagnostics) string { return n.LoginURL }},
		{Warning, "backup.to", restart, func(n api.NodeDiagnostics) string { return n.BackupLocation }},
		{Warning, "the active key", "Copy the same keyring to every node.", func(n api.NodeDiagnostics) string { return n.ActiveKey }},
		{
			Failed, "the operator token", "Copy the same token to every node, and run 'systemctl reload domicile' there.",
			func(n api.NodeDiagnostics) string { return n.OperatorToken },
		},
	} {
		if groups := groupNodes(nodes, setting.value); len(groups) > 1 {
			e.add(setting.status, wholeRegion, setting.name+" differs between nodes: "+strings.Join(groups, " versus "), setting.fix)
		}
	}
	if n := e.Diagnostics.Value.LegacyKeys; n > 0 {
		e.add(Warning, wholeRegion, "a legacy key has not been retired in "+count(n, "connection"),
			"Run 'domicile org list --connection legacy_key', and retire each key (docs/apps/migration.md#4-retire-the-legacy-key).")
	}
	return "no warnings, and the nodes agree"
}

// checkNodeKeys records the keys in use that a node lacks. Such a node still votes, but cannot decrypt the data.
func checkNodeKeys(e *examination, n api.NodeDiagnostics, nodes []api.NodeDiagnostics) {
	const fix = "Copy the current keyring to every node (docs/operate/keys.md#rotate-the-keyring)."
	secretKeys := e.Diagnostics.Value.SecretKeys
	for _, id := range secretKeys {
		if !slices.Contains(n.Keys, id) {
			e.add(Failed, n.Node, "lacks key "+id+", which stored secrets need", fix)
		}
	}
	for _, other := range nodes {
		if id := other.ActiveKey; !slices.Contains(n.Keys, id) && !slices.Contains(secretKeys, id) {
			e.add(Failed, n.Node, "lacks key "+id+", which is active on another node", fix)
		}
	}
}

// groupNodes returns, for each distinct value, the names of the nodes that have it.
func groupNodes(nodes []api.NodeDiagnostics, value func(api.NodeDiagnostics) string) (groups []string) {
	for _, v := range collections.Distinct(collections.Map(nodes, value)) {
		var names []string
		for _, n := range nodes {
			if value(n) == v {
				names = append(names, n.Node)
			}
		}
		groups = append(groups, strings.Join(names, ", "))
	}
	slices.Sort(groups)
	return groups
}
