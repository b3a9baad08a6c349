package telemetry

import (
	"net/url"
	"reflect"
	"strings"
	"testing"
)

// fakeEnv returns a getenv function for space-separated assignments such as "SERVICE_NAME=x". It adds the prefix OTEL_
// to each name.
func fakeEnv(assignments string) func(string) string {
	values := make(map[string]string)
	for assignment := range strings.FieldsSeq(assignments) {
		name, value, _ := strings.Cut(assignment, "=")
		values["OTEL_"+name] = value
	}
	return func(name string) string { return values[name] }
}

const (
	baseVariable   = "EXPORTER_OTLP_ENDPOINT=http://127.0.0.1:1 "
	tracesVariable = "EXPORTER_OTLP_TRACES_ENDPOINT="
)

func TestResolveSettings_selectsCollectorURLs(t *testing.T) {
	const traces, metrics, logs = "http://127.0.0.1:1/v1/traces", "http://127.0.0.1:1/v1/metrics", "http://127.0.0.1:1/v1/logs"
	file := FileSettings{Traces: "http://127.0.0.2"}
	const fileTraces = "http://127.0.0.2/v1/traces"
	for name, test := range map[string]struct {
		file      FileSettings
		variables string
		want      [3]string
		warning   string
	}{
		"no default collector": {variables: "TRACES_EXPORTER=otlp"},
		"base":                 {variables: baseVariable, want: [3]string{traces, metrics, logs}},
		"base with a path": {
			variables: "EXPORTER_OTLP_ENDPOINT=https://[::1]/in/",
			want:      [3]string{"https://[::1]/in/v1/traces", "https://[::1]/in/v1/metrics", "https://[::1]/in/v1/logs"},
		},
		"a signal's URL gets no path": {
			variables: baseVariable + tracesVariable + "http://127.0.0.3", want: [3]string{"http://127.0.0.3/", metrics, logs},
		},
		"a signal's path stays": {
			variables: tracesVariable + "http://127.0.0.3/in/", want: [3]string{"http://127.0.0.3/in/"},
		},
		"empty is unset": {variables: baseVariable + tracesVariable, want: [3]string{traces, metrics, logs}},
		"invalid URL does not fall back": {
			variables: baseVariable + tracesVariable + "secret@127.0.0.3:4318", want: [3]string{"", metrics, logs},
			warning: "ignoring OTEL_EXPORTER_OTLP_TRACES_ENDPOINT",
		},
		"none and lists": {
			variables: baseVariable + "LOGS_EXPORTER=NONE METRICS_EXPORTER=console,otlp", want: [3]string{traces, metrics},
		},
		"another exporter": {
			variables: baseVariable + "METRICS_EXPORTER=prometheus", want: [3]string{traces, "", logs},
			warning: `as "none" because`,
		},
		"grpc": {variables: baseVariable + "EXPORTER_OTLP_PROTOCOL=grpc", warning: "gRPC is not supported"},
		"grpc except for logs": {
			variables: baseVariable + "EXPORTER_OTLP_PROTOCOL=grpc EXPORTER_OTLP_LOGS_PROTOCOL=http/protobuf",
			want:      [3]string{2: logs}, warning: "gRPC is not supported",
		},
		"disabled": {variables: baseVariable + "SDK_DISABLED=True"},
		"only true disables": {
			variables: baseVariable + "SDK_DISABLED=1", want: [3]string{traces, metrics, logs},
			warning: "ignoring OTEL_SDK_DISABLED",
		},
		"always_off": {variables: baseVariable + "TRACES_SAMPLER=always_off", want: [3]string{"", metrics, logs}},
		"the file wins": {
			file: file, variables: baseVariable + tracesVariable + "http://127.0.0.3 TRACES_EXPORTER=none",
			want: [3]string{fileTraces, metrics, logs},
		},
		"the file wins over disabled": {
			file: file, variables: baseVariable + "SDK_DISABLED=true", want: [3]string{fileTraces}, warning: "does not stop",
		},
	} {
		s := ResolveSettings(test.file, fakeEnv(test.variables))
		if got := [3]string{s.Traces, s.Metrics, s.Logs}; got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
		warnings := strings.Join(s.Warnings, "\n")
		if len(s.Warnings) > 1 || (warnings == "") != (test.warning == "") ||
			!strings.Contains(warnings, test.warning) || strings.Contains(warnings, "secret") {
			t.Errorf("%s: got the warnings %q, want %q", name, warnings, test.warning)
		}
	}
}

