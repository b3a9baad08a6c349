// Command chaos runs two regions of real node processes under a steady mixed load of SCIM writes and reads, strikes one of
// them again and again, and fails unless every promise of the product held all the time. It never skips a strike: what cannot
// run here fails with the reason.
//
// The run makes network, mount and process namespaces of its own (it needs root, or user namespaces) and runs itself inside:
// every node gets a network namespace with one link to the run, which routes between them. A partition is a routing rule
// that drops what one node sends to another, so one-way partitions are real, clients always reach a node that its peers do
// not, and nothing of it exists outside or outlives the run.
//
// What is judged, always and for every client:
//   - a write that was acknowledged is there exactly once, and what a writer deleted stays away (audit.go);
//   - no read shows less than a write acknowledged, or another read finished, before it began, on any node (register.go);
//   - all nodes have the same digest at the same seq, and derive the same teams from the groups, and never believe that their data differs;
//   - a node that was not struck answers every request: 503 with Retry-After only when the bounded wait of 5 s is over, and
//     never anything unexpected. A struck node may refuse with 503 or be gone, as the strike says, and never answers wrongly;
//   - an application that follows the change feed from node to node, crashes and hangs misses no event, gets none twice or out of order, and
//     has what snapshots and lists say (mirror.go);
//   - one that a webhook tells, and that fails, hangs and crashes, gets every event of the feed, in order but for what may pass (receiver.go);
//   - the tables that domicile mirror keeps in a PostgreSQL equal the region after each kind of strike, also when both were killed (tables.go);
//   - the region that nobody struck sees nothing at all.
//
// The last rows of the report have the time from a change to the first two applications, in place of gaps.
//
// Times are reported beside their goals: the gap is the longest time between two acknowledged writes of all writers on the
// nodes that were not struck. Only a gap far above its goal fails the run, because machines differ.
//
// With -upgrade the same clients work on a region that comes from a released commit (RELEASES) to the present binary, one node after the
// other, without namespaces (upgrade.go). Mixed regions keep the promises, a node may go back until the last one has come, and what only the
// new release can do waits until then. People stay signed in, and applications hear of each what they heard before: role and teams, from
// every node after every step, while groups change. After that an older release of the same level still runs, and one of a lower level
// refuses the data. It never builds from anything but this repository's own history.
//
// Writers and half of the readers go where a balancer would send them, which follows /readyz; the other readers stay with
// their node whatever happens to it. The table of strikes is in nemesis.go; to add one, add a row.
package main
