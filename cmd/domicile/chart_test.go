package main

import (
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/release"
)

// The chart must contain copies of shared files rather than symbolic links, because Flux drops links when it fetches a
// chart.
func TestChart_hasNoSymlinks(t *testing.T) {
	err := fs.WalkDir(os.DirFS("../../deploy/chart"), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type()&fs.ModeSymlink != 0 {
			t.Errorf("%s is a symbolic link", name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for file, original := range map[string]string{
		"rules.yaml": "prometheus/rules.yaml", "dashboard.json": "grafana/domicile.json",
	} {
		if readDeployFile(t, "chart/files/"+file) != readDeployFile(t, original) {
			t.Errorf("the chart's %s differs from deploy/%s: run make chart-files", file, original)
		}
	}
}

func TestChart_declaresVersions(t *testing.T) {
	number, _, _ := strings.Cut(release.Version(), "-")
	for _, want := range []string{"\nversion: " + number[1:] + ".0\n", "\nappVersion: " + number + "\n", "\nkubeVersion: "} {
		if !strings.Contains(readDeployFile(t, "chart/Chart.yaml"), want) {
			t.Errorf("Chart.yaml lacks %q", want)
		}
	}
}

type valuesSchema struct {
	AdditionalProperties any
	Properties           map[string]valuesSchema
	Items                *valuesSchema
}

// The chart's schema must match the configuration keys exactly. If a key were missing, users could not set it. An extra
// key would pass validation but prevent the nodes from starting.
func TestChart_schemaMatchesConfigKeys(t *testing.T) {
	var values valuesSchema
	if err := json.Unmarshal([]byte(readDeployFile(t, "chart/values.schema.json")), &values); err != nil {
		t.Fatal(err)
	}
	var compare func(path string, schema valuesSchema, section reflect.Type)
	compare = func(path string, schema valuesSchema, section reflect.Type) {
		if schema.Items != nil {
			schema = *schema.Items
		}
		if section.Kind() == reflect.Slice {
			section = section.Elem()
		}
		if section.PkgPath() != reflect.TypeFor[config.Config]().PkgPath() || path == "config.peer" {
			// The chart generates the peer section itself.
			return
		}
		var keys []string
		for field := range section.Fields() {
			key, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
			keys = append(keys, key)
			compare(path+"."+key, schema.Properties[key], field.Type)
		}
		slices.Sort(keys)
		if got := slices.Sorted(maps.Keys(schema.Properties)); !slices.Equal(got, keys) ||
			schema.AdditionalProperties != false {
			t.Errorf("%s: schema has keys %v, want exactly %v and no additional properties", path, got, keys)
		}
	}
	compare("config", values.Properties["config"], reflect.TypeFor[config.Config]())
}
