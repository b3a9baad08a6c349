package api

// EventSource identifies the origin of an event feed. A client's copy of the data stays valid as long as all of these
// fields are unchanged.
type EventSource struct {
	Region       string   `json:"region"`
	Cluster      string   `json:"cluster"`
	Organization string   `json:"organization,omitempty" doc:"The id of the one whose feed it is; not given: it is the whole region's."`
	Attributes   []string `json:"attributes,omitempty" doc:"Those that the caller gets with people."`
	Gone         bool     `json:"gone,omitempty" doc:"The organization is not in this cluster: it was deleted, has moved, or never was here."`
	MovedTo      string   `json:"moved_to,omitempty" doc:"The address of the cluster that has the organization now."`
}
