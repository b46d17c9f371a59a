//go:build slow

package integration

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paas/cluster"
	"paas/server/git"
	"paas/server/servertest"
)

const lfsMediaType = "application/vnd.git-lfs+json"

// lfsRequest and lfsObject are messages of Git LFS's batch API.
type lfsRequest struct {
	Operation string        `json:"operation"`
	Objects   []git.Pointer `json:"objects"`
}

type lfsObject struct {
	git.Pointer
	Actions map[string]struct {
		Href   string
		Header map[string]string
	}
	Error *struct {
		Code    int
		Message string
	}
}

// lfsFile returns a Git LFS object and the pointer file that a commit has in its place.
func lfsFile(text string) (file git.Pointer, pointer string) {
	file = git.Pointer{ID: fmt.Sprintf("%x", sha256.Sum256([]byte(text))), Bytes: int64(len(text))}
	return file, fmt.Sprintf("version https://git-lfs.github.com/spec/v1\noid sha256:%s\nsize %d\n", file.ID, file.Bytes)
}

// asLFS sends a request as git-lfs does. at is a path below the repository's URL, or a URL from the server.
func asLFS(h *servertest.Host, method, at, mediaType, body string) (status int, answer string) {
	h.T.Helper()
	if !strings.HasPrefix(at, "https://") {
		at = "https://" + h.Server.Addr().String() + at
	}
	req, err := http.NewRequestWithContext(h.T.Context(), method, at, strings.NewReader(body))
	if err != nil {
		h.T.Fatal(err)
	}
	req.Header.Set("Content-Type", mediaType)
	req.SetBasicAuth("paas", h.Token)
	client := &http.Client{Transport: h.Transport()}
	defer client.CloseIdleConnections()
	res, err := client.Do(req)
	if err != nil {
		h.T.Fatal(err)
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err != nil {
		h.T.Fatal(err)
	}
	return res.StatusCode, string(text)
}

// lfsBatch sends a batch request for one object.
func lfsBatch(h *servertest.Host, app cluster.AppName, operation string, file git.Pointer) lfsObject {
	h.T.Helper()
	body, err := json.Marshal(lfsRequest{Operation: operation, Objects: []git.Pointer{file}})
	if err != nil {
		h.T.Fatal(err)
	}
	status, said := asLFS(h, "POST", "/git/"+string(app)+".git/info/lfs/objects/batch", lfsMediaType, string(body))
	var answer struct{ Objects []lfsObject }
	if err := json.Unmarshal([]byte(said), &answer); err != nil || status != 200 || len(answer.Objects) != 1 {
		h.T.Fatalf("batch: %d %s", status, said)
	}
	return answer.Objects[0]
}

// The Procfile is an LFS object, so the app cannot be built without it.
func TestLFSObjectsAreBuiltAndReplicated(t *testing.T) {
	t.Parallel()
	g := servertest.NewGroup(t, 3)
	first, others := g.Leader()
	g[first].CreateApp("blog")
	via, next := g[others[0]], g[others[1]]
	c := servertest.NewClone(via, "blog")
	file, pointer := lfsFile("web: ok\n")
	upload := lfsBatch(via, "blog", "upload", file).Actions["upload"]
	if status, said := asLFS(via, "PUT", upload.Href, upload.Header["Content-Type"], "web: ok\n"); status != 200 {
		t.Fatalf("upload: %d %s", status, said)
	}
	if again := lfsBatch(via, "blog", "upload", file); again.Actions != nil || again.Error != nil {
		t.Errorf("a file that is there is wanted again: %+v", again)
	}
	one := c.Commit(map[string]string{".gitattributes": "Procfile filter=lfs\n", "Procfile": pointer})
	servertest.WantText(t, c.Must("push", "paas", "main"), "v1 is live")
	g.AwaitCopies("blog", "refs/heads/main", one)
	g.Await("all servers have the file", func() bool {
		for _, h := range g {
			if !git.HasLFS(filepath.Join(h.Dir, "git", "blog.git"), file.ID) {
				return false
			}
		}
		return true
	})

	g[first].Stop()
	if err := os.RemoveAll(filepath.Join(next.Dir, "git", "blog.git", "lfs")); err != nil { // a late copy may have arrived
		t.Fatal(err)
	}
	c.Retarget(next, "blog")
	c.Commit(map[string]string{"other": "x"})
	servertest.WantText(t, c.Must("push", "paas", "main"), "v2 is live")
	download := lfsBatch(next, "blog", "download", file).Actions["download"]
	if status, got := asLFS(next, "GET", download.Href, "", ""); status != 200 || got != "web: ok\n" {
		t.Errorf("download: %d %q", status, got)
	}
}

// A server that copied the repository before the objects arrived fetches them later. A server with a damaged repository
// keeps the objects that it has.
func TestLFSCopiesAreRepaired(t *testing.T) {
	t.Parallel()
	g := servertest.NewGroup(t, 3)
	first, others := g.Leader()
	leader, follower := g[first], g[others[0]]
	leader.CreateApp("blog")
	c := servertest.NewClone(leader, "blog")
	file, pointer := lfsFile("web: ok\n")
	upload := lfsBatch(leader, "blog", "upload", file).Actions["upload"]
	if status, said := asLFS(leader, "PUT", upload.Href, upload.Header["Content-Type"], "web: ok\n"); status != 200 {
		t.Fatalf("upload: %d %s", status, said)
	}
	one := c.Commit(map[string]string{".gitattributes": "Procfile filter=lfs\n", "Procfile": pointer})
	servertest.WantText(t, c.Must("push", "paas", "main"), "v1 is live")
	g.AwaitCopies("blog", "refs/heads/main", one)

	repo := filepath.Join(follower.Dir, "git", "blog.git")
	follower.Stop()
	if err := os.RemoveAll(filepath.Join(repo, "lfs", "objects")); err != nil {
		t.Fatal(err)
	}
	follower.Start()
	g.Await("the follower has the file again", func() bool { return git.HasLFS(repo, file.ID) })

	follower.Stop()
	losePacks(t, repo)
	follower.Start()
	two := c.Commit(map[string]string{"other": "x"})
	servertest.WantText(t, c.Must("push", "paas", "main"), "v2 is live")
	g.AwaitCopies("blog", "refs/heads/main", two)
	if !git.HasLFS(repo, file.ID) {
		t.Error("the follower lost the file with its repository")
	}
}

func TestLFSErrorsHaveTheClientsFormat(t *testing.T) {
	t.Parallel()
	h := servertest.NewHost(t)
	h.CreateApp("blog")
	file, pointer := lfsFile("a photo")
	at := "/git/blog.git/info/lfs/objects/"
	huge := git.Pointer{ID: file.ID, Bytes: 3 << 30}
	body, err := json.Marshal(lfsRequest{Operation: "upload", Objects: []git.Pointer{huge}})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		method, at, mediaType, body string
		status                      int
		says                        string
	}{
		{"POST", at + "batch", lfsMediaType, string(body), 422, "2 GiB per push"},
		{"POST", at + "batch", lfsMediaType, "{", 422, "file list is not valid"},
		{"POST", at + "batch", lfsMediaType, `{"operation":"upload","objects":[{"oid":"../../config","size":1}]}`, 422, "no SHA-256"},
		{"POST", "/git/nothing.git/info/lfs/objects/batch", lfsMediaType, string(body), 404, "no app"},
		{"PUT", at + file.ID, "application/octet-stream", "another photo", 422, "the upload is incomplete"},
		{"PUT", at + "..%2f..%2fconfig", "application/octet-stream", "x", 404, "file not found"},
		{"GET", at + file.ID, "", "", 404, "file not found"},
	} {
		status, said := asLFS(h, c.method, c.at, c.mediaType, c.body)
		var answer struct{ Message string }
		if err := json.Unmarshal([]byte(said), &answer); err != nil || status != c.status || !strings.Contains(answer.Message, c.says) {
			t.Errorf("%s %s %.40s: %d %s, want %d with %q", c.method, c.at, c.body, status, said, c.status, c.says)
		}
	}
	if missing := lfsBatch(h, "blog", "download", file); missing.Error == nil || missing.Error.Code != 404 {
		t.Errorf("a file that nobody sent: %+v", missing)
	}
	c := servertest.NewClone(h, "blog")
	c.Commit(map[string]string{".gitattributes": "*.jpg filter=lfs\n", "photo.jpg": pointer, "Procfile": "web: ok\n"})
	servertest.WantText(t, c.Must("push", "paas", "main"), "v1 is live") // the builder warns about the pointer file
}
