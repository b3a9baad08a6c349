package founding

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"domicile/cluster"
	"domicile/cmd/domicile/bundle"
)

func TestDecide(t *testing.T) {
	type status = cluster.FoundingStatus
	var (
		empty     = status{}
		objects   = status{Objection: "there are backups"}
		down      = status{NotReady: "down"}
		joining   = status{Members: []string{"id-1"}, NotReady: "catching up"}
		learner   = status{Members: []string{"id-1"}, Founded: 5}
		voter     = status{Members: []string{"id-1"}, Founded: 5, Voter: true}
		unready   = status{Members: []string{"id-1"}, Founded: 5, Voter: true, NotReady: "no leader"}
		restored  = status{Members: []string{"new"}, Founded: 5, Voter: true}
		foreign   = status{Members: []string{"new"}, Founded: 6, Voter: true}
		otherTime = status{Members: []string{"id-1"}, Founded: 6, Voter: true}

		none     = bundle.Founding{}
		begun    = bundle.Founding{Founder: "id-1"}
		second   = bundle.Founding{Founder: "id-2"}
		lost     = bundle.Founding{Founder: "gone"}
		finished = bundle.Founding{Founder: "id-1", Founded: 5}

		plain, startOver, adopt = Choices{}, Choices{StartOver: true}, Choices{Adopt: true}
		unpacked                = Choices{MayLackRecord: true}
	)
	for name, test := range map[string]struct {
		record  bundle.Founding
		nodes   []status
		choices Choices
		action  action
		next    bundle.Founding
		problem string
	}{
		"new region":                      {none, []status{empty, empty, empty}, plain, found, begun, ""},
		"unreachable node":                {none, []status{empty, down}, plain, retry, none, "us-2 at host:2 cannot be inspected"},
		"objection":                       {none, []status{empty, objects}, plain, retry, none, "there are backups"},
		"data without a record":           {none, []status{empty, voter}, plain, refuse, none, "us-2 has data of another founding"},
		"founder was not told":            {begun, []status{empty, empty}, plain, found, begun, ""},
		"founder is not the first":        {second, []status{empty, empty}, startOver, found, second, ""},
		"objection to a repetition":       {begun, []status{empty, objects}, plain, retry, none, "there are backups"},
		"founder is unreachable":          {begun, []status{down, empty}, plain, retry, none, "us-1"},
		"founder lost its disk":           {lost, []status{empty, empty}, plain, refuse, none, "may have been in use"},
		"others have not joined":          {begun, []status{voter, objects, joining}, plain, wait, none, ""},
		"a node does not vote":            {begun, []status{voter, voter, learner}, plain, wait, none, ""},
		"a node is not ready":             {begun, []status{voter, unready}, plain, wait, none, ""},
		"all nodes vote":                  {begun, []status{voter, voter, voter}, plain, complete, finished, ""},
		"seven of eight nodes vote":       {begun, []status{voter, voter, learner, voter, voter, voter, voter, voter}, plain, complete, finished, ""},
		"data of another founder":         {begun, []status{empty, foreign}, plain, refuse, none, "another founding"},
		"two foundings":                   {begun, []status{voter, otherTime}, plain, refuse, none, "another founding"},
		"founded before":                  {finished, []status{voter, empty, unready}, plain, complete, finished, ""},
		"restored":                        {finished, []status{restored, restored}, plain, complete, finished, ""},
		"restarting":                      {finished, []status{voter, joining}, plain, wait, none, ""},
		"all disks lost":                  {finished, []status{empty, objects}, plain, refuse, none, "domicile restore"},
		"all machines lost":               {finished, []status{down, down}, startOver, retry, none, "domicile restore"},
		"founded again elsewhere":         {finished, []status{voter, foreign}, plain, refuse, none, "us-2 has data of another founding"},
		"start over":                      {finished, []status{empty, empty}, startOver, found, begun, ""},
		"start over after a loss":         {lost, []status{empty, empty}, startOver, found, begun, ""},
		"start over with backups":         {finished, []status{empty, objects}, startOver, retry, none, "there are backups"},
		"start over with data":            {finished, []status{empty, voter}, startOver, complete, finished, ""},
		"start over with other data":      {none, []status{empty, foreign}, startOver, refuse, none, "another founding"},
		"unpacked from before a founding": {none, []status{empty, empty}, unpacked, refuse, none, "may have been founded since"},
		"unpacked, and start over":        {none, []status{empty}, Choices{MayLackRecord: true, StartOver: true}, found, begun, ""},
		"adopt":                           {none, []status{down, empty, restored}, adopt, complete, bundle.Founding{Founded: 5}, ""},
		"adopt without a region":          {none, []status{empty, empty}, adopt, retry, none, "no node reports a founding"},
		"adopt two regions":               {none, []status{voter, foreign}, adopt, refuse, none, "different foundings"},
	} {
		var nodes []observation
		for i, s := range test.nodes {
			s.ID = fmt.Sprint("id-", i+1)
			o := observation{Node: bundle.Node{Name: fmt.Sprint("us-", i+1), Address: fmt.Sprint("host:", i+1)}, FoundingStatus: s}
			if s.NotReady == down.NotReady {
				o.FoundingStatus, o.err = status{}, errors.New("refused")
			}
			nodes = append(nodes, o)
		}
		got := decide(test.record, nodes, test.choices)
		if got.action != test.action || got.record != test.next || (got.problem == nil) != (test.problem == "") ||
			!strings.Contains(fmt.Sprint(got.problem), test.problem) || got.action == found && got.founder.ID != got.record.Founder {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
