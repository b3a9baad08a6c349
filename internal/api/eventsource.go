package api

// EventSource says where the events of a feed come from. A copy is good for as long as all of it stays the same.
type EventSource struct {
	Region       string   `json:"region"`
	Cluster      string   `json:"cluster"`
	Organization string   `json:"organization,omitempty" doc:"The id of the one whose feed it is; not given: it is the whole region's."`
	Attributes   []string `json:"attributes,omitempty" doc:"Those that the caller gets with people."`
	Gone         bool     `json:"gone,omitempty" doc:"The organization is not in this cluster: it was deleted, has moved, or never was here."`
	MovedTo      string   `json:"moved_to,omitempty" doc:"The address of the cluster that has the organization now."`
}
