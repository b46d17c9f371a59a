package gitssh

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"paas/cluster"
)

// The packets of gitprotocol-common(5) and gitprotocol-pack(5).
const (
	flush       = "0000"
	errorPrefix = "ERR "
	// maxRequestBytes limits a fetch request, which is buffered. It holds about 300,000 hashes.
	maxRequestBytes = 16 << 20
)

func protocolError(reason string) error {
	return cluster.Invalid("git", "git sent an invalid request").Because("%s", reason)
}

func packet(text string) string { return fmt.Sprintf("%04x%s", len(text)+4, text) }

// readPacket returns one packet with its length. It returns io.EOF only before the packet's first byte.
func readPacket(r io.Reader) (string, error) {
	p := make([]byte, 4)
	if _, err := io.ReadFull(r, p); err != nil {
		return "", err
	}
	n, err := strconv.ParseUint(string(p), 16, 16)
	if err != nil {
		return "", protocolError("a packet has no length")
	}
	p = append(p, make([]byte, max(n, 4)-4)...)
	if _, err := io.ReadFull(r, p[4:]); err != nil {
		return "", fmt.Errorf("read packet: %w", io.ErrUnexpectedEOF)
	}
	return string(p), nil
}

// readRequest returns the packets up to and including a flush. It returns nil if the client has no more requests.
func readRequest(r io.Reader) ([]byte, error) {
	var request []byte
	for len(request) <= maxRequestBytes {
		p, err := readPacket(r)
		switch {
		case request == nil && (p == flush || errors.Is(err, io.EOF)):
			return nil, nil
		case err != nil:
			return nil, err
		}
		request = append(request, p...)
		if p == flush {
			return request, nil
		}
	}
	return nil, protocolError("it is too large")
}

// advertise copies the advertisement of a service to w, without the header that only HTTP has.
func (b *bridge) advertise(ctx context.Context, service string, w io.Writer) error {
	body, err := b.get(ctx, service)
	if err != nil {
		return err
	}
	defer body.Close()
	first, err := readPacket(body)
	if strings.HasSuffix(first, "# service="+service+"\n") {
		if _, err = readPacket(body); err == nil { // the header's flush
			first, err = readPacket(body)
		}
	}
	if err != nil {
		return err
	}
	if service == uploadPack && !b.version2 {
		first = withoutMultiACK(first)
	}
	_, err = io.Copy(w, io.MultiReader(strings.NewReader(first), body))
	return err
}

// relay posts one request and copies the response to the client.
func (b *bridge) relay(ctx context.Context, service string, request io.Reader, client io.Writer) error {
	body, err := b.post(ctx, service, request)
	if err != nil {
		return err
	}
	defer body.Close()
	_, err = io.Copy(client, body)
	return err
}

// push sends everything that the client writes as one request.
func (b *bridge) push(ctx context.Context, client io.ReadWriter) error {
	if err := b.advertise(ctx, receivePack, client); err != nil {
		return err
	}
	commands, err := readRequest(client)
	if commands == nil {
		return err // without one, everything is up to date
	}
	body, err := b.post(ctx, receivePack, io.MultiReader(bytes.NewReader(commands), client))
	if err != nil {
		return err
	}
	defer body.Close()
	first, err := readPacket(body)
	switch {
	case errors.Is(err, io.EOF):
		return nil // the client has asked for no report
	case err != nil:
		return err
	case strings.HasPrefix(first[4:], errorPrefix): // a client that expects side bands would not show it
		return plainError(first[4+len(errorPrefix):])
	}
	_, err = io.Copy(client, io.MultiReader(strings.NewReader(first), body))
	return err
}

func (b *bridge) fetch(ctx context.Context, client io.ReadWriter) error {
	if err := b.advertise(ctx, uploadPack, client); err != nil {
		return err
	}
	for {
		request, err := readRequest(client)
		if request == nil {
			return err
		}
		if !b.version2 {
			return b.fetchVersion0(ctx, request, client)
		}
		if err := b.relay(ctx, uploadPack, bytes.NewReader(request), client); err != nil {
			return err
		}
	}
}

// withoutMultiACK removes the capabilities for negotiating in several rounds from the first packet of an advertisement.
func withoutMultiACK(first string) string {
	ref, capabilities, found := strings.Cut(first[4:], "\x00")
	if !found {
		return first
	}
	kept := slices.DeleteFunc(strings.Fields(capabilities), func(c string) bool {
		return c == "multi_ack" || c == "multi_ack_detailed" || c == "no-done"
	})
	return packet(ref + "\x00" + strings.Join(kept, " ") + "\n")
}

// fetchVersion0 serves git before 2.26, and libgit2. Their negotiation over SSH relies on state that the HTTP routes do
// not keep. So the bridge collects all that the client has, and sends it in one request.
func (b *bridge) fetchVersion0(ctx context.Context, wants []byte, client io.ReadWriter) error {
	shallow := deepens(wants)
	if shallow { // the client waits for the list of shallow commits
		if err := b.relay(ctx, uploadPack, bytes.NewReader(wants), client); err != nil {
			return err
		}
	}
	haves, err := collectHaves(client)
	if err != nil {
		return err
	}
	body, err := b.post(ctx, uploadPack, bytes.NewReader(slices.Concat(wants, haves)))
	if err != nil {
		return err
	}
	defer body.Close()
	result := bufio.NewReader(body)
	if shallow {
		if _, err := readRequest(result); err != nil { // the same list again
			return err
		}
	}
	verdict, err := readPacket(result)
	if err != nil {
		return err
	}
	for { // upload-pack may repeat its ACK, but the client expects the pack after the first
		if next, _ := result.Peek(8); !bytes.HasSuffix(next, []byte("ACK ")) {
			break
		}
		if _, err := readPacket(result); err != nil {
			return err
		}
	}
	_, err = io.Copy(client, io.MultiReader(strings.NewReader(verdict), result))
	return err
}

// deepens reports whether a request limits the depth of the history.
func deepens(wants []byte) bool {
	for r := bytes.NewReader(wants); ; {
		p, err := readPacket(r)
		if err != nil || strings.HasPrefix(p[4:], "deepen") {
			return err == nil
		}
	}
}

// collectHaves returns the client's "have" packets and its final "done". It sends NAK after each round.
func collectHaves(client io.ReadWriter) ([]byte, error) {
	var haves []byte
	for len(haves) <= maxRequestBytes {
		p, err := readPacket(client)
		switch {
		case err != nil:
			return nil, err
		case p == flush:
			if _, err := io.WriteString(client, packet("NAK\n")); err != nil {
				return nil, err
			}
		case strings.TrimSpace(p[4:]) == "done":
			return append(haves, p...), nil
		default:
			haves = append(haves, p...)
		}
	}
	return nil, protocolError("it is too large")
}
