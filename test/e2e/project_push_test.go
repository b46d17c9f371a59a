//go:build e2e

package e2e

import "testing"

func TestARepositoryWithAComposeFileIsPushedToAProject(t *testing.T) {
	h, dir := newHost(t), t.TempDir()
	h.mustGit(dir, "init", "-q", "-b", "main")
	h.write(dir, "compose.yaml", "services: {web: {build: {context: ., dockerfile: web.docker}, ports: ['8080']}}\n")
	h.write(dir, "web.docker", "FROM busybox:latest\nCOPY page /www/index.html\nCMD [\"httpd\", \"-f\", \"-p\", \"8080\", \"-h\", \"/www\"]\n")
	h.write(dir, "page", "one")
	h.commit(dir, "First")
	h.must(dir, "apps", "create", "blog")
	out, _ := h.git(dir, "push", "paas", "main")
	contains(t, "a push to an app", out, "git remote remove paas && paas projects create NAME")

	h.mustGit(dir, "remote", "remove", "paas")
	h.must(dir, "projects", "create", "shop")
	contains(t, "the first push", h.push(dir), "1 to create", "project shop runs commit")
	h.serves("https://shop-web.localhost/", "one")

	h.must(dir, "git", "remote", "-p", "shop", "-r", "second")
	h.write(dir, "page", "two")
	h.commit(dir, "Second")
	contains(t, "the second push", h.mustGit(dir, "push", "second", "main"), "1 to update")
	h.serves("https://shop-web.localhost/", "two")
}
