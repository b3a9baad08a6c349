package telemetry

import (
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/sdk/resource"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
)

// Source identifies the node in all exported telemetry.
type Source struct {
	Service, Version      string
	Region, Cluster, Node string
}

func (s Source) toOTelResource() *resource.Resource {
	return resource.NewWithAttributes(semconv.SchemaURL,
		attribute.String("service.name", s.Service),
		attribute.String("service.version", s.Version),
		attribute.String("service.instance.id", s.Node),
		attribute.String("domicile.region", s.Region),
		attribute.String("domicile.cluster.id", s.Cluster),
	)
}
