package tasks_test

import (
	"testing"

	"paas/server/servertest"
)

func TestMain(m *testing.M) { servertest.Main(m) }
