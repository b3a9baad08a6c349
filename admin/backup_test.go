package admin_test

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"testing"
	"time"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// downloadBuffer collects a download in memory. Close returns closeErr, which simulates a failure to send the last
// bytes.
type downloadBuffer struct {
	bytes.Buffer
	closeErr error
}

func (d *downloadBuffer) Close() error { return d.closeErr }

// reentrantWriter runs a callback on every write. Tests use it to start a second backup while the first one is in
// progress.
type reentrantWriter struct {
	downloadBuffer
	try func() error
	err error
}

func (w *reentrantWriter) Write(p []byte) (int, error) {
	w.err = w.try()
	return w.downloadBuffer.Write(p)
}

// downloadBackup writes a backup to the given writer.
func (h *harness) downloadBackup(t *testing.T, to io.WriteCloser) error {
	t.Helper()
	return apitest.Run(t, h, api.Do.GetBackup, apitest.AsOperator()).Write(t.Context(), to)
}

func TestBackup(t *testing.T) {
	h := newHarness(t)
	before := time.Now().Truncate(time.Second)
	h.CreateOrganization(t, "acme")
	copied := reentrantWriter{try: func() error { return h.downloadBackup(t, new(downloadBuffer)) }}
	if err := h.downloadBackup(t, &copied); err != nil {
		t.Fatal(err)
	}
	apitest.WantError(t, copied.err, directory.KindUnavailable, "")
	if copied.Len() == 0 {
		t.Error("the backup is empty")
	}
	name := apitest.Run(t, h, api.Do.GetBackup, apitest.AsOperator()).Name
	parts := regexp.MustCompile(`^us-[1-9]\d*-(\d{8}T\d{6}Z)\.backup$`).FindStringSubmatch(name)
	if parts == nil {
		t.Fatalf("unexpected backup name %s", name)
	}
	if last, err := time.Parse("20060102T150405Z", parts[1]); err != nil || last.Before(before) {
		t.Errorf("the backup name has an invalid or outdated time: %s", parts[1])
	}

	diskErr := errors.New("the disk is full")
	h.Cluster.SetError(diskErr)
	if err := h.downloadBackup(t, new(downloadBuffer)); !errors.Is(err, diskErr) {
		t.Errorf("got error %v, want the disk error", err)
	}
	h.Cluster.SetError(nil)
	if err := h.downloadBackup(t, new(downloadBuffer)); err != nil {
		t.Errorf("after a failed backup: %v", err)
	}
}

// The region records the latest complete backup and reports when the next one is overdue.
func TestBackup_recordsLastCompleteBackup(t *testing.T) {
	h := newHarness(t)
	take := func(to *downloadBuffer) error { return h.downloadBackup(t, to) }
	last := func() api.LastBackup {
		t.Helper()
		h.reloadFromSnapshot(t)
		return apitest.Run(t, h, api.Do.GetLastBackup, apitest.AsOperator())
	}
	if got := last(); got.At != nil || !got.Overdue {
		t.Errorf("before the first backup: %+v", got)
	}
	closeErr := errors.New("the reader has gone")
	if err := take(&downloadBuffer{closeErr: closeErr}); !errors.Is(err, closeErr) || last().At != nil {
		t.Errorf("interrupted backup: error %v, recorded as %+v", err, last())
	}
	complete := new(downloadBuffer)
	if err := take(complete); err != nil {
		t.Fatal(err)
	}
	got := last()
	if got.At == nil || got.By != "operator" || got.Size != uint64(complete.Len()) || got.Seq == 0 || got.Overdue {
		t.Errorf("backup recorded as %+v, but it has %d bytes", got, complete.Len())
	}
	h.Ledger.MustApply("", &command.NoteBackup{Began: directory.Time(got.At.Add(-time.Hour).UnixMicro()), Size: 1})
	if now := last(); now.Size != got.Size {
		t.Errorf("an older backup replaced the latest one: %+v", now)
	}
	h.Ledger.Advance(25 * time.Hour)
	if !last().Overdue {
		t.Error("the backup is not reported as late after a day")
	}
}
