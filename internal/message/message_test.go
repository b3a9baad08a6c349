package message

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestNew_formatsLikeFmt(t *testing.T) {
	const format = "%d%% %d %q %q %s %v %v"
	args := []any{uint8(3), uint64(math.MaxUint64), "a\"\xff", []string{"b"}, time.Second, errors.New("c"), Errorf("d %d", 1)}
	m := New(format, args...)
	if got, want := m.String(), fmt.Sprintf(format, args...); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := m.Args[6], New("d %d", 1); !reflect.DeepEqual(got, want) {
		t.Errorf("nested message is %#v, want %#v", got, want)
	}
}

func TestCatalog_Parse(t *testing.T) {
	catalog := NewCatalog([]string{"no %s %q", "no team %q", "%d%% of %s", "done"})
	for _, want := range []Message{
		New("no team %q", `a" "b`), New("no %s %q", "OAuth client", ""), New("%d%% of %s", -1, "5% of all"),
		New("%d%% of %s", uint64(math.MaxUint64), "all"), New("done"),
	} {
		if got, ok := catalog.Parse(want.String()); !ok || !reflect.DeepEqual(got, want) {
			t.Errorf("Parse(%q) = %#v, %v", want, got, ok)
		}
	}
	for _, text := range []string{"", "done.", "01% of all", "no team `a`", `no team "a`} {
		if got, ok := catalog.Parse(text); ok {
			t.Errorf("Parse(%q) = %#v, want no match", text, got)
		}
	}
}

func TestCatalog_Parse_limitsInputLength(t *testing.T) {
	const literal = " must be at most "
	catalog := NewCatalog([]string{"%s" + literal + "%d"})
	repeated := strings.Repeat(literal, maxParseLength/len(literal))
	if allocs := testing.AllocsPerRun(1, func() { catalog.Parse(repeated) }); allocs > maxParseLength {
		t.Errorf("Parse made %v allocations for %d bytes", allocs, len(repeated))
	}
	if _, ok := catalog.Parse(repeated + literal + "1"); ok {
		t.Error("Parse accepted text that exceeds the limit")
	}
}
