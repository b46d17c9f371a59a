package wait

import (
	"testing"

	"paas/internal/testutil/await"
)

func TestCounterDrainsAfterItsLastOperation(t *testing.T) {
	var c Counter
	c.Begin()
	drained := c.Drain()
	if !c.Begin() {
		t.Fatal("an operation was refused while another one was in progress")
	}
	c.End()
	if await.Closed(drained) {
		t.Fatal("drained with an operation in progress")
	}
	c.End()
	if !await.Closed(drained) {
		t.Fatal("not drained after the last operation")
	}
	if c.Begin() {
		t.Error("an operation began after the counter had drained")
	}
}

func TestIdleCounterDrainsAtOnce(t *testing.T) {
	var c Counter
	if !await.Closed(c.Drain()) {
		t.Error("not drained")
	}
}
