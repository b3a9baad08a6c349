// Command chaos runs two regions of real node processes under a steady load of SCIM writes and reads, repeatedly
// injects faults into one of them, and fails if any of Domicile's guarantees is violated at any time. It never skips a
// fault. If a fault cannot be injected on this machine, the run fails and reports why.
//
// The command runs itself in new network, mount and PID namespaces, which requires root or user namespaces. Each node
// gets its own network namespace with a single link to the test process, which routes between the nodes. A partition is
// a routing rule that drops the packets from one node to another. As a result, one-way partitions are possible, clients
// can still reach a node that its peers cannot, and nothing is visible outside the run or outlives it.
//
// The following guarantees are checked throughout the run and for every client:
//   - An acknowledged write is applied exactly once, and deleted data does not reappear (audit.go).
//   - On any node, a read returns nothing older than what was acknowledged or read before it began (register.go).
//   - All nodes have the same digest at the same seq, derive the same teams from the groups, and never report that
//     their data differs.
//   - A healthy node responds to every request and never with an unexpected status. It returns 503 with Retry-After
//     only after it has waited 5 seconds for a leader. A faulted node may return 503 or be unreachable, depending on
//     the fault, but never returns a wrong response.
//   - An application that reads the change feed from varying nodes, and that sometimes crashes or hangs, receives every
//     event once and in order. Its data matches the snapshots and lists (mirror.go).
//   - A webhook receiver that sometimes fails, hangs or crashes receives every event of the feed in order, except that
//     urgent events may arrive early (receiver.go).
//   - The PostgreSQL tables that domicile mirror maintains match the region after each kind of fault, even if the
//     database and the mirror were killed (tables.go).
//   - The other region is not affected at all.
//
// The report shows the measured gaps next to their goals. A gap is the longest time between two writes that healthy
// nodes acknowledged, across all writers. Because machines differ, only a gap far above its goal fails the run. The
// rows for the feed reader and the webhook receiver show the time from a change to its delivery instead of a gap.
//
// With -upgrade, the same clients run against a region that is upgraded node by node from a release listed in RELEASES
// to the current binary (upgrade.go). This mode uses no namespaces, and builds old releases only from this repository's
// history. It checks the following:
//   - The guarantees hold while the region runs two releases.
//   - A node can be rolled back until the last node has been upgraded, and new features wait until then.
//   - Users stay signed in. After every step, every node gives applications the same role and teams as the old release
//     would, while the groups keep changing.
//   - After the upgrade, an older release of the same level still runs, and a release of a lower level rejects the
//     data.
//
// All writers and half of the readers choose a node like a load balancer that checks /readyz. The other readers stay on
// their node regardless of its state. To add a fault, add a row to the table in nemesis.go.
package main
