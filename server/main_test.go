package server_test

import (
	"os"
	"testing"

	"paas/server/servertest"
)

func TestMain(m *testing.M) {
	if dir := os.Getenv(benchAgentsDir); dir != "" {
		if err := runBenchAgents(dir); err != nil {
			panic(err)
		}
		return
	}
	servertest.Main(m)
}
