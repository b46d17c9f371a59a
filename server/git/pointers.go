package git

import (
	"bytes"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
)

// blob is a regular file of a commit.
type blob struct {
	name, hash string
	bytes      int
}

// Pointers returns the LFS pointers of a commit by path. Like ResolvePointers, it finds them only if a .gitattributes
// uses LFS.
func (r *Repositories) Pointers(ctx context.Context, repo, commit string) (map[string]Pointer, error) {
	out, err := r.Output(ctx, repo, nil, "ls-tree", "-r", "-l", "-z", commit)
	if err != nil || !strings.Contains(out, ".gitattributes") {
		return nil, err
	}
	var attributes, small []blob
	for entry := range strings.SplitSeq(out, "\x00") {
		info, name, _ := strings.Cut(entry, "\t")
		b, permissions := blob{name: name}, 0
		switch _, err := fmt.Sscanf(info, "100%o blob %s %d", &permissions, &b.hash, &b.bytes); {
		case err != nil: // a symbolic link or a submodule
		case path.Base(name) == ".gitattributes" && b.bytes < 1<<20:
			attributes = append(attributes, b)
		case b.bytes > len(pointerVersion) && b.bytes <= maxPointerBytes:
			small = append(small, b)
		}
	}
	uses := false
	err = r.readBlobs(ctx, repo, attributes, 16, func(_ string, text []byte) { uses = uses || bytes.Contains(text, []byte("filter=lfs")) })
	if err != nil || !uses {
		return nil, err
	}
	found := map[string]Pointer{}
	return found, r.readBlobs(ctx, repo, small, 16<<10, func(name string, text []byte) {
		if p, ok := parsePointer(text); ok {
			found[name] = p
		}
	})
}

// readBlobs passes the content of each blob to use. It holds up to batch of them in memory.
func (r *Repositories) readBlobs(ctx context.Context, repo string, all []blob, batch int, use func(name string, text []byte)) error {
	for some := range slices.Chunk(all, batch) {
		var in, out bytes.Buffer
		for _, b := range some {
			in.WriteString(b.hash + "\n")
		}
		cmd := r.Command(ctx, []string{"GIT_DIR=" + repo}, "cat-file", "--batch=%(objectname)")
		cmd.Stdin, cmd.Stdout = &in, &out
		if err := Run(ctx, cmd); err != nil {
			return fmt.Errorf("find LFS pointers: %w", err)
		}
		for _, b := range some {
			out.Next(len(b.hash) + 1)
			use(b.name, out.Next(b.bytes))
			out.Next(1)
		}
	}
	return nil
}
