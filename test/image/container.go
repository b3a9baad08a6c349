package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
)

const userID = 65532

type object = map[string]any

// unpackImage converts an image to a runtime bundle in dir/bundle. umoci checks the digests, and derives the user, the
// command and the environment from the image.
func unpackImage(ctx context.Context, archive, dir string) error {
	layout := filepath.Join(dir, "layout")
	if _, err := runProgram(ctx, "tar", "-xf", archive, "--one-top-level="+layout); err != nil {
		return err
	}
	tag, err := runProgram(ctx, "umoci", "list", "--layout", layout)
	if err == nil {
		_, err = runProgram(ctx, "umoci", "unpack", "--image", layout+":"+tag, filepath.Join(dir, "bundle"))
	}
	return err
}

// A container runs one node. All containers share the root file system, and the test's network.
type container struct {
	name, address string
	id, dir       string
	process       *exec.Cmd
}

func newContainer(dir, name, address string) (*container, error) {
	// The ID names the container's cgroups, which are not private to the test.
	c := &container{name: name, address: address, id: "domicile-" + rand.Text(), dir: filepath.Join(dir, name)}
	raw, err := os.ReadFile(filepath.Join(dir, "bundle/config.json"))
	if err != nil {
		return nil, err
	}
	var spec object
	if err := json.Unmarshal(raw, &spec); err != nil {
		return nil, err
	}
	data := filepath.Join(c.dir, "data")
	process := spec["process"].(object)
	process["terminal"], process["noNewPrivileges"], process["capabilities"] = false, true, object{}
	process["env"] = append(process["env"].([]any), "NODE="+name, "ADDRESS="+address, "SSL_CERT_DIR=/etc/domicile/trusted")
	spec["root"] = object{"path": filepath.Join(dir, "bundle/rootfs"), "readonly": true}
	spec["mounts"] = []object{
		{"destination": "/proc", "type": "proc", "source": "proc"},
		{"destination": "/dev", "type": "tmpfs", "source": "tmpfs", "options": []string{"mode=755"}},
		{"destination": "/dev/pts", "type": "devpts", "source": "devpts", "options": []string{"newinstance"}},
		{"destination": "/dev/shm", "type": "tmpfs", "source": "shm", "options": []string{"mode=1777"}},
		{"destination": "/etc/domicile", "source": filepath.Join(dir, "etc"), "options": []string{"bind", "ro"}},
		{"destination": "/var/lib/domicile", "source": data, "options": []string{"bind"}},
	}
	spec["linux"].(object)["namespaces"] = []object{{"type": "pid"}, {"type": "mount"}, {"type": "ipc"}, {"type": "uts"}}
	raw, err = json.Marshal(spec)
	return c, errors.Join(err, os.MkdirAll(data, 0o700), giveToUser(data), os.WriteFile(filepath.Join(c.dir, "config.json"), raw, 0o600))
}

func giveToUser(dir string) error {
	return filepath.WalkDir(dir, func(file string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Chown(file, userID, userID))
	})
}

func (c *container) url() string { return "https://" + c.address + ":8443" }

func (c *container) runcArgs(args ...string) []string {
	return append([]string{"--root", filepath.Join(c.dir, "state")}, args...)
}

func (c *container) start() error {
	log, err := os.OpenFile(filepath.Join(c.dir, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	c.process = exec.Command("runc", c.runcArgs("run", "--bundle", c.dir, c.id)...)
	c.process.Stdout, c.process.Stderr = log, log
	return c.process.Start()
}

// shell runs a script in the running container.
func (c *container) shell(ctx context.Context, script string) (string, error) {
	return runProgram(ctx, "runc", c.runcArgs("exec", c.id, "/bin/sh", "-ec", script)...)
}

// stop fails unless the node exits cleanly on SIGTERM.
func (c *container) stop(ctx context.Context) error {
	if _, err := runProgram(ctx, "runc", c.runcArgs("kill", c.id, "TERM")...); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, c.remove)()
	if err := c.process.Wait(); err != nil {
		return fmt.Errorf("%s did not stop cleanly: %w", c.name, err)
	}
	return nil
}

// remove kills the container if it is running, and deletes its cgroups.
func (c *container) remove() {
	_ = exec.Command("runc", c.runcArgs("delete", "--force", c.id)...).Run()
}
