package doctor

import (
	"fmt"
	"slices"
	"time"

	"domicile/internal/api"
)

// Status is the result of a finding.
type Status string

// The statuses, in the order of severity.
const (
	OK      Status = "ok"
	Note    Status = "note"    // a choice or a passing state that the operator should know of
	Warning Status = "warning" // the region works, but needs attention
	Unknown Status = "unknown" // the check could not be made
	Failed  Status = "failed"  // something does not work, or data is at risk
)

// Statuses lists the statuses from the least to the most severe.
var Statuses = []Status{OK, Note, Warning, Unknown, Failed}

// AtLeast reports whether s is as severe as other, or more so.
func (s Status) AtLeast(other Status) bool {
	return slices.Index(Statuses, s) >= slices.Index(Statuses, other)
}

// Finding is one result of a check.
type Finding struct {
	Check   string   `json:"check"`
	Status  Status   `json:"status"`
	Nodes   []string `json:"nodes,omitempty"` // empty if the finding is about the whole region
	Message string   `json:"message"`
	Fix     string   `json:"fix,omitempty"` // empty only if the status is OK
}

// checks lists the rules in the order of the output. A rule adds its findings, and returns the message for the case
// that none is worse than a note. That message is empty if the notes say everything.
var checks = []struct {
	name string
	rule func(*examination) string
}{
	{"voters", checkVoters},
	{"disks", checkDisks},
	{"memory", checkMemory},
	{"seeds", checkSeeds},
	{"versions", checkVersions},
	{"clocks", checkClocks},
	{"certificates", checkCertificates},
	{"url", checkURL},
	{"mail", checkMail},
	{"backups", checkBackups},
	{"config", checkConfig},
	{"recovery", checkRecovery},
}

// Examine returns at least one finding for each check.
func Examine(r *Report) []Finding {
	var all []Finding
	for _, check := range checks {
		e := &examination{Report: r, check: check.name}
		summary := check.rule(e)
		if summary != "" && !Worst(e.findings).AtLeast(Warning) {
			all = append(all, Finding{Check: check.name, Status: OK, Message: summary})
		}
		all = append(all, e.findings...)
	}
	return all
}

// Worst returns the most severe status of the findings.
func Worst(findings []Finding) Status {
	worst := OK
	for _, f := range findings {
		if f.Status.AtLeast(worst) {
			worst = f.Status
		}
	}
	return worst
}

// examination collects the findings of one check.
type examination struct {
	*Report
	check    string
	findings []Finding
}

// wholeRegion is the node name of a finding that is not about a node.
const wholeRegion = ""

// add records a finding. Nodes with the same finding share one entry.
func (e *examination) add(status Status, node, message, fix string) {
	i := slices.IndexFunc(e.findings, func(f Finding) bool { return f.Status == status && f.Message == message && f.Fix == fix })
	if i < 0 {
		i = len(e.findings)
		e.findings = append(e.findings, Finding{Check: e.check, Status: status, Message: message, Fix: fix})
	}
	if f := &e.findings[i]; node != wholeRegion && !slices.Contains(f.Nodes, node) {
		f.Nodes = append(f.Nodes, node)
		slices.Sort(f.Nodes)
	}
}

// has reports whether a request succeeded. If it did not, the check is recorded as not made.
func (e *examination) has(f Failure) bool {
	switch {
	case !f.failed():
		return true
	case f.Status == 0: // The url check has the details.
		e.add(Unknown, wholeRegion, "not checked: no response from the region", f.fix())
	default:
		e.add(Unknown, wholeRegion, "not checked: "+f.Problem, f.fix())
	}
	return false
}

const fixStartNode = "Start the node, and run the command again."

// notJoined records that there is nothing to check, because the node that responded knows no members.
func (e *examination) notJoined() {
	e.add(Unknown, wholeRegion, "not checked: the node that responded has not joined a region",
		"See /readyz on its operations port for the reason, or pass another node's address as --url.")
}

// members returns all members. If there are none, the check is recorded as not made.
func (e *examination) members() []api.Member {
	if e.has(e.Members.Failure) && len(e.Members.Value.Members) == 0 {
		e.notJoined()
	}
	return e.Members.Value.Members
}

// runningMembers returns the members that are up, and records the others as not checked.
func (e *examination) runningMembers() (running []api.Member) {
	for _, m := range e.members() {
		if isUp(m) {
			running = append(running, m)
		} else {
			e.silent(m.Node)
		}
	}
	return running
}

// nodes returns the diagnostics of the nodes that sent them, and records the others as not checked.
func (e *examination) nodes() []api.NodeDiagnostics {
	d := e.Diagnostics.Value
	if e.has(e.Diagnostics.Failure) && len(d.Nodes)+len(d.Silent) == 0 {
		e.notJoined()
	}
	for _, node := range d.Silent {
		e.silent(node)
	}
	return d.Nodes
}

// silent records that a node was not checked.
func (e *examination) silent(node string) {
	if slices.ContainsFunc(e.Members.Value.Members, func(m api.Member) bool { return m.Node == node && !isUp(m) }) {
		e.add(Unknown, node, "not checked: the node is down", fixStartNode)
	} else {
		e.add(Unknown, node, "not checked: the node did not respond", "Run the command again. If the node stays silent, see its log.")
	}
}

func isUp(m api.Member) bool { return m.State == "up" }

const day = 24 * time.Hour

// formatDuration rounds a duration down to a unit that suits its length.
func formatDuration(d time.Duration) string {
	switch {
	case d >= 2*day:
		return count(int(d/day), "day")
	case d >= 2*time.Hour:
		return count(int(d/time.Hour), "hour")
	case d >= 2*time.Minute:
		return count(int(d/time.Minute), "minute")
	}
	return count(int(max(d, 0)/time.Second), "second")
}

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

func seconds(n int64) time.Duration { return time.Duration(n) * time.Second }
