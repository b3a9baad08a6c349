package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
)

// serviceSimulator simulates DNS and kube-proxy. Like the real components, it relies on the endpoints that Kubernetes
// publishes.
type serviceSimulator struct {
	kube      kubernetesClient
	forwarded map[string]bool // set of IP:port addresses that are already being forwarded

	mu      sync.Mutex
	targets map[string][]string // ready endpoints, by service name
}

// refresh loads the current endpoints and returns a hosts file with the names that pods can resolve.
func (s *serviceSimulator) refresh(ctx context.Context) (string, error) {
	var all struct{ Items []service }
	var slices struct{ Items []endpointSlice }
	err := errors.Join(s.kube.get(ctx, core+"/services", &all),
		s.kube.get(ctx, "/apis/discovery.k8s.io/v1/namespaces/"+namespace+"/endpointslices", &slices))
	var hosts strings.Builder
	for _, service := range all.Items {
		name, ip, port := service.Metadata.Name, service.Spec.ClusterIP, service.Spec.Ports[0].Port
		if ip == "None" {
			continue
		}
		fmt.Fprintf(&hosts, "%s %s.%s.svc\n", ip, name, namespace)
		if address := fmt.Sprint(ip, ":", port); !s.forwarded[address] {
			s.forwarded[address] = true
			err = errors.Join(err, forwardPort(ctx, ip, port, func() string { return s.pickEndpoint(name) }))
		}
	}
	targets := make(map[string][]string)
	for _, slice := range slices.Items {
		name := slice.Metadata.Labels["kubernetes.io/service-name"]
		for _, e := range slice.Endpoints {
			if !e.Conditions.Ready {
				continue
			}
			targets[name] = append(targets[name], fmt.Sprint(e.Addresses[0], ":", slice.Ports[0].Port))
			if e.Hostname != "" {
				fmt.Fprintf(&hosts, "%s %s.%s.%s.svc\n", e.Addresses[0], e.Hostname, name, namespace)
			}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.targets = targets
	return hosts.String(), err
}

func (s *serviceSimulator) readyEndpoints(name string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.targets[name]
}

func (s *serviceSimulator) pickEndpoint(name string) string {
	if ready := s.readyEndpoints(name); len(ready) > 0 {
		return ready[rand.IntN(len(ready))]
	}
	return ""
}
