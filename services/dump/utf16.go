package dump

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"unicode/utf16"
	"unicode/utf8"
)

// utf16Order returns the byte order of UTF-16 text, by its mark or by two ASCII characters; nil for other files.
func utf16Order(start []byte) binary.ByteOrder {
	switch {
	case len(start) < 4:
	case start[0] == 0xff && start[1] == 0xfe, start[0] != 0 && start[1] == 0 && start[2] != 0 && start[3] == 0:
		return binary.LittleEndian
	case start[0] == 0xfe && start[1] == 0xff, start[0] == 0 && start[1] != 0 && start[2] == 0 && start[3] != 0:
		return binary.BigEndian
	}
	return nil
}

// utf16Reader decodes UTF-16 to UTF-8. It fails at invalid input, where a replacement character would change data.
type utf16Reader struct {
	in      *bufio.Reader
	order   binary.ByteOrder
	decoded []byte
	pair    [2]byte
}

func (u *utf16Reader) Read(p []byte) (int, error) {
	var err error
	for len(u.decoded) < len(p) && err == nil {
		var r rune
		if r, err = u.next(); err == nil {
			u.decoded = utf8.AppendRune(u.decoded, r)
		}
	}
	n := copy(p, u.decoded)
	u.decoded = u.decoded[:copy(u.decoded, u.decoded[n:])]
	return n, err
}

func (u *utf16Reader) next() (rune, error) {
	r, err := u.unit()
	if err != nil || !utf16.IsSurrogate(r) {
		return r, err
	}
	low, err := u.unit()
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	if r = utf16.DecodeRune(r, low); err == nil && r == utf8.RuneError {
		err = &Error{"it is not valid UTF-16",
			"let the dump tool write the file: pg_dump -f FILE, or mysqldump --result-file=FILE"}
	}
	return r, err
}

func (u *utf16Reader) unit() (rune, error) {
	_, err := io.ReadFull(u.in, u.pair[:])
	return rune(u.order.Uint16(u.pair[:])), err
}
