package chart

import (
	"fmt"
	"strings"

	"rsc.io/qr"
)

// QRCode is a QR code: an SVG path of unit squares in a square of Size.
type QRCode struct {
	Size int
	Path string
}

// quietZone is the width of the empty border that scanners need, in modules.
const quietZone = 4

// QRCodeOf draws text as a QR code.
func QRCodeOf(text string) (*QRCode, error) {
	code, err := qr.Encode(text, qr.L) // a screen needs little error correction
	if err != nil {
		return nil, fmt.Errorf("draw QR code: %w", err)
	}
	var path strings.Builder
	for y := range code.Size {
		for x := 0; x < code.Size; x++ {
			run := 0
			for code.Black(x+run, y) {
				run++
			}
			if run > 0 {
				fmt.Fprintf(&path, "M%d %dh%dv1h-%dz", x+quietZone, y+quietZone, run, run)
				x += run
			}
		}
	}
	return &QRCode{Size: code.Size + 2*quietZone, Path: path.String()}, nil
}
