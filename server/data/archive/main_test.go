package archive

import "testing"

func TestMain(m *testing.M) {
	diskOf = func(string) (freeBytes, totalBytes int64) { return 50 << 30, 100 << 30 }
	m.Run()
}
