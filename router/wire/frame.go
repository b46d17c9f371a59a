package wire

// Frames and fields of HTTP/2 are written without state: fields use no dynamic table, so that the
// heads of different streams need no order among themselves.

// Kinds of frames that are written here (RFC 9113, 6).
const (
	FrameData         = 0
	FrameHeaders      = 1
	FrameReset        = 3
	FrameSettings     = 4
	FramePing         = 6
	FrameGoAway       = 7
	FrameWindow       = 8
	FrameContinuation = 9
)

// Flags of frames.
const (
	FlagEndStream  = 1 // of data and heads
	FlagAck        = 1 // of settings and pings
	FlagEndHeaders = 4
)

// AppendFrame writes the head of a frame whose payload has n bytes.
func AppendFrame(out []byte, kind, flags byte, stream uint32, n int) []byte {
	return appendUint32(append(out, byte(n>>16), byte(n>>8), byte(n), kind, flags), stream)
}

// AppendNumber appends a frame whose payload is one number: RST_STREAM or WINDOW_UPDATE.
func AppendNumber(out []byte, kind byte, stream, n uint32) []byte {
	return appendUint32(AppendFrame(out, kind, 0, stream, 4), n)
}

func appendUint32(out []byte, n uint32) []byte {
	return append(out, byte(n>>24), byte(n>>16), byte(n>>8), byte(n))
}

// AppendGoAway appends a GOAWAY frame: no stream after last is served.
func AppendGoAway(out []byte, last, code uint32) []byte {
	return appendUint32(appendUint32(AppendFrame(out, FrameGoAway, 0, 0, 8), last), code)
}

// AppendSettings writes pairs of a setting and its value.
func AppendSettings(out []byte, pairs ...[2]uint32) []byte {
	out = AppendFrame(out, FrameSettings, 0, 0, 6*len(pairs))
	for _, p := range pairs {
		out = appendUint32(append(out, byte(p[0]>>8), byte(p[0])), p[1])
	}
	return out
}

// AppendBlock writes a block of fields in frames of at most most bytes.
func AppendBlock(out []byte, stream uint32, block []byte, last bool, most int) []byte {
	flags := byte(0)
	if last {
		flags = FlagEndStream
	}
	for kind := byte(FrameHeaders); ; kind, flags = FrameContinuation, 0 {
		n := min(len(block), most)
		if n == len(block) {
			flags |= FlagEndHeaders
		}
		out = append(AppendFrame(out, kind, flags, stream, n), block[:n]...)
		if block = block[n:]; len(block) == 0 {
			return out
		}
	}
}

// AppendStatus appends :status, which must be the first field of a block.
func AppendStatus(block []byte, status int) []byte {
	switch status { // of the static table: RFC 7541, appendix A
	case 200:
		return append(block, 0x88)
	case 204:
		return append(block, 0x89)
	case 206:
		return append(block, 0x8a)
	case 304:
		return append(block, 0x8b)
	case 400:
		return append(block, 0x8c)
	case 404:
		return append(block, 0x8d)
	case 500:
		return append(block, 0x8e)
	}
	return append(block, 0x08, 3, byte('0'+status/100%10), byte('0'+status/10%10), byte('0'+status%10))
}

// AppendPair writes a field into a block. The name may have capital letters.
func AppendPair(block, name, value []byte) []byte {
	if i := staticName(name); i > 0 {
		block = appendInt(block, 0, 4, i)
	} else {
		block = appendInt(append(block, 0), 0, 7, len(name))
		for _, c := range name {
			if 'A' <= c && c <= 'Z' {
				c |= 0x20
			}
			block = append(block, c)
		}
	}
	return append(appendInt(block, 0, 7, len(value)), value...)
}

// staticName returns the static table index of a common response header, or 0.
func staticName(name []byte) int {
	for _, s := range [...]struct {
		name  string
		index int
	}{{"content-type", 31}, {"content-length", 28}, {"date", 33}, {"set-cookie", 55}, {"cache-control", 24},
		{"server", 54}, {"vary", 59}, {"etag", 34}, {"last-modified", 44},
		{"location", 46}, {"content-encoding", 26}, {"expires", 36}, {"accept-ranges", 18}, {"content-range", 30},
		{"link", 45}, {"retry-after", 53}, {"age", 21}} {
		if fold(name, s.name) {
			return s.index
		}
	}
	return 0
}

// appendInt appends an HPACK integer (RFC 7541, 5.1).
func appendInt(out []byte, first byte, bits, n int) []byte {
	most := 1<<bits - 1
	if n < most {
		return append(out, first|byte(n))
	}
	out = append(out, first|byte(most))
	for n -= most; n >= 0x80; n >>= 7 {
		out = append(out, byte(n)|0x80)
	}
	return append(out, byte(n))
}

// ValidPair reports whether HTTP/2 allows a field of a request: RFC 9113, 8.2.1.
func ValidPair(name, value string) bool {
	for i := range len(name) {
		if c := name[i]; classes[c]&isToken == 0 || 'A' <= c && c <= 'Z' {
			return false
		}
	}
	return name != "" && validValue(value)
}

func validValue(s string) bool {
	for i := range len(s) {
		if classes[s[i]]&isValue == 0 {
			return false
		}
	}
	return s == "" || !isBlank(s[0]) && !isBlank(s[len(s)-1])
}

func isBlank(c byte) bool { return c == ' ' || c == '\t' }

// ValidPseudo reports whether s is a valid pseudo-header value. It must have no spaces, because it goes into the HTTP/1
// request line.
func ValidPseudo(s string) bool {
	for i := range len(s) {
		if classes[s[i]]&isTarget == 0 {
			return false
		}
	}
	return s != ""
}
