package recovery

import (
	"strings"
	"testing"

	"domicile/internal/api"
)

func TestRecovery_readsNoBackupWhileMemoryIsLow(t *testing.T) {
	w := newWorld(t)
	call, in := api.Call{Organization: string(acme), Caller: api.Caller{Actor: "operator"}}, api.Recovery{Backup: w.takeBackup()}
	w.RefusesGrowth = func() bool { return true }
	_, previewErr := w.previewRecovery(t.Context(), call, in)
	_, runErr := w.runRecovery(t.Context(), call, in)
	for _, err := range []error{previewErr, runErr} {
		if err == nil || !strings.Contains(err.Error(), "low on memory") {
			t.Errorf("the error is %v", err)
		}
	}
	if len(w.cache) > 0 {
		t.Error("the backup was read")
	}
}
