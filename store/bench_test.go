package store

import (
	"context"
	"fmt"
	"testing"

	"paas/store/command"
)

// BenchmarkPropose measures acknowledged writes on a real disk: one proposer
// pays an fsync each, many share it.
func BenchmarkPropose(b *testing.B) {
	for _, parallel := range []int{1, 64} {
		b.Run(fmt.Sprintf("proposers-per-cpu=%d", parallel), func(b *testing.B) {
			s, err := Open(Config{Dir: b.TempDir(), Node: nodeA})
			if err != nil {
				b.Fatal(err)
			}
			if err := s.Bootstrap(); err != nil {
				b.Fatal(err)
			}
			ctx, cancel := context.WithCancel(context.Background())
			done := make(chan error, 1)
			go func() { done <- s.Run(ctx) }()
			defer func() { cancel(); <-done }()
			<-s.LeaderChanges()
			if _, err := s.Propose(ctx, bootstrapCommand()); err != nil {
				b.Fatal(err)
			}
			b.SetParallelism(parallel)
			b.ResetTimer()
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					if _, err := s.Propose(ctx, command.PutFile{By: by(1), Key: "a", Value: sealed("v")}); err != nil {
						b.Error(err)
					}
				}
			})
		})
	}
}
