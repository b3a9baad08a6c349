package main

import (
	"strconv"
	"strings"
)

// The types in this file contain only the fields of Kubernetes objects that the test reads.

type object = map[string]any

type metadata struct {
	Name, UID, DeletionTimestamp string
	Labels, Annotations          map[string]string
}

type pod struct {
	Metadata metadata
	Spec     struct {
		ServiceAccountName, RestartPolicy string
		TerminationGracePeriodSeconds     int
		SecurityContext                   struct{ RunAsUser, RunAsGroup, FSGroup int }
		InitContainers, Containers        []container
		Volumes                           []volume
	}
}

type container struct {
	Command, Args []string
	Env           []struct {
		Name, Value string
		ValueFrom   *field
	}
	Ports []struct {
		Name          string
		ContainerPort int
	}
	Resources                                   struct{ Limits struct{ Memory string } }
	VolumeMounts                                []struct{ Name, MountPath string }
	StartupProbe, LivenessProbe, ReadinessProbe *probe
}

type probe struct {
	HTTPGet                                         struct{ Path, Port string }
	PeriodSeconds, TimeoutSeconds, FailureThreshold int
}

// field is a downward API reference to a field of the pod.
type field struct {
	Path             string
	FieldRef         struct{ FieldPath string }
	ResourceFieldRef struct{ Resource, Divisor string }
}

func (f field) resolve(p pod) string {
	if key, ok := strings.CutPrefix(f.FieldRef.FieldPath, "metadata.annotations['"); ok {
		return p.Metadata.Annotations[strings.TrimSuffix(key, "']")]
	}
	if f.ResourceFieldRef.Resource == "limits.memory" {
		return strconv.Itoa(mebibytes(p.Spec.Containers[0].Resources.Limits.Memory) / mebibytes(f.ResourceFieldRef.Divisor))
	}
	return map[string]string{"metadata.name": p.Metadata.Name, "metadata.namespace": namespace}[f.FieldRef.FieldPath]
}

// mebibytes converts a quantity with the suffix Mi or Gi to a number of mebibytes.
func mebibytes(quantity string) int {
	n, _ := strconv.Atoi(strings.TrimRight(quantity, "MGi"))
	if strings.HasSuffix(quantity, "Gi") {
		return n << 10
	}
	return n
}

type claim struct {
	Metadata metadata
	Spec     struct {
		AccessModes                  []string
		StorageClassName, VolumeName string
		Resources                    struct{ Requests object }
	}
	Status struct{ Phase string }
}

type volume struct {
	Name                  string
	EmptyDir              *struct{}
	PersistentVolumeClaim *struct{ ClaimName string }
	Projected             *struct {
		DefaultMode uint32
		Sources     []source
	}
}

type source struct {
	Secret, ConfigMap   *selection
	ServiceAccountToken *struct{ Path string }
	DownwardAPI         *struct{ Items []field }
}

type selection struct {
	Name  string
	Items []struct{ Key, Path string }
}

type service struct {
	Metadata metadata
	Spec     struct {
		ClusterIP string
		Ports     []struct{ Port int }
	}
}

type endpointSlice struct {
	Metadata  metadata
	Ports     []struct{ Port int }
	Endpoints []struct {
		Addresses  []string
		Hostname   string
		Conditions struct{ Ready bool }
	}
}
