package sources

import (
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"paas/cluster"
	"paas/server/git"
	"paas/server/git/forge/forgetest"
)

const lfsAttributes = "*.bin filter=lfs diff=lfs merge=lfs -text\n"

func wantTree(t *testing.T, r *Remote, commit string, files forgetest.Files) {
	t.Helper()
	dir := t.TempDir()
	check(t, r.Unpack(t.Context(), commit, dir))
	for name, want := range files {
		if got, err := os.ReadFile(filepath.Join(dir, name)); string(got) != want {
			t.Errorf("%s has %.80q, want %.80q: %v", name, got, want, err)
		}
	}
}

func pointerTo(content string) string {
	_, text := forgetest.LFSPointer(content)
	return text
}

// serveLFS adds the batch API to a server. links has the URL for each content, and /objects/TEXT responds with TEXT.
func serveLFS(s *forgetest.Server, links map[string]string) {
	s.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		switch _, password, _ := r.BasicAuth(); {
		case password != forgetest.Token:
			return false
		case strings.HasSuffix(r.URL.Path, ".git/info/lfs/objects/batch"):
			var all []lfsObject
			for content, link := range links {
				var o lfsObject
				o.ID, _ = forgetest.LFSPointer(content)
				o.Actions.Download.Href = link
				all = append(all, o)
			}
			_ = json.NewEncoder(w).Encode(map[string]any{"objects": all})
		case strings.HasPrefix(r.URL.Path, "/objects/"):
			_, _ = io.WriteString(w, path.Base(r.URL.Path))
		case r.URL.Path == "/moved":
			http.Redirect(w, r, "/objects/font", http.StatusFound)
		default:
			return false
		}
		return true
	})
}

func TestLFSFilesOfTheAppAreFetchedOnce(t *testing.T) {
	t.Parallel()
	s := forgetest.New(t, cluster.ForgeNone)
	serveLFS(s, map[string]string{"logo": s.URL + "/objects/logo", "font": s.URL + "/moved"})
	lib := s.Project("team/lib").Commit("main", forgetest.Files{".gitattributes": lfsAttributes, "a.bin": pointerTo("font")})
	shop, unused := s.Project("team/shop"), pointerTo("unused")
	commit := shop.Commit("main", forgetest.Files{".gitattributes": lfsAttributes, ".lfsconfig": "[lfs]\nfetchexclude = x, design\n",
		".gitmodules": modules("../lib.git"), "lib/m0": forgetest.Submodule(lib), "lib/a.bin": pointerTo("logo"),
		"lib/b c.bin": pointerTo("logo"), "lib/design/a.bin": unused, "other/a.bin": unused})
	r := newRemote(t, shop.URL)
	r.folder = "lib"
	check(t, r.fetchAll(t.Context(), "", commit))
	s.Intercept(nil)
	wantTree(t, r, commit, forgetest.Files{"lib/a.bin": "logo", "lib/b c.bin": "logo", "lib/m0/a.bin": "font", "lib/design/a.bin": unused})
}

func TestAnLFSFileThatCannotBeFetchedFailsTheCommit(t *testing.T) {
	t.Parallel()
	s, other := forgetest.New(t, cluster.ForgeNone), forgetest.New(t, cluster.ForgeNone)
	serveLFS(s, map[string]string{"good": s.URL + "/objects/good", "real": s.URL + "/objects/fake", "gone": s.URL + "/gone", "away": other.URL})
	shop := s.Project("team/shop")
	r := newRemote(t, shop.URL)
	for pointer, want := range map[string][2]string{
		pointerTo("lost"): {codeLFS, "a.bin: the Git server does not offer it"},
		pointerTo("real"): {codeLFS, "does not match its hash"},
		pointerTo("gone"): {codeLFS, "404"},
		pointerTo("away"): {codeUnreachable, "not an allowed destination"},

		strings.Replace(pointerTo("good"), "size 4", "size 5", 1):                   {codeLFS, "its pointer declares 5"},
		strings.Replace(pointerTo("good"), "size 4", "size 9223372036854775807", 1): {codeLFS, "2 GiB"},
	} {
		commit := shop.Commit("main", forgetest.Files{".gitattributes": lfsAttributes, "a.bin": pointer})
		wantCode(t, r.Unpack(t.Context(), commit, t.TempDir()), want[0], want[1])
	}
}

func TestLFSCredentialsStayWithTheirServer(t *testing.T) {
	const home, storage = "https://git.example.com/a", "https://storage.example.com/a"
	c, err := newRemote(t, home).endpoint.openLFS(t.Context())
	check(t, err)
	token := c.api.Header["Authorization"]
	for _, x := range []struct {
		href, to, value string
		sent            bool
	}{
		{home, home, token, true}, {storage, storage, "Signed 1", true}, {home, storage, "Signed 1", false},
		{storage, storage, token, false}, {storage, storage, "Bearer " + forgetest.Token, false},
		{home, "https://git.example.com:8443/a", token, false}, {home, "http://git.example.com/a", token, false},
	} {
		to, err := url.Parse(x.to)
		check(t, err)
		if h := c.header(lfsAction{x.href, map[string]string{"Authorization": x.value}}, to); (h.Get("Authorization") != "") != x.sent {
			t.Errorf("%+v: got %v", x, h)
		}
	}
}

func TestUnneededLFSFilesAreEvictedWhenSpaceIsShort(t *testing.T) {
	c, id := &clone{path: t.TempDir()}, ""
	for _, content := range []string{"one", "two", "needed"} {
		id, _ = forgetest.LFSPointer(content)
		check(t, git.StoreLFS(c.path, c.path, id, strings.NewReader(content)))
	}
	check(t, c.evictLFS(map[string]bool{id: true}, 4))
	if left, err := git.ListLFS(c.path); len(left) != 2 || !git.HasLFS(c.path, id) {
		t.Errorf("the cache has %v, %v", left, err)
	}
}
