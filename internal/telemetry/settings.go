package telemetry

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

const (
	defaultService = "domicile"
	defaultSample  = 0.01
)

// FileSettings holds the export settings from the configuration file. Zero values mean unset.
type FileSettings struct {
	Traces, Metrics, Logs string // collector URLs; the path, such as /v1/traces, is optional
	Sample                *float64
}

// Settings specifies which signals (traces, metrics and logs) a node exports, and where it sends them.
type Settings struct {
	Traces, Metrics, Logs string // full URLs; empty if the signal is not exported
	Service               string
	Sample                float64 // see TraceConfig
	ParentBased           bool
	Warnings              []string // warnings about ignored environment variables
}

// ResolveSettings merges the configuration file's settings with the OpenTelemetry environment variables. The file takes
// precedence. If getenv is nil, the environment is ignored.
//
// As the OpenTelemetry specification requires, an empty variable is treated as unset, and an invalid one is ignored
// with a warning. Contrary to the specification, there is no default collector. The SDK reads additional variables
// itself, but none of them selects a destination.
func ResolveSettings(file FileSettings, getenv func(string) string) Settings {
	env := &envReader{getenv: getenv}
	if env.getEnum("OTEL_SDK_DISABLED", "true", "false") == "true" {
		env.getenv = nil
		if file.Traces+file.Metrics+file.Logs != "" {
			env.warn("OTEL_SDK_DISABLED does not stop exports to collectors that are listed in the configuration file")
		}
	}
	s := Settings{
		Traces:  env.resolveCollectorURL("traces", file.Traces),
		Metrics: env.resolveCollectorURL("metrics", file.Metrics),
		Logs:    env.resolveCollectorURL("logs", file.Logs),
		Service: cmp.Or(env.get("OTEL_SERVICE_NAME"), env.resourceAttribute("service.name"), defaultService),
	}
	sampler := env.resolveSampler(file.Sample)
	if sampler.off {
		s.Traces = ""
	}
	s.Sample = sampler.ratio
	s.ParentBased = sampler.parentBased
	s.Warnings = env.warnings
	return s
}

// envReader reads environment variables and collects warnings. Warnings never include a value, because a URL may
// contain a secret.
type envReader struct {
	getenv   func(string) string
	warnings []string
}

func (e *envReader) get(name string) string {
	if e.getenv == nil {
		return ""
	}
	return strings.TrimSpace(e.getenv(name))
}

func (e *envReader) warn(format string, args ...any) {
	if warning := fmt.Sprintf(format, args...); !slices.Contains(e.warnings, warning) {
		e.warnings = append(e.warnings, warning)
	}
}

// getEnum returns the lowercased value of a variable if it is one of the known values, and "" otherwise.
func (e *envReader) getEnum(name string, known ...string) string {
	value := strings.ToLower(e.get(name))
	if value != "" && !slices.Contains(known, value) {
		e.warn("ignoring %s: the value must be one of %s", name, strings.Join(known, ", "))
		return ""
	}
	return value
}

// resolveCollectorURL returns the URL to which a signal (traces, metrics or logs) is exported, or "" if the signal is not
// exported.
func (e *envReader) resolveCollectorURL(signal, file string) string {
	if file != "" {
		return withDefaultPath(file, "/v1/"+signal)
	}
	upper := strings.ToUpper(signal)
	if !e.isOTLPEnabled("OTEL_" + upper + "_EXPORTER") {
		return ""
	}
	// Fall back to the general endpoint only if the signal's own endpoint is unset. An invalid value does not trigger
	// the fallback.
	name, path := "OTEL_EXPORTER_OTLP_"+upper+"_ENDPOINT", ""
	if e.get(name) == "" {
		name, path = "OTEL_EXPORTER_OTLP_ENDPOINT", "v1/"+signal
	}
	if e.get(name) == "" {
		return ""
	}
	u, err := url.Parse(e.get(name))
	if err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" {
		e.warn("ignoring %s: the value must be an HTTP or HTTPS URL", name)
		return ""
	}
	if protocol := cmp.Or(e.get("OTEL_EXPORTER_OTLP_"+upper+"_PROTOCOL"),
		e.get("OTEL_EXPORTER_OTLP_PROTOCOL")); strings.EqualFold(protocol, "grpc") {
		e.warn("ignoring %s because OTLP over gRPC is not supported; use OTLP over HTTP", name)
		return ""
	}
	if path != "" || u.Path == "" {
		u.Path = strings.TrimSuffix(u.Path, "/") + "/" + path
	}
	return (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}).String()
}

// isOTLPEnabled reports whether the exporter list in the named environment variable allows OTLP. It returns true if the
// variable is unset.
func (e *envReader) isOTLPEnabled(name string) bool {
	list := strings.ToLower(e.get(name))
	for exporter := range strings.SplitSeq(list, ",") {
		if strings.TrimSpace(exporter) == "otlp" {
			return true
		}
	}
	if list != "" && list != "none" {
		e.warn("treating %s as \"none\" because \"otlp\" is the only supported exporter", name)
	}
	return list == ""
}

// resourceAttribute returns the value of key in OTEL_RESOURCE_ATTRIBUTES.
func (e *envReader) resourceAttribute(key string) (value string) {
	for pair := range strings.SplitSeq(e.get("OTEL_RESOURCE_ATTRIBUTES"), ",") {
		if k, v, _ := strings.Cut(pair, "="); strings.TrimSpace(k) == key {
			value, _ = url.PathUnescape(strings.TrimSpace(v)) // An invalid value is ignored.
		}
	}
	return value
}

// samplerConfig describes the sampling behavior selected by OTEL_TRACES_SAMPLER.
type samplerConfig struct {
	ratio       float64
	parentBased bool
	off         bool // if true, no spans are exported, even for failed operations
}

var samplers = map[string]samplerConfig{
	"always_on":                {ratio: 1},
	"always_off":               {off: true},
	"traceidratio":             {ratio: 1},
	"parentbased_always_on":    {ratio: 1, parentBased: true},
	"parentbased_always_off":   {parentBased: true},
	"parentbased_traceidratio": {ratio: 1, parentBased: true},
}

func (e *envReader) resolveSampler(file *float64) samplerConfig {
	if file != nil {
		// A ratio of 0 or 1 overrides the sampling decision of the parent span.
		return samplerConfig{ratio: *file, parentBased: *file > 0 && *file < 1}
	}
	name := e.getEnum("OTEL_TRACES_SAMPLER", slices.Sorted(maps.Keys(samplers))...)
	if name == "" {
		return samplerConfig{ratio: defaultSample, parentBased: true}
	}
	selected := samplers[name]
	if arg := e.get("OTEL_TRACES_SAMPLER_ARG"); arg != "" && strings.HasSuffix(name, "traceidratio") {
		if ratio, err := strconv.ParseFloat(arg, 64); err == nil && ratio >= 0 && ratio <= 1 {
			selected.ratio = ratio
		} else {
			e.warn("ignoring OTEL_TRACES_SAMPLER_ARG: the value must be between 0 and 1")
		}
	}
	return selected
}

// withDefaultPath adds the given path to a URL that has no path.
func withDefaultPath(address, path string) string {
	u, err := url.Parse(address)
	if err != nil || u.Path != "" && u.Path != "/" {
		return address
	}
	u.Path = path
	return u.String()
}