func TestResolveSettings_selectsSampler(t *testing.T) {
	for _, test := range []struct {
		file                *float64
		variables           string
		sample              float64
		parentBased, warned bool
	}{
		{sample: 0.01, parentBased: true},
		{variables: "TRACES_SAMPLER_ARG=0.5", sample: 0.01, parentBased: true},
		{variables: "TRACES_SAMPLER=xray", sample: 0.01, parentBased: true, warned: true},
		{variables: "TRACES_SAMPLER=ALWAYS_ON TRACES_SAMPLER_ARG=0.5", sample: 1},
		{variables: "TRACES_SAMPLER=traceidratio TRACES_SAMPLER_ARG=0.5", sample: 0.5},
		{variables: "TRACES_SAMPLER=traceidratio TRACES_SAMPLER_ARG=NaN", sample: 1, warned: true},
		{variables: "TRACES_SAMPLER=parentbased_always_off", parentBased: true},
		{variables: "TRACES_SAMPLER=parentbased_always_on", sample: 1, parentBased: true},
		{variables: "TRACES_SAMPLER=parentbased_traceidratio TRACES_SAMPLER_ARG=0", parentBased: true},
		{file: new(0.25), variables: "TRACES_SAMPLER=always_on", sample: 0.25, parentBased: true},
		{file: new(0.0), variables: "TRACES_SAMPLER=parentbased_always_on"},
		{file: new(1.0), variables: "TRACES_SAMPLER=always_off", sample: 1},
	} {
		s := ResolveSettings(FileSettings{Sample: test.file}, fakeEnv(baseVariable+test.variables))
		if s.Sample != test.sample || s.ParentBased != test.parentBased || (len(s.Warnings) > 0) != test.warned ||
			s.Traces == "" {
			t.Errorf("%+v: got %+v", test, s)
		}
	}
}

func TestResolveSettings_selectsServiceName(t *testing.T) {
	for env, want := range map[string]string{
		"": "domicile",
		"RESOURCE_ATTRIBUTES=a=b,service.name=s%20o":          "s o",
		"SERVICE_NAME=sso RESOURCE_ATTRIBUTES=service.name=x": "sso",
	} {
		if got := ResolveSettings(FileSettings{}, fakeEnv(env)).Service; got != want {
			t.Errorf("%q: got %q, want %q", env, got, want)
		}
	}
}

func FuzzResolveSettings(f *testing.F) {
	f.Add(baseVariable + "TRACES_SAMPLER=traceidratio TRACES_SAMPLER_ARG=1e-3 RESOURCE_ATTRIBUTES=service.name=%zz")
	f.Add(tracesVariable + "https://u:p@[::1]:1/a%2Fb?c#d LOGS_EXPORTER=a,otlp")
	f.Fuzz(func(t *testing.T, env string) {
		s := ResolveSettings(FileSettings{}, fakeEnv(env))
		if !(s.Sample >= 0 && s.Sample <= 1) || s.Service == "" {
			t.Fatalf("got %+v", s)
		}
		for _, address := range []string{s.Traces, s.Metrics, s.Logs} {
			// Each URL must be valid, or the SDK would fall back to its default URL.
			if u, err := url.Parse(address); address != "" && (err != nil || u.Hostname() == "" || u.Path == "") {
				t.Fatalf("%q is not a valid collector URL: %v", address, err)
			}
		}
		file := FileSettings{
			Traces: "http://127.0.0.1", Metrics: "http://127.0.0.1", Logs: "http://127.0.0.1", Sample: new(0.5),
		}
		with := ResolveSettings(file, fakeEnv(env))
		without := ResolveSettings(file, nil)
		if with.Service, with.Warnings = without.Service, nil; !reflect.DeepEqual(with, without) {
			t.Fatalf("variables changed %+v to %+v", without, with)
		}
	})
}
