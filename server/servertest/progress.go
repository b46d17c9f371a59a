package servertest

import (
	"strings"
	"sync"

	"paas/api"
)

// Progress collects the messages of a streaming API call.
type Progress struct {
	mu   sync.Mutex
	List []api.Progress
}

// Add is the callback for API calls that stream progress. It is safe for concurrent use.
func (n *Progress) Add(p api.Progress) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.List = append(n.List, p)
}

// String is the progress as a pusher sees it.
func (n *Progress) String() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	var b strings.Builder
	for _, p := range n.List {
		api.RenderPlain(&b, p)
	}
	return b.String()
}

// Last returns the newest message, or the zero value.
func (n *Progress) Last() api.Progress {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.List) == 0 {
		return api.Progress{}
	}
	return n.List[len(n.List)-1]
}
