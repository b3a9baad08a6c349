package egress

import (
	"net"
	"slices"
	"strconv"
	"testing"

	"domicile/internal/api"
)

func TestDial_countsConnection(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	address := listener.Addr().String()
	count := func() uint64 {
		rows := DefaultCounter.Destinations()
		if i := slices.IndexFunc(rows, func(c api.Called) bool { return c.Kind == "mail" && c.Address == address }); i >= 0 {
			return rows[i].Count
		}
		return 0
	}
	before := count()
	conn, err := Dial(t.Context(), ToMail, "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if count() != before+1 {
		t.Errorf("counted: %+v", DefaultCounter.Destinations())
	}
}

func TestCounter_limitsNumberOfDestinations(t *testing.T) {
	counter := NewCounter()
	for i := range maxHosts + 100 {
		counter.record(ToApplication, strconv.Itoa(i), strconv.Itoa(i))
	}
	counter.record(ToApplication, "0", "0")
	rows := counter.Destinations()
	if last := rows[len(rows)-1]; len(rows) != maxHosts+1 || rows[0].Count != 2 ||
		rows[maxAddresses].Address != overflowLabel || last.Host != overflowLabel || last.Count != 100 {
		t.Errorf("%d rows, from %+v to %+v", len(rows), rows[0], last)
	}
}
