package alerts

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"testing"

	"domicile/test/region"
)

// faults lists the real faults, and the paging alerts that each one proves. A new paging alert needs a row here. The
// slowest faults come first.
var faults = []struct {
	name   string
	cause  func(*testing.T) []timeline
	proves []string
}{
	{"a disk hangs", hangDisk, []string{"DomicileDiskStalled"}},
	{"clocks are wrong", shiftClocks, []string{"DomicileClockWrong", "DomicileTimeAhead", "DomicileTimeJumped"}},
	{"all states differ", divergeAllStates, []string{"DomicileDataMismatched"}},
	{"a disk write fails", failDiskWrite, []string{"DomicileDiskWriteFailed"}},
	{"disks fill up", fillDisks, []string{"DomicileDiskNearlyFull", "DomicileDisksFull"}},
	{"memory fills up", fillMemory, []string{"DomicileMemoryNearlyFull"}},
	{"requests fail", failRequests, []string{"DomicileFailingRequests"}},
	{"nodes are killed", killNodes, []string{"DomicileNoLeader", "DomicileMajorityNotReady", "DomicileNothingScraped"}},
	{"one node diverges", divergeOneNode, []string{"DomicileNodeExcluded"}},
	{"a disk image is started", startDiskImage, []string{"DomicileNodeExcluded"}},
	{"all checksums differ", divergeAllChecksums, []string{"DomicileDataDisputed"}},
	{"a move is interrupted", interruptMove, []string{"DomicileOrganizationFrozen"}},
	{"the bucket denies access", denyBucketAccess, []string{"DomicileBackupBlocked"}},
}

func TestPagingAlerts_allHaveRealFault(t *testing.T) {
	_, paging := readPagingRules(t)
	var proven []string
	for _, fault := range faults {
		proven = append(proven, fault.proves...)
	}
	slices.Sort(paging)
	slices.Sort(proven)
	if proven = slices.Compact(proven); !slices.Equal(paging, proven) {
		t.Errorf("the paging alerts are\n%v\nbut the table of faults proves\n%v", paging, proven)
	}
}

func TestPagingAlerts_fireOnlyDuringRealFault(t *testing.T) {
	// The faults mostly wait, so several run at once. t.Parallel would run only one for each core.
	var running sync.WaitGroup
	slots := make(chan struct{}, 4)
	for _, fault := range faults {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			t.Run(fault.name, func(t *testing.T) {
				timelines := fault.cause(t)
				for _, alert := range fault.proves {
					if !slices.ContainsFunc(timelines, func(l timeline) bool { return l.proves(alert) }) {
						t.Errorf("no timeline starts without a page and then expects %s", alert)
					}
				}
				replay(t, timelines)
			})
		})
	}
	running.Wait()
}

// binary is built once for all tests.
var binary string

// TestMain runs the tests in a mount namespace of their own, so that any user can mount the nodes' disks, and no mount
// outlives the tests.
func TestMain(m *testing.M) {
	const inNamespace = "DOMICILE_TEST_IN_NAMESPACE"
	if os.Getenv(inNamespace) != "" {
		os.Exit(region.BuildAndRunTests(m, &binary))
	}
	cmd := exec.Command("/proc/self/exe", os.Args[1:]...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), inNamespace+"=1"), os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
		Pdeathsig:   syscall.SIGKILL,
	}
	if err := cmd.Run(); err != nil {
		if cmd.ProcessState == nil {
			fmt.Fprintln(os.Stderr, "cannot create a user namespace:", err)
		}
		os.Exit(1)
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
