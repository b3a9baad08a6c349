package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"domicile/internal/api"
	"domicile/test/region"
)

const (
	install  = "install us deploy/chart -f test/chart/values/least.yaml"
	upgrade  = "upgrade us deploy/chart --reuse-values --set "
	nodePods = "pods?labelSelector=app.kubernetes.io/component=node"
	claims   = "persistentvolumeclaims"
	volumes  = "/api/v1/persistentvolumes"
	allPods  = "us-0 us-1 us-2"

	// undecided leaves a release with neither a backup location nor a refusal, like one that was first installed before v0.43.
	undecided = " --set config.allow_no_backup=null"
)

// A step describes an action and its expected result. The action is a Helm command, a section of the manual or a shell
// script.
type step struct {
	name, helm, manual, script string
	page                       string // the page with the section, unless it is the restore guide
	before, after              func(*scenario, context.Context) error
	nodes                      int    // expected number of pods, all ready and voting
	underLoad                  bool   // run the step under load; no request may fail
	replacedPods               string // pods that must be replaced, separated by spaces
	replacedVolumes            string // volumes that must be replaced, separated by spaces
	wantErr                    string // expected output of Helm or a Job; set only if the step must fail
}

var steps = []step{
	{name: "a Secret with ca.key is rejected", helm: install + " --set keysSecret=too-much", wantErr: "holds ca.key"},
	{name: "a new region needs a decision on backups", helm: install + undecided, wantErr: "needs a backup location"},
	{name: "bootstrap a region with TLS", helm: install + " -f test/chart/values/full.yaml", nodes: 3},
	{name: "a larger size is rejected", helm: upgrade + "storage.size=40Gi", nodes: 3, wantErr: "Forbidden: updates to statefulset spec"},
	{
		name: "enlarge the volumes", before: (*scenario).allowExpansion, page: "volumes.md", manual: "On Kubernetes",
		nodes: 3, underLoad: true, after: (*scenario).checkEnlarged,
	},
	{name: "3 → 5", helm: upgrade + "replicas=5", nodes: 5, underLoad: true, after: (*scenario).checkOpenShiftValues},
	{name: "5 → 3, removing the leader", helm: upgrade + "replicas=3", nodes: 3, underLoad: true},
	{name: "3 → 5 by a rollback", helm: "rollback us", nodes: 5, underLoad: true, replacedVolumes: "data-us-3 data-us-4"},
	{
		name:    "an invalid value changes nothing",
		helm:    upgrade + "replicas=3,config.log.level=loud",
		nodes:   5,
		wantErr: `log.level "loud"`,
	},
	{
		name:    "a wrong path changes nothing",
		helm:    upgrade + "check=files,config.brand.logo=/typo.svg",
		nodes:   5,
		wantErr: "open /typo.svg",
	},
	{name: "5 → 0", helm: upgrade + "replicas=0"},
	{name: "0 → 3 is rejected", helm: upgrade + "replicas=3", wantErr: "start the region with 5 replicas"},
	{name: "0 → 5", helm: upgrade + "replicas=5", nodes: 5},
	{name: "uninstall", helm: "uninstall us"},
	{name: "install again, without TLS", helm: install + undecided + ",replicas=5", nodes: 5, after: (*scenario).completeRecoveryFile},
	{name: "5 → 3, removing the leader", helm: upgrade + "replicas=3", nodes: 3, underLoad: true},
	{
		name: "change the configuration", before: (*scenario).createBackupVolumeClaim,
		helm: upgrade + "check=files -f test/chart/values/backups.yaml", nodes: 3, underLoad: true, replacedPods: allPods,
	},
	{
		name: "replace a pod, keep its volume", manual: "Replace an excluded pod",
		nodes: 3, replacedPods: "us-1", replacedVolumes: "data-us-1", after: (*scenario).checkVolumeRetained,
	},
	{
		name: "lose all volumes, and restore", before: (*scenario).simulateVolumeLoss, manual: "Restore a backup",
		nodes: 3, replacedPods: allPods, replacedVolumes: "data-us-0 data-us-1 data-us-2 data-us-3 data-us-4",
	},
	{
		name: "roll back, with us-0 emptied", script: stopAfterRestore + "kubectl delete pvc/data-us-0\n" + rollBackToRestore,
		replacedVolumes: "data-us-0", wantErr: "claims (data-us-1, data-us-2)",
	},
	startAfterRollback,
	{
		name:    "a restore is rejected if data exists",
		helm:    upgrade + "replicas=0,restore.from=latest",
		nodes:   3,
		wantErr: "data-us-1 still exists",
	},
	{
		name: "recover from one volume", manual: "Recover from a surviving volume",
		nodes: 3, replacedPods: allPods, replacedVolumes: "data-us-0 data-us-1 data-us-2",
	},
	{name: "roll back a running region", helm: "rollback us --wait-for-jobs", wantErr: "claims (data-us-2)"},
	startAfterRollback,
	{
		name:            "recover us-0 in place",
		script:          recoverInPlace,
		nodes:           3,
		replacedPods:    allPods,
		replacedVolumes: "data-us-1 data-us-2",
	},
	{
		name: "roll back without hooks", script: stopAfterRestore + rollBackToRestore + " --no-hooks",
		wantErr: "claims (data-us-1, data-us-2)",
	},
	startAfterRollback,
	{
		name:            "a restore fails",
		script:          restoreMissingFile,
		replacedVolumes: "data-us-0 data-us-1 data-us-2",
		wantErr:         "open /mnt/backups/missing",
	},
	{name: "restore again", manual: "Restore a backup", nodes: 3, replacedVolumes: "data-us-0"},
}

