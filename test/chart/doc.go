// Command chart installs deploy/chart with Helm on a real API server with real controllers, scales the region under load,
// and restores it with the commands of the manual.
//
// It stands in for the scheduler, the kubelet, a provisioner of volumes, DNS and kube-proxy: each pod is a process with the pod's own command line,
// environment and files, in a root directory and a network of its own. It never runs a container, and reaches nothing outside of
// its namespaces. Run it from the root of the repository: make chart.
package main
