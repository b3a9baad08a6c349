package cluster

import "sync"

// runConcurrently is the state.StepRunner with which a node loads a snapshot on several cores.
func runConcurrently(steps ...func()) {
	var running sync.WaitGroup
	for _, step := range steps {
		running.Go(step)
	}
	running.Wait()
}
