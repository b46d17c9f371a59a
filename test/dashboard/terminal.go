package main

import (
	"bytes"
	"context"
	"fmt"
	"strings"

	"paas/api/mesh"
)

// Exec prints 100 lines, and then echoes its input with visible control characters until Ctrl-D.
func (m *fakeCluster) Exec(ctx context.Context, _ mesh.ExecRequest, t mesh.Terminal) (int, error) {
	write := func(text string) error { return t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: []byte(text)}) }
	echo := strings.NewReplacer("\r", "\r\n$ ", "\x1b", "^[", "\t", "^I", "\x03", "^C", "\x7f", "\b \b")
	var output strings.Builder
	for i := range 100 {
		fmt.Fprintf(&output, "line %d%s\r\n", i+1, m.remark)
	}
	err := write(output.String() + "$ ")
	for err == nil {
		var f mesh.Frame
		if f, err = t.Recv(ctx); f.Kind == mesh.FrameEOF || bytes.Contains(f.Data, []byte{4}) {
			return 0, write("logout")
		} else if len(f.Data) > 0 {
			err = write(echo.Replace(string(f.Data)))
		}
	}
	return 0, err
}
