package main

import "strings"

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
		ValueFrom   *downwardAPIField
	}
	Ports []struct {
		Name          string
		ContainerPort int
	}
	VolumeMounts                                []struct{ Name, MountPath string }
	StartupProbe, LivenessProbe, ReadinessProbe *probe
}

type probe struct {
	HTTPGet                                         struct{ Path, Port string }
	PeriodSeconds, TimeoutSeconds, FailureThreshold int
}

// downwardAPIField is a downward API reference to a field of the pod.
type downwardAPIField struct {
	Path     string
	FieldRef struct{ FieldPath string }
}

func (f downwardAPIField) resolve(p pod) string {
	if key, ok := strings.CutPrefix(f.FieldRef.FieldPath, "metadata.annotations['"); ok {
		return p.Metadata.Annotations[strings.TrimSuffix(key, "']")]
	}
	return map[string]string{"metadata.name": p.Metadata.Name, "metadata.namespace": namespace}[f.FieldRef.FieldPath]
}

type volumeClaim struct {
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
		Sources     []projectedSource
	}
}

type projectedSource struct {
	Secret, ConfigMap   *keySelection
	ServiceAccountToken *struct{ Path string }
	DownwardAPI         *struct{ Items []downwardAPIField }
}

type keySelection struct {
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
