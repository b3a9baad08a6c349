// Command chart uses Helm to install deploy/chart on a real Kubernetes API server with real controllers. It then scales
// the region under load, and restores it with the commands from the manual.
//
// The command simulates the scheduler, the kubelet, a volume provisioner, DNS and kube-proxy. Each pod runs as a
// process with the pod's command line, environment and files, in its own root directory and network namespace. The
// command never runs a container and cannot reach anything outside its namespaces. Run it with "make chart" from the
// root of the repository.
package main
