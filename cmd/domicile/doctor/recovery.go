package doctor

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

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
	checkRecoveryKeys(e, nodes)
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
