package main

// The parts of Kubernetes' objects that the run reads.

type object = map[string]any

type metadata struct {
	Name, UID, DeletionTimestamp string
	Labels                       map[string]string
}

type pod struct {
	Metadata metadata
	Spec     struct {
		ServiceAccountName, RestartPolicy string
		TerminationGracePeriodSeconds     int
		SecurityContext                   struct{ RunAsUser, RunAsGroup, FSGroup int }
		Containers                        []container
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
	VolumeMounts                                []struct{ Name, MountPath string }
	StartupProbe, LivenessProbe, ReadinessProbe *probe
}

type probe struct {
	HTTPGet                                         struct{ Path, Port string }
	PeriodSeconds, TimeoutSeconds, FailureThreshold int
}

// field refers to a field of the pod itself.
type field struct {
	Path     string
	FieldRef struct{ FieldPath string }
}

func (f field) of(p pod) string {
	return map[string]string{"metadata.name": p.Metadata.Name, "metadata.namespace": namespace}[f.FieldRef.FieldPath]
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
