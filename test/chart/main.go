package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"domicile/internal/pause"
)

func main() {
	binary := flag.String("binary", "bin/domicile", "path to the domicile binary to use as the image")
	flag.Parse()
	var err error
	if dir := os.Getenv(dirEnv); dir != "" {
		err = run(*binary, dir)
	} else {
		err = runInNamespaces()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "chart:", err)
		os.Exit(1)
	}
}

const dirEnv = "DOMICILE_CHART_DIR"

// runInNamespaces runs this program again in new namespaces. All processes, mounts and IP addresses that the child
// creates disappear when it exits.
func runInNamespaces() error {
	dir, err := os.MkdirTemp("", "domicile-chart-")
	if err != nil {
		return err
	}
	cmd := exec.Command("/proc/self/exe", os.Args[1:]...)
	// Do not pass on the rest of the environment, because it may refer to a real cluster.
	cmd.Env = []string{dirEnv + "=" + dir, "HOME=" + dir, "KUBECONFIG=" + dir + "/kubeconfig", "PATH=" + os.Getenv("PATH")}
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Pdeathsig: syscall.SIGKILL, Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWPID, Unshareflags: syscall.CLONE_NEWNS,
	}
	if os.Geteuid() != 0 {
		cmd.Env = append(cmd.Env, singleUserEnv+"=1")
		cmd.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}}
	}
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%w; the logs are in %s", err, dir)
	}
	return os.RemoveAll(dir)
}

// singleUserEnv is an environment variable that is set when the test runs in a user namespace. In that case, pods
// cannot run as a separate user.
const singleUserEnv = "DOMICILE_CHART_ONE_USER"

func run(binary, dir string) error {
	syscall.Umask(0o022)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, 20*time.Minute)
	defer cancel()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	if err := setUpNetwork(ctx); err != nil {
		return err
	}
	kube, err := startKubernetes(ctx, dir)
	if err != nil {
		return err
	}
	machine, err := newMachine(ctx, kube, binary, dir, fail)
	if err != nil {
		return err
	}
	go func() { fail(machine.run(ctx)) }()
	s := &scenario{kube: kube, services: machine.services, binary: binary, dir: dir}
	if err = s.run(ctx); ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// runProgram runs a program and waits for it to exit. If the program fails, the error includes its output.
func runProgram(ctx context.Context, name string, args ...string) error {
	if out, err := exec.CommandContext(ctx, name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w\n%s", name, strings.Join(args, " "), err, out)
	}
	return nil
}

// retry calls a function until it succeeds, for up to two minutes.
func retry(ctx context.Context, try func() error) error {
	for deadline := time.Now().Add(2 * time.Minute); ; {
		if err := try(); err == nil || time.Now().After(deadline) || pause.For(ctx, 500*time.Millisecond) != nil {
			return err
		}
	}
}
