package doctor

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"domicile/internal/api"
)

const fixRecovery = "Store the current recovery file from the directory in which the keys were last rotated, and check that one."

// IsForRegion reports whether the recovery file is known to belong to the cluster that responded. Only then may its
// operator token be sent there.
func (r *Report) IsForRegion() bool {
	if d := r.Diagnostics; !d.failed() {
		return d.Value.Region == r.Recovery.Region && d.Value.Cluster == r.Recovery.Cluster
	}
	return slices.ContainsFunc(r.Members.Value.Members, func(m api.Member) bool {
		return slices.Contains(r.Recovery.Authorities, m.Issuer)
	})
}

func checkRecovery(e *examination) string {
	file := e.Recovery
	switch {
	case file == nil:
		e.add(Note, wholeRegion, "not checked: no recovery file was given", "Pass the copy from your vault with --recovery FILE.")
		return ""
	case e.IsForRegion():
	case e.has(e.Diagnostics.Failure):
		d := e.Diagnostics.Value
		e.add(Failed, wholeRegion, fmt.Sprintf("the file is for cluster %s of region %s, but this is cluster %s of region %s",
			file.Cluster, file.Region, d.Cluster, d.Region), "Find this cluster's recovery file, or check the URL.")
		return ""
	default:
		return ""
	}
	nodes := e.nodes()
	checkRecoveryRecords(e)
	checkRecoveryKeys(e, nodes)
	if file.CAKeyProblem != "" {
		e.add(Failed, wholeRegion, "the file cannot issue node certificates: "+file.CAKeyProblem,
			"Use a recovery file that has the CA's key. If there is none, replace the CA (docs/operate/certificates.md#replace-the-ca).")
	}
	if missing := missingRevocations(nodes, file.Revocations); missing > 0 {
		e.add(Failed, wholeRegion, "the file lacks the revocation of "+count(missing, "certificate")+", which a restored region would trust again",
			"Store the current recovery file from the directory in which 'domicile pki revoke' was run, and check that one.")
	}
	for _, m := range e.runningMembers() {
		if m.Issuer == "" {
			e.add(Unknown, m.Node, "not checked: the CA of the node's certificate is unknown", "Run the command again.")
		} else if !slices.Contains(file.Authorities, m.Issuer) {
			e.add(Failed, m.Node, "the file lacks CA "+m.Issuer+", which signed the node's certificate", fixRecovery)
		}
	}
	for _, n := range nodes {
		if len(n.Authorities) > 0 && n.Authorities[0].ID != file.Authorities[0] {
			e.add(Warning, n.Node, "the newest CA is "+n.Authorities[0].ID+", but the file has the key of CA "+file.Authorities[0],
				"If the file is newer, copy its ca.pem to every node. Otherwise, store the current recovery file.")
		}
	}
	checkRecoveryToken(e, nodes)
	return "the file has every key in use, the CA and the operator token"
}

// checkRecoveryRecords compares the file's founding and nodes with the region's.
func checkRecoveryRecords(e *examination) {
	switch file, region := e.Recovery.Founded, e.Diagnostics.Value.Founded; {
	case region == nil: // A region that was founded before v0.19 has no founding time.
	case file.IsZero():
		e.add(Failed, wholeRegion, "the file does not record the region's founding, so it could found an empty region in its place",
			"Store the current recovery file. If that has no record either, first run 'domicile region create --dir DIR --adopt'.")
	case !file.Equal(*region):
		e.add(Failed, wholeRegion, fmt.Sprintf("the file is for a region founded at %s, but this one was founded at %s",
			file.UTC().Format(time.RFC3339), region.UTC().Format(time.RFC3339)),
			"Store the recovery file from the directory that founded this region, and check that one.")
	}
	for _, m := range e.members() {
		if !slices.Contains(e.Recovery.Nodes, m.Node) {
			e.add(Warning, m.Node, "not among the file's nodes",
				"Store the current recovery file. If that lacks the node too, first run 'domicile region bundle NODE=ADDRESS --dir DIR'.")
		}
	}
}

func checkRecoveryKeys(e *examination, nodes []api.NodeDiagnostics) {
	lacks := func(id string) bool { return !slices.Contains(e.Recovery.Keys, id) }
	if !e.has(e.Recovery.Keyring.Failure) {
		for _, n := range nodes { // The nodes know their active keys even without a leader.
			if lacks(n.ActiveKey) {
				e.add(Failed, n.Node, "the file lacks the active key "+n.ActiveKey, fixRecovery)
			}
		}
		return
	}
	ring := e.Recovery.Keyring.Value
	for _, key := range ring.Keys {
		switch uses := describeKeyUses(key); {
		case !lacks(key.ID):
		case uses != "":
			e.add(Failed, wholeRegion, "the file lacks key "+key.ID+", which is needed by "+uses, fixRecovery)
		case !key.Unused:
			e.add(Unknown, wholeRegion, "the file lacks key "+key.ID+", which may still be needed", fixRecovery)
		default:
			e.add(Warning, wholeRegion, "the file lacks key "+key.ID+", which the nodes have but do not use",
				"Store the current recovery file before you activate the key. If the key is retired, remove it from the nodes.")
		}
	}
	// A node's data and a move can need only keys that the nodes have, which are checked above. Silent nodes are reported.
	unreadable := slices.DeleteFunc(slices.Clone(ring.Unknown), func(name string) bool {
		return name == api.UnfinishedMove || slices.Contains(e.Diagnostics.Value.Silent, name) ||
			slices.ContainsFunc(ring.Keys, func(key api.SealingKey) bool { return slices.Contains(key.Loaded, name) })
	})
	if len(unreadable) > 0 {
		names := unreadable[0]
		if len(unreadable) > 1 {
			names += fmt.Sprintf(" and %d more", len(unreadable)-1)
		}
		e.add(Unknown, wholeRegion, "not checked: the region cannot read which keys are needed by "+names,
			"'domicile pki rotate-keyring --status' lists them. Make them readable, or delete damaged backups.")
	}
}

func describeKeyUses(key api.SealingKey) string {
	var uses []string
	if len(key.Active) > 0 {
		uses = append(uses, "new data")
	}
	if key.Secrets > 0 {
		uses = append(uses, count(key.Secrets, "stored secret"))
	}
	if key.Backups > 0 {
		uses = append(uses, count(key.Backups, "backup"))
	}
	return strings.Join(uses, ", ")
}

func checkRecoveryToken(e *examination, nodes []api.NodeDiagnostics) {
	switch {
	case e.Recovery.Token.Status == http.StatusUnauthorized:
		e.add(Failed, wholeRegion, "the region rejects the file's operator token",
			"If the file is newer, copy its token to every node and reload them. Otherwise, store the current recovery file.")
	case !e.has(e.Recovery.Token):
	case slices.ContainsFunc(nodes, func(n api.NodeDiagnostics) bool { return n.OperatorToken != api.OperatorTokenSame }):
		e.add(Failed, wholeRegion, "not every node accepts the file's operator token",
			"Copy the same token to every node, and run 'systemctl reload domicile' there.")
	}
}
