package wire

import "testing"

func TestLentBuffersComeBackOnce(t *testing.T) {
	l := BufferPool{Poison: true}
	for _, lend := range []func() []byte{l.Small, l.Big} {
		p := lend()
		p[1] = 'x'
		l.Put(p[:5])
		if p[1] == 'x' {
			t.Error("a buffer that was put back is still readable")
		}
		func() {
			defer func() {
				if recover() == nil {
					t.Error("a buffer was put back twice")
				}
			}()
			l.Put(p)
		}()
	}
	l.Put(nil)
	l.Put(make([]byte, 10))
}
