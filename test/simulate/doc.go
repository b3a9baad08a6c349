// Command simulate provisions a large generated directory in each identity provider's SCIM dialect, and prints a table
// of results. It runs against a region of three real node processes, and kills the leader twice during each run. The
// run fails if any user, group or membership is lost, duplicated or altered, or if a node derives the wrong teams from
// the groups.
//
// The simulated identity provider talks directly to one node, without a load balancer. It therefore sees every kind of
// failure: broken connections, downtime while that node restarts, and elections after another node is killed.
//
// The leader is killed when the write load is highest: first after a third of the users are provisioned, and again
// after a third of the groups have their members. The second kill is postponed to the next sync cycle if the dialect
// has no groups. If the previous leader is still restarting at that point, the simulation waits for it.
package main