var startAfterRollback = step{name: "start after the rollback", manual: "After a rollback to a restore", nodes: 3}

// A scenario runs the steps against a region, as an operator would.
type scenario struct {
	kube        kubernetesClient
	services    *serviceSimulator
	binary, dir string

	client        *http.Client
	url, operator string
	load          loadGenerator
}

func (s *scenario) adminClient() region.API {
	return region.API{Client: s.client, Base: s.url + api.Base, Token: s.operator}
}

func (s *scenario) scimClient() region.API {
	return region.API{Client: s.client, Base: s.url + s.load.path, Token: s.load.token}
}

func (s *scenario) run(ctx context.Context) error {
	if err := s.createSecrets(ctx); err != nil {
		return err
	}
	for _, step := range steps {
		start, before := time.Now(), s.load.created.Load()
		var err error
		if step.underLoad {
			err = s.load.runUnderLoad(ctx, s.scimClient(), func() error { return s.runStep(ctx, step) })
		} else {
			err = s.runStep(ctx, step)
		}
		if err == nil && step.nodes > 0 {
			err = s.checkRegion(ctx, step.nodes)
		}
		if err == nil && step.after != nil {
			err = step.after(s, ctx)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		fmt.Printf("ok  %-32s %3.0f s %6d requests\n", step.name, time.Since(start).Seconds(), 2*(s.load.created.Load()-before))
	}
	fmt.Printf("No request failed, and the region has all %d users.\n", s.load.created.Load())
	return nil
}

// checkRegion checks that the region accepts a write and has not lost any earlier writes. It then transfers leadership
// to the highest-numbered node, so that scaling down would remove the leader first.
func (s *scenario) checkRegion(ctx context.Context, nodes int) error {
	if s.load.token == "" {
		if err := s.load.createOrganizationAndToken(ctx, s.adminClient()); err != nil {
			return err
		}
	}
	if err := errors.Join(s.load.createUser(ctx, s.scimClient()), s.load.checkUserCount(ctx, s.scimClient())); err != nil {
		return err
	}
	transfer := fmt.Sprint(strings.TrimPrefix(api.Do.TransferLeader.Spec.Path, api.Base), "?to=us-", nodes-1)
	return retry(ctx, func() error { return s.adminClient().Do(ctx, http.MethodPost, transfer, nil, nil) })
}

func (s *scenario) runStep(ctx context.Context, step step) error {
	if step.before != nil {
		if err := step.before(s, ctx); err != nil {
			return err
		}
	}
	pods, err := s.kube.listUIDs(ctx, nodePods)
	if err != nil {
		return err
	}
	disks, err := s.kube.listUIDs(ctx, claims)
	if err != nil {
		return err
	}
	logs := []string{
		filepath.Join(s.dir, "us-scale.log"), filepath.Join(s.dir, "us-check.log"), filepath.Join(s.dir, "us-restore.log"),
	}
	earlier := readLogs(logs)
	switch {
	case step.manual != "":
		err = s.runDocsSection(ctx, cmp.Or(step.page, "restore-kubernetes.md"), step.manual)
	case step.script != "":
		err = s.runScript(ctx, step.script)
	default:
		err = runProgram(ctx, "helm", strings.Fields(step.helm+" --wait")...)
	}
	if step.wantErr != "" {
		output := fmt.Sprint(err)
		for i, log := range readLogs(logs) {
			output += strings.TrimPrefix(log, earlier[i])
		}
		if err == nil || !strings.Contains(output, step.wantErr) {
			return errors.Join(fmt.Errorf("the step did not fail with %q", step.wantErr), err)
		}
	} else if err != nil {
		return err
	}
	if err := retry(ctx, func() error { return s.checkRegionSize(ctx, step.nodes) }); err != nil {
		return err
	}
	return errors.Join(s.checkReplacedObjects(ctx, nodePods, pods, step.replacedPods),
		s.checkReplacedObjects(ctx, claims, disks, step.replacedVolumes))
}

// readLogs returns the contents of the given log files. If a Job has not run, its log is returned as an empty string.
func readLogs(files []string) (logs []string) {
	for _, file := range files {
		log, _ := os.ReadFile(file)
		logs = append(logs, string(log))
	}
	return logs
}

// checkRegionSize checks that the region has exactly the given number of pods, ready endpoints and voters.
func (s *scenario) checkRegionSize(ctx context.Context, nodes int) error {
	pods, err := s.kube.listUIDs(ctx, nodePods)
	if ready := s.services.readyEndpoints("us"); len(pods) != nodes || len(ready) != nodes {
		return errors.Join(err, fmt.Errorf("got %d pods, %d of them ready", len(pods), len(ready)))
	}
	if err != nil || nodes == 0 {
		return err
	}
	var public service
	if err := s.kube.get(ctx, core+"/services/us", &public); err != nil {
		return err
	}
	s.url = map[int]string{80: "http://", 443: "https://"}[public.Spec.Ports[0].Port] + public.Spec.ClusterIP
	var list api.Members
	if err := s.adminClient().Do(ctx, http.MethodGet, "/members", nil, &list); err != nil {
		return err
	}
	unhealthy := func(m api.Member) bool { return !m.Voter || m.State != "up" || pods[m.Node] == "" }
	if len(list.Members) != nodes || slices.ContainsFunc(list.Members, unhealthy) {
		return fmt.Errorf("unexpected cluster members: %+v", list.Members)
	}
	return nil
}

// checkReplacedObjects checks that exactly the expected objects of the given kind were replaced. The caller passes the
// objects' earlier UIDs, keyed by name. A deleted volume counts as replaced, but a deleted pod does not.
func (s *scenario) checkReplacedObjects(ctx context.Context, kind string, before map[string]string, want string) error {
	now, err := s.kube.listUIDs(ctx, kind)
	var names []string
	for name, uid := range before {
		if now[name] != uid && (now[name] != "" || kind == claims) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	if got := strings.Join(names, " "); err == nil && got != want {
		return fmt.Errorf("%q were replaced, want %q", got, want)
	}
	return err
}
