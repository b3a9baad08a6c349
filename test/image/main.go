package main

import (
	"context"
	"errors"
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
	image := flag.String("image", "", "path to the archive from make image")
	flag.Parse()
	if err := run(*image); err != nil {
		fmt.Fprintln(os.Stderr, "image:", err)
		os.Exit(1)
	}
	fmt.Println("image: three containers provision and sign in a user")
}

func run(image string) error {
	if os.Getpid() != 1 {
		return errors.New("run make image-check, which creates the namespaces")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	dir, err := os.MkdirTemp("", "domicile-image-")
	if err != nil {
		return err
	}
	if err := (&scenario{image: image, dir: dir}).run(ctx); err != nil {
		return fmt.Errorf("%w; the logs are in %s", err, dir)
	}
	return os.RemoveAll(dir)
}

// runProgram returns the output of a program, which is also part of its error.
func runProgram(ctx context.Context, name string, args ...string) (string, error) {
	out, err := exec.CommandContext(ctx, name, args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", name, strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out)), nil
}

// retry calls a function until it succeeds, for up to a minute.
func retry(ctx context.Context, try func() error) error {
	for deadline := time.Now().Add(time.Minute); ; {
		if err := try(); err == nil || time.Now().After(deadline) || pause.For(ctx, 200*time.Millisecond) != nil {
			return err
		}
	}
}
