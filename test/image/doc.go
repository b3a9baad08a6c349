// Command image starts three nodes from the OCI image with runc, under the restrictions that the chart sets: user 65532,
// a read-only root file system and no capabilities. It provisions and signs in a user, and restarts a node.
//
// The command runs in its own network and process namespaces, so it reaches nothing else. Run it as root with
// "make image-check".
package main
