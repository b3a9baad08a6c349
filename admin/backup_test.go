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

// receiver takes a backup; what is left cannot be sent where it has a fault.
type receiver struct {
	bytes.Buffer
	fault error
}

func (r *receiver) Close() error { return r.fault }

// busy tries another backup while it takes one.
type busy struct {
	receiver
	try func() error
	err error
}

func (b *busy) Write(p []byte) (int, error) {
	b.err = b.try()
	return b.receiver.Write(p)
}

// backUp has a backup written to a receiver.
func (h *harness) backUp(t *testing.T, to io.WriteCloser) error {
	t.Helper()
	return apitest.Run(t, h, api.Do.GetBackup, apitest.At()).Write(t.Context(), to)
}

func TestBackup(t *testing.T) {
	h := newHarness(t)
	before := time.Now().Truncate(time.Second)
	h.CreateOrganization(t, "acme")
	copied := busy{try: func() error { return h.backUp(t, new(receiver)) }}
	if err := h.backUp(t, &copied); err != nil {
		t.Fatal(err)
	}
	apitest.WantError(t, copied.err, directory.KindUnavailable, "")
	if copied.Len() == 0 {
		t.Error("the backup is empty")
	}
	name := apitest.Run(t, h, api.Do.GetBackup, apitest.At()).Name
	parts := regexp.MustCompile(`^us-[1-9]\d*-(\d{8}T\d{6}Z)\.backup$`).FindStringSubmatch(name)
	if parts == nil {
		t.Fatalf("it is called %s", name)
	}
	if last, err := time.Parse("20060102T150405Z", parts[1]); err != nil || last.Before(before) {
		t.Errorf("the last change in it was at %s", parts[1])
	}

	fault := errors.New("the disk is full")
	h.Crew.Fail(fault)
	if err := h.backUp(t, new(receiver)); !errors.Is(err, fault) {
		t.Errorf("answered %v", err)
	}
	h.Crew.Fail(nil)
	if err := h.backUp(t, new(receiver)); err != nil {
		t.Errorf("after a failed backup: %v", err)
	}
}

// The region remembers the newest backup that was sent whole, and says when there was none for too long.
func TestBackup_isNoted(t *testing.T) {
	h := newHarness(t)
	take := func(to *receiver) error { return h.backUp(t, to) }
	last := func() api.LastBackup {
		t.Helper()
		h.reload(t)
		return apitest.Run(t, h, api.Do.GetLastBackup, apitest.At())
	}
	if got := last(); got.At != nil || !got.Late {
		t.Errorf("before the first one: %+v", got)
	}
	cut := errors.New("the reader has gone")
	if err := take(&receiver{fault: cut}); !errors.Is(err, cut) || last().At != nil {
		t.Errorf("one that was cut off: %v, noted as %+v", err, last())
	}
	whole := new(receiver)
	if err := take(whole); err != nil {
		t.Fatal(err)
	}
	got := last()
	if got.At == nil || got.By != "operator" || got.Size != uint64(whole.Len()) || got.Seq == 0 || got.Late {
		t.Errorf("noted as %+v, has %d bytes", got, whole.Len())
	}
	h.Ledger.Must("", &command.NoteBackup{Began: directory.Time(got.At.Add(-time.Hour).UnixMicro()), Size: 1})
	if now := last(); now.Size != got.Size {
		t.Errorf("one that began earlier took its place: %+v", now)
	}
	h.Ledger.Advance(25 * time.Hour)
	if !last().Late {
		t.Error("nobody is warned after a day")
	}
}
