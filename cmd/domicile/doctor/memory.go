package doctor

import (
	"fmt"
	"math"

	"domicile/internal/api"
)

// memoryWarningPercent is also the threshold of the alert DomicileMemoryNearlyFull.
const memoryWarningPercent = 60

func checkMemory(e *examination) string {
	const fix = "Add memory to every node (docs/operate/troubleshooting.md#memory-full)."
	least := int64(math.MaxInt64)
	for _, n := range e.nodes() {
		if n.RefusesGrowth {
			e.add(Failed, wholeRegion, "the region refuses new data, because no majority of the voters is up and has memory to spare", fix)
		}
		if n.MemoryBudget == 0 { // The node cannot tell how much memory it has.
			continue
		}
		used, headroom := 100*n.MemoryLive/n.MemoryBudget, n.MemoryBudget/100*api.MemoryFullPercent-n.MemoryLive
		least = min(least, headroom)
		message := fmt.Sprintf("live data takes %d%% of %d MiB", used, n.MemoryBudget>>20)
		switch {
		case headroom <= 0:
			e.add(Failed, n.Node, message+", so the memory is full", fix)
		case used >= memoryWarningPercent:
			e.add(Warning, n.Node, fmt.Sprintf("%s, with room for %d MiB more", message, headroom>>20), fix)
		}
	}
	if least == math.MaxInt64 {
		return "no node reports a limit"
	}
	return fmt.Sprintf("room for at least %d MiB more data", least>>20)
}
