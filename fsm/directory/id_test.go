package directory_test

import (
	"encoding/json"
	"testing"
	"time"

	"domicile/fsm/directory"
)

func TestTime_afterTheYear9999CanBeEncoded(t *testing.T) {
	stored := directory.Time(time.Date(10000, 1, 1, 5, 0, 0, 0, time.UTC).UnixMicro())
	if got, err := json.Marshal(stored.UTCOrNil()); string(got) != `"9999-12-31T23:59:59Z"` {
		t.Errorf("encoded as %s, error %v", got, err)
	}
}
