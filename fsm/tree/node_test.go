package tree

import (
	"reflect"
	"testing"

	"github.com/tidwall/btree"
)

func TestNode_hasLayoutOfLibrary(t *testing.T) {
	library := reflect.TypeFor[btree.BTreeG[string]]()
	root, _ := library.FieldByName("root")
	if own, _ := reflect.TypeFor[header]().FieldByName("root"); own.Offset != root.Offset {
		t.Errorf("the root is at offset %d, want %d", own.Offset, root.Offset)
	}
	own, theirs := reflect.TypeFor[node[string]](), root.Type.Elem()
	if own.Size() != theirs.Size() {
		t.Fatalf("a node has %d bytes, want %d", own.Size(), theirs.Size())
	}
	for got := range own.Fields() {
		wantType := got.Type
		if got.Name == "children" {
			wantType = reflect.PointerTo(reflect.SliceOf(root.Type))
		}
		if want, ok := theirs.FieldByName(got.Name); !ok || want.Offset != got.Offset || want.Type != wantType {
			t.Errorf("the field %s is %+v in the library", got.Name, want)
		}
	}
}
