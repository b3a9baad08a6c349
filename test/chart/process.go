package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// podProcess runs one pod. In any situation where a real kubelet would restart or kill the pod, it fails the test.
type podProcess struct {
	pod
	*machine
	number   int
	root, ip string
}

func (p *podProcess) apiPath() string { return core + "/pods/" + p.Metadata.Name }

func (p *podProcess) failOnError(err error) {
	if err != nil {
		p.fail(fmt.Errorf("pod %s: %w", p.Metadata.Name, err))
	}
}

// run starts the pod and supervises it until it exits. The caller cancels podCtx when the pod is being deleted.
func (p *podProcess) run(ctx, podCtx context.Context) error {
	cmd, err := p.start(ctx)
	if err != nil {
		return err
	}
	if p.Spec.RestartPolicy == "Never" {
		phase := "Succeeded"
		if cmd.Wait() != nil {
			phase = "Failed"
		}
		return p.reportStatus(ctx, phase, "False")
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	go p.runProbes(podCtx)
	select {
	case <-exited:
		return fmt.Errorf("exited unexpectedly: %s", cmd.ProcessState)
	case <-podCtx.Done():
	}
	_ = cmd.Process.Signal(syscall.SIGTERM) // ignore the error; the select below detects a process that has already exited
	select {
	case err := <-exited:
		return errors.Join(err, p.kube.patchOrDelete(ctx, http.MethodDelete, p.apiPath()+"?gracePeriodSeconds=0", nil))
	case <-time.After(seconds(p.Spec.TerminationGracePeriodSeconds)):
		return errors.New("did not stop within its grace period")
	}
}

func (p *podProcess) start(ctx context.Context) (*exec.Cmd, error) {
	network, ip, err := addPodNetwork(ctx, p.number)
	binding := object{"metadata": object{"name": p.Metadata.Name}, "target": object{"name": machineName}}
	if err := errors.Join(err, p.kube.post(ctx, p.apiPath()+"/binding", binding), p.createRootFS(ctx)); err != nil {
		return nil, err
	}
	p.ip = ip
	log := filepath.Join(p.dir, cmp.Or(p.Metadata.Labels["job-name"], p.Metadata.Name)+".log")
	for _, c := range p.Spec.InitContainers {
		cmd := p.containerCommand(c, network)
		if err := errors.Join(startWithLogFile(cmd, log), cmd.Wait()); err != nil {
			return nil, fmt.Errorf("init container: %w", err)
		}
	}
	cmd := p.containerCommand(p.Spec.Containers[0], network)
	return cmd, errors.Join(startWithLogFile(cmd, log), p.reportStatus(ctx, "Running", "False"))
}

// containerCommand returns the command that runs a container. All containers of a pod share the root directory of the first
// container.
func (p *podProcess) containerCommand(c container, network string) *exec.Cmd {
	nsenterArgs := []string{"--net=" + network, "--root=" + p.root, "--wd=" + p.root}
	if user := p.Spec.SecurityContext; os.Getenv(singleUserEnv) == "" {
		nsenterArgs = append(nsenterArgs, fmt.Sprint("--setuid=", user.RunAsUser), fmt.Sprint("--setgid=", user.RunAsGroup))
	}
	cmd := exec.Command("nsenter", slices.Concat(nsenterArgs, c.Command, c.Args)...)
	cmd.Env = []string{"KUBERNETES_SERVICE_HOST=" + apiService, "KUBERNETES_SERVICE_PORT=443"}
	var replacements []string
	for _, variable := range c.Env {
		value := strings.NewReplacer(replacements...).Replace(variable.Value)
		if variable.ValueFrom != nil {
			value = variable.ValueFrom.resolve(p.pod)
		}
		cmd.Env, replacements = append(cmd.Env, variable.Name+"="+value), append(replacements, "$("+variable.Name+")", value)
	}
	return cmd
}

func (p *podProcess) reportStatus(ctx context.Context, phase, ready string) error {
	return p.kube.patchOrDelete(ctx, http.MethodPatch, p.apiPath()+"/status", object{"status": object{
		"phase": phase, "podIP": p.ip, "podIPs": []object{{"ip": p.ip}},
		"conditions": []object{{"type": "Ready", "status": ready, "lastTransitionTime": time.Now().UTC().Format(time.RFC3339)}},
	}})
}

func seconds(n int) time.Duration { return time.Duration(n) * time.Second }
