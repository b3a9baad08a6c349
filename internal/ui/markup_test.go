package ui

import (
	"fmt"
	"slices"
	"testing"
)

const splitSample = `<abbr>x</abbr><label for="a"><span>A &amp; B</span></label><input
name="n" value="1 &gt; 0" checked><textarea>&lt;input&gt;</textarea><a`

func TestSplitAtTags(t *testing.T) {
	var got []string
	for _, p := range splitAtTags([]byte(splitSample), "a", "input", "label", "textarea") {
		if p.tag == "" {
			got = append(got, p.text())
		} else {
			got = append(got, fmt.Sprint(p.kind, " ", p.tag, " ", p.attr))
		}
	}
	want := []string{
		"x", "StartTag label [{ for a}]", "A & B", "EndTag label []", "StartTag input [{ name n} { value 1 > 0} { checked }]",
		"StartTag textarea []", "<input>", "EndTag textarea []", "<a",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

// Concatenating the parts reproduces the page.
func FuzzSplitAtTags(f *testing.F) {
	for _, seed := range []string{splitSample, "", "<", "<>", "</>", "<a/>", "<textarea><a>"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, page string) {
		var whole []byte
		for _, p := range splitAtTags([]byte(page), "a", "textarea") {
			whole = append(whole, p.raw...)
		}
		if string(whole) != page {
			t.Errorf("%q became %q", page, whole)
		}
	})
}
