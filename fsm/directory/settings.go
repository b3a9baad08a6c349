package directory

import (
	"cmp"
	"slices"
)

// Settings are what the operator decides for every organization of a region. The zero value is usable: no plans, SCIM off
// until asked for, and only after sign-in is live.
type Settings struct {
	SettingsFields
	Modified Time
	Version  uint64
}

// SettingsFields is what can be chosen about the region. They are those of command.SettingsFields, in the same order.
type SettingsFields struct {
	Plans             []Plan            // empty: every organization may use everything
	DefaultPlan       string            // the plan of organizations that name none; empty or one of Plans
	NewSCIM           ProvisioningState // of an organization whose creator does not say
	SCIMWithoutSignIn bool              // SCIM may be approved and activated before sign-in is live
	RequestRate       int               // SCIM requests per second, organization and node; 0: the default; negative: no limit
	ProviderPorts     []uint16          // of identity providers, beside 443
	EventDays         int               // for how many days events are kept; 0: the default
	EventMegabytes    int               // and how many MiB of them for each organization; 0: the default
}

// Plan is what an organization may use.
type Plan struct {
	Name   string
	SignIn bool
	SCIM   bool
}

const (
	// MaxPlans bounds the plans of a region.
	MaxPlans = 50
	// MaxProviderPorts bounds the ports of identity providers.
	MaxProviderPorts = 20
	// MaxEventDays and MaxEventMegabytes bound what the operator chooses about events.
	MaxEventDays      = 365
	MaxEventMegabytes = 1024
	// DefaultRequestRate is the SCIM requests per second, organization and node, where the settings do not say.
	DefaultRequestRate = 100

	maxPlanLength  = 64
	maxRequestRate = 1_000_000
)

// Validate checks the fields that the operator chose.
func (s *Settings) Validate() error {
	if len(s.Plans) > MaxPlans {
		return Errorf(KindTooLarge, "plans", "at most %d plans", MaxPlans)
	}
	seen := make(map[string]bool, len(s.Plans))
	for _, plan := range s.Plans {
		if plan.Name == "" || len(plan.Name) > maxPlanLength {
			return Errorf(KindInvalid, "plans", "the name of a plan must have 1 to %d characters", maxPlanLength)
		}
		if seen[plan.Name] {
			return Errorf(KindInvalid, "plans", "plan %q is listed twice", plan.Name)
		}
		seen[plan.Name] = true
	}
	if s.DefaultPlan != "" && !seen[s.DefaultPlan] {
		return Errorf(KindInvalid, "default_plan", "default_plan must be one of the plans")
	}
	if !s.NewSCIM.Valid() {
		return Errorf(KindInvalid, "new_scim", "new_scim must be off, requested, approved or active")
	}
	if len(s.ProviderPorts) > MaxProviderPorts {
		return Errorf(KindTooLarge, "provider_ports", "at most %d provider_ports", MaxProviderPorts)
	}
	if slices.Contains(s.ProviderPorts, 0) {
		return Errorf(KindInvalid, "provider_ports", "a port is a number from 1 to 65535")
	}
	if s.RequestRate > maxRequestRate {
		return Errorf(KindInvalid, "request_rate", "%s must be at most %d", "request_rate", maxRequestRate)
	}
	if s.EventDays < 0 || s.EventDays > MaxEventDays {
		return Errorf(KindInvalid, "event_days", "%s must be at most %d", "event_days", MaxEventDays)
	}
	if s.EventMegabytes < 0 || s.EventMegabytes > MaxEventMegabytes {
		return Errorf(KindInvalid, "event_megabytes", "%s must be at most %d", "event_megabytes", MaxEventMegabytes)
	}
	return nil
}

// EventLimits returns for how long events are kept, and how many bytes of them for each organization.
func (s *Settings) EventLimits() (retention Time, size int) {
	return Time(cmp.Or(s.EventDays, defaultEventDays)) * day, cmp.Or(s.EventMegabytes, defaultEventMegabytes) << 20
}

// Allows returns what an organization of a plan may use; the empty plan is the default plan. A plan that is not there, and
// a default that was not chosen, allow nothing; where there are no plans at all, everything is allowed.
func (s *Settings) Allows(plan string) Plan {
	if plan == "" {
		plan = s.DefaultPlan
	}
	if len(s.Plans) == 0 {
		return Plan{Name: plan, SignIn: true, SCIM: true}
	}
	for _, known := range s.Plans {
		if known.Name == plan {
			return known
		}
	}
	return Plan{Name: plan}
}

// HasPlan reports whether an organization may have a plan of this name.
func (s *Settings) HasPlan(name string) bool {
	return name == "" || slices.ContainsFunc(s.Plans, func(p Plan) bool { return p.Name == name })
}

// Rate returns the SCIM requests per second, organization and node; 0 is unlimited.
func (s *Settings) Rate() int {
	switch {
	case s.RequestRate == 0:
		return DefaultRequestRate
	case s.RequestRate < 0:
		return 0
	}
	return s.RequestRate
}
