package dev

import (
	"fmt"
	"io"
	"sync"
	"time"
)

// progressInterval is the time between the messages about a long step.
const progressInterval = 5 * time.Second

// runStep runs one step of the start. It prints the step's name, and the elapsed time if the step takes long.
func runStep(out io.Writer, name string, run func() error) error {
	fmt.Fprintf(out, "%s…\n", name)
	start, done := time.Now(), make(chan struct{})
	var printer sync.WaitGroup
	printer.Go(func() {
		for ticks := time.Tick(progressInterval); ; {
			select {
			case <-done:
				return
			case <-ticks:
				fmt.Fprintf(out, "  still %s (%s)\n", name, time.Since(start).Round(time.Second))
			}
		}
	})
	err := run()
	close(done)
	printer.Wait()
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}
