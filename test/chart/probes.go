package main

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"

	"domicile/internal/pause"
	"domicile/test/region"
)

// runProbes runs the pod's startup, liveness and readiness probes at their configured intervals.
func (p *podProcess) runProbes(ctx context.Context) {
	c := p.Spec.Containers[0]
	for started := range p.pollProbe(ctx, c.StartupProbe) {
		if started {
			break
		}
		p.failOnError(errors.New("the startup probe failed"))
	}
	go func() {
		for alive := range p.pollProbe(ctx, c.LivenessProbe) {
			if !alive {
				p.failOnError(errors.New("the liveness probe failed"))
			}
		}
	}()
	wasReady := false
	for ready := range p.pollProbe(ctx, c.ReadinessProbe) {
		if ready != wasReady {
			p.failOnError(p.reportStatus(context.WithoutCancel(ctx), "Running",
				map[bool]string{true: "True", false: "False"}[ready]))
		}
		wasReady = ready
	}
}

// pollProbe runs a probe periodically. It yields true for each success. Once the failure threshold has been reached,
// it yields false for each failure.
func (p *podProcess) pollProbe(ctx context.Context, probe *probe) iter.Seq[bool] {
	var url string
	for _, port := range p.Spec.Containers[0].Ports {
		if port.Name == probe.HTTPGet.Port {
			url = fmt.Sprint("http://", p.ip, ":", port.ContainerPort, probe.HTTPGet.Path)
		}
	}
	client := &http.Client{Timeout: seconds(probe.TimeoutSeconds)}
	return func(yield func(bool) bool) {
		for failures := 0; pause.For(ctx, seconds(probe.PeriodSeconds)) == nil; {
			failures++
			if status, _, _ := region.SendJSONRequest(ctx, client, http.MethodGet, url, "", "", nil); status == http.StatusOK {
				failures = 0
			}
			if (failures == 0 || failures >= probe.FailureThreshold) && !yield(failures == 0) {
				return
			}
		}
	}
}
