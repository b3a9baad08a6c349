// Command chaos runs two regions of real node processes under a steady load of SCIM writes and reads. It repeatedly
// injects faults into one region, and fails if any of Domicile's guarantees is ever violated. It never skips a fault.
// If a fault cannot be injected on this machine, the run fails and reports why.
//
// The command re-executes itself in new network, mount and PID namespaces, which requires root or user namespaces. Each
// node gets its own network namespace with a single link to the test process, which routes between the nodes. A
// partition is a routing rule that drops the packets from one node to another. This allows one-way partitions, and lets
// clients reach a node that its peers cannot reach. The namespaces are private to the run and are removed when it ends.
//
// The following guarantees are checked throughout the run and for every client:
//   - An acknowledged write is applied exactly once, and deleted data does not reappear (audit.go).
//   - A read on any node is at least as recent as every acknowledged write and every read that finished before it began
//     (register.go).
//   - All nodes have the same digest at the same seq, derive the same teams from the groups, and never report that
//     their data differs.
//   - A healthy node responds to every request, and never with an unexpected status. It returns 503 with Retry-After
//     only after it has waited 5 seconds for a leader. Depending on the fault, a faulted node may return 503 or be
//     unreachable, but it never returns a wrong response.
//   - An application that reads the change feed receives every event once and in order, even if it switches nodes,
//     crashes or hangs. Its data matches the snapshots and lists (mirror.go).
//   - A webhook receiver gets every event of the feed in order, even if it fails, hangs or crashes. Only urgent events
//     may arrive early (receiver.go).
//   - After each kind of fault, the PostgreSQL tables of `domicile mirror` match the region, even if the database and
//     the mirror were killed (tables.go).
//   - The other region is not affected at all.
//
// For each fault, the report shows the write gap next to its goal. The write gap is the longest period in which no
// healthy node acknowledged a write. Because machines differ in speed, a gap fails the run only if it is far above its
// goal. For the feed reader and the webhook receiver, the report shows the time from a change to its delivery instead.
//
// With -upgrade, the same clients run against a region that starts on a release listed in RELEASES, and ends on the current
// binary (upgrade.go). This mode uses no namespaces, and builds old releases only from this repository's history (release.go).
//   - From the last release, the nodes are upgraded one at a time (rolling.go). The guarantees hold while old and new nodes
//     lead in turn. The level waits for the last node, and until then both other nodes can be rolled back.
//   - From each older release, all nodes are stopped and upgraded (fullstop.go). Afterward, they list the same users, sessions,
//     roles and teams (census.go). A node that is upgraded alone says why it stays unready, and keeps its log and term
//     (raftstore.go). In a second run, a node is left down: the others serve, and refuse it until it is upgraded.
//
// Every upgrade also checks the following (upgradesteps.go):
//   - Users stay signed in. After every step, every ready node reports the same roles and teams to applications as the old
//     release would, even though the groups keep changing (claims.go).
//   - From v0.19 on, the nodes have the same digest after full logs have evicted rows and users were erased. So does a node that
//     joins from a snapshot after the upgrade. The old release's audit exports still verify (fulllogs.go). Because this is slow,
//     only the second run of an older release does it.
//   - From v0.41 on, the Google sync changes no user or group that the old release has synced (google.go).
//   - After the upgrade, an older release of the same level still runs, and a release of a lower level rejects the
//     data.
//
// A separate plan rolls a region with a backup location back to the last release, before and after the last node is upgraded,
// and upgrades it again (rollback.go). The region serves after every step, and a restore of "latest" has exactly the second history.
//
// All writers and half of the readers choose their node as a load balancer would, by checking /readyz. The other
// readers keep using one node even if it fails.
//
// To add a fault, add a row to the table in faults.go.
package main
