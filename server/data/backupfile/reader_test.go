package backupfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"

	"paas/cluster"
	"paas/identity"
)

// stateWithKey returns the state of a cluster, and the head that has the key of its secrets.
func stateWithKey(t *testing.T) (Head, *cluster.State) {
	head := Head{Format: FullFormat, SealKey: identity.NewSealKey()}
	sealer, err := identity.NewSealer(head.SealKey)
	if err != nil {
		t.Fatal(err)
	}
	key, err := sealer.Seal([]byte("key"), PurposeCA)
	if err != nil {
		t.Fatal(err)
	}
	d := new(cluster.State).Draft(1)
	d.PutSettings(cluster.Settings{ID: "0123456789abcdef", Domain: "example.com", CAKey: key})
	return head, d.State()
}

// imageParts returns a part for each piece, whose digest is its content, and the end.
func imageParts(t *testing.T, pieces ...string) []byte {
	var out bytes.Buffer
	w := NewPartWriter(&out)
	for _, piece := range pieces {
		err := w.WritePart(PartHead{Kind: PartImage, Content: cluster.Content{Digest: piece}}, func(w io.Writer) error {
			_, err := io.WriteString(w, piece)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.WritePart(PartHead{Kind: PartEnd}, nil); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestAPieceThatImagesShareIsStoredOnce(t *testing.T) {
	head, st := stateWithKey(t)
	b, err := NewReader(head, st, bytes.NewReader(imageParts(t, "base", "app", "base")))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	_, err = b.Each(func(h PartHead, body io.Reader) error {
		content, err := io.ReadAll(body)
		got = append(got, fmt.Sprintf("%s %t %q", h.Content.Digest, h.Known, content))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if want := []string{`base false "base"`, `app false "app"`, `base true ""`}; !slices.Equal(got, want) {
		t.Errorf("the parts are %q, want %q", got, want)
	}
}

func TestATruncatedPartIsReportedInPlaceOfItsConsumersError(t *testing.T) {
	head, st := stateWithKey(t)
	const piece = "content"
	parts := imageParts(t, piece)
	end := bytes.LastIndex(parts, []byte(piece)) + len(piece)
	for name, size := range map[string]int{"within a chunk": end - 1, "after a chunk": end} {
		b, err := NewReader(head, st, bytes.NewReader(parts[:size]))
		if err != nil {
			t.Fatal(err)
		}
		_, err = b.Each(func(_ PartHead, body io.Reader) error {
			_, _ = io.Copy(io.Discard, body)
			return errors.New("exit status 128")
		})
		if !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestNewReaderRefusesTheKeyOfAnotherCluster(t *testing.T) {
	head, st := stateWithKey(t)
	head.SealKey = identity.NewSealKey()
	if _, err := NewReader(head, st, bytes.NewReader(nil)); cluster.KindOf(err) != cluster.KindInvalid {
		t.Errorf("got %v", err)
	}
}
