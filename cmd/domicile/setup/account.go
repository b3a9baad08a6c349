package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"domicile/cmd/domicile/bundle"
	"domicile/internal/newfile"
)

const serviceUser = "domicile"

// account is the user that runs the service.
type account struct {
	uid, gid int
	groups   []uint32
}

func lookUpAccount() (account, error) {
	u, err := user.Lookup(serviceUser)
	if err != nil {
		return account{}, fmt.Errorf("the user %s does not exist; install the package, or run systemd-sysusers after unpacking the archive", serviceUser)
	}
	var a account
	a.uid, _ = strconv.Atoi(u.Uid) // On Linux, IDs are numbers.
	a.gid, _ = strconv.Atoi(u.Gid)
	groups, err := u.GroupIds()
	for _, group := range groups {
		id, _ := strconv.ParseUint(group, 10, 32)
		a.groups = append(a.groups, uint32(id))
	}
	return a, err
}

// installFiles writes the named files, and lets the service read all files but change none.
func (a account) installFiles(dir string, files bundle.Files, write []string) error {
	if err := makeDir(dir, 0, a.gid, 0o750); err != nil {
		return err
	}
	for name, content := range files {
		path := filepath.Join(dir, name)
		if slices.Contains(write, name) {
			if err := newfile.Write(path, content); err != nil {
				return err
			}
		}
		if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
			continue // The target of a link belongs to another program.
		}
		if err := errors.Join(os.Chown(path, 0, a.gid), os.Chmod(path, 0o640)); err != nil {
			return err
		}
	}
	return nil
}

// accessFiles starts work on a thread that accesses files as the service does, and returns a channel for its result.
func (a account) accessFiles(work func() error) <-chan error {
	result := make(chan error, 1)
	go func() {
		runtime.LockOSThread() // The thread is never unlocked, so it ends with the goroutine.
		groups := []int{a.gid}
		for _, id := range a.groups {
			groups = append(groups, int(id))
		}
		// Unlike their namesakes in package syscall, these calls affect only the calling thread.
		err := errors.Join(unix.Setgroups(groups), unix.Setfsgid(a.gid), unix.Setfsuid(a.uid))
		if err == nil {
			err = work()
		}
		result <- err
	}()
	return result
}

func makeDir(path string, uid, gid int, mode fs.FileMode) error {
	if err := os.MkdirAll(path, 0o755); err != nil {
		return err
	}
	return errors.Join(os.Chown(path, uid, gid), os.Chmod(path, mode))
}
