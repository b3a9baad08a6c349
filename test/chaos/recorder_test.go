package main

import (
	"strings"
	"testing"
	"time"

	"domicile/test/region"
)

func TestDescribeOutcomeProblem(t *testing.T) {
	ok := response{outcome: outcomeResponded, status: 200}
	unavailable := response{outcome: outcomeUnavailable, status: 503, retryAfter: time.Second}
	noRetryAfter := response{outcome: outcomeUnavailable, status: 503, retryAfter: -1}
	lost := response{outcome: outcomeLost}
	closed := response{outcome: outcomeUnreachable}
	const quick, long = 10 * time.Millisecond, 5 * time.Second
	for name, tc := range map[string]struct {
		response   response
		unexpected bool // the client did not expect this status
		fault      faultKind
		sticky     bool
		took       time.Duration
		quiet      time.Duration // time since the region last acknowledged a write
		want       string        // substring of the result; empty if the outcome is acceptable
	}{
		"good":              {response: ok, took: quick},
		"unexpected status": {response: ok, unexpected: true, took: quick, want: "unexpected status"},
		"unexpected status from a faulted node": {
			response: ok, unexpected: true, fault: faultCrash, took: quick, want: "unexpected status",
		},
		"refused at once":                      {response: unavailable, took: quick, want: "long before"},
		"refused after the timeout":            {response: unavailable, took: long},
		"refused at once during a long outage": {response: unavailable, took: quick, quiet: long},
		"refused without Retry-After":          {response: noRetryAfter, took: long, want: "without Retry-After"},
		"faulted, refused":                     {response: unavailable, fault: faultPartition, took: quick},
		"faulted, refused without Retry-After": {
			response: noRetryAfter, fault: faultPartition, took: quick, want: "without Retry-After",
		},
		"lost":                         {response: lost, took: quick, want: "no answer"},
		"cut off from its peers, lost": {response: lost, fault: faultPartition, took: quick, want: "no answer"},
		"cut off from its peers, not reached": {
			response: closed, fault: faultPartition, took: quick, want: "not reached",
		},
		"crashed, lost":        {response: lost, fault: faultCrash, took: quick},
		"crashed, not reached": {response: closed, fault: faultCrash, took: quick},
		"not reached":          {response: closed, took: quick, want: "not reached"},
		"planned, balanced client loses a request": {response: lost, fault: faultShutdown, took: quick, want: "no answer"},
		"planned, sticky client loses a request":   {response: lost, fault: faultShutdown, sticky: true, took: quick},
		"planned, balanced client is refused": {
			response: unavailable, fault: faultShutdown, took: quick, want: "long before",
		},
		"planned, sticky client is refused":          {response: unavailable, fault: faultShutdown, sticky: true, took: quick},
		"planned, balanced client finds closed port": {response: closed, fault: faultShutdown, took: quick},
	} {
		t.Run(name, func(t *testing.T) {
			ended := time.Now()
			o := &completedRequest{
				response: tc.response, expected: !tc.unexpected, sticky: tc.sticky, began: ended.Add(-tc.took), ended: ended,
			}
			got := describeOutcomeProblem(o, tc.fault, ended.Add(-tc.quiet))
			if (got == "") != (tc.want == "") || !strings.Contains(got, tc.want) {
				t.Errorf("got %q, want it to contain %q", got, tc.want)
			}
		})
	}
}

func TestLongestGap(t *testing.T) {
	start := time.Now()
	at := func(ms int) time.Time { return start.Add(time.Duration(ms) * time.Millisecond) }
	acks := []ack{{at(0), false}, {at(90), false}, {at(100), true}, {at(130), false}, {at(135), true}, {at(200), false}}
	for name, tc := range map[string]struct {
		from, to       int
		includeFaulted bool
		want           int
	}{
		"gap starts before the span":        {from: 95, to: 140, want: 40},
		"faulted nodes count if included":   {from: 95, to: 140, includeFaulted: true, want: 30},
		"none until the end":                {from: 195, to: 500, want: 300},
		"none at all":                       {from: 300, to: 500, want: 200},
		"gaps before the span do not count": {from: 131, to: 205, want: 70},
	} {
		t.Run(name, func(t *testing.T) {
			if got := longestGap(acks, span{at(tc.from), at(tc.to)},
				tc.includeFaulted); got != time.Duration(tc.want)*time.Millisecond {
				t.Errorf("gap is %s, want %d ms", got, tc.want)
			}
		})
	}
}

func TestNode_tracksFaults(t *testing.T) {
	tn := newTestNode(0, &region.Node{Name: "us-1", URL: "http://198.18.1.2:8080"})
	before := time.Now()
	if tn.faultSince(before) != faultNone {
		t.Error("a healthy node reports a fault")
	}
	tn.beginFault(faultPartition)
	if tn.faultSince(before) != faultPartition {
		t.Error("a faulted node reports no fault")
	}
	tn.endFault()
	if tn.faultSince(before) != faultPartition {
		t.Error("no fault is reported for a request that began before the fault ended")
	}
	if tn.faultSince(time.Now()) != faultNone {
		t.Error("a fault is reported for a request that began after the fault ended")
	}
}

func TestDescribeOutcomeProblem_allowsOnlyThePausesRefusalAfterAFreeze(t *testing.T) {
	const paused = "the request may have waited while a server was paused"
	now, target := time.Now(), new(testNode)
	target.waryUntil.Store(now.UnixNano())
	for _, test := range []struct {
		kind, body string
		began      time.Time
		allowed    bool
	}{
		{"count", paused, now.Add(-time.Second), true},
		{"count", paused, now.Add(time.Second), false},
		{"count", "no leader", now.Add(-time.Second), false},
		{"delete", paused, now.Add(-time.Second), false},
		{"find", paused, now.Add(-time.Second), false},
	} {
		refusal := response{outcome: outcomeUnavailable, status: 503, body: []byte(test.body)}
		o := &completedRequest{kind: test.kind, target: target, response: refusal, began: test.began, ended: test.began}
		if problem := describeOutcomeProblem(o, faultNone, test.began); (problem == "") != test.allowed {
			t.Errorf("%+v: the problem is %q", test, problem)
		}
	}
}
