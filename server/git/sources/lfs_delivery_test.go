//go:build delivery

package sources

import (
	"context"
	"strings"
	"testing"

	"paas/cluster"
	"paas/internal/testutil/gitea"
	"paas/server/git/forge/forgetest"
)

func TestDeliveryOfLFSFilesFromGitea(t *testing.T) {
	user := gitea.Start(t).User("owner")
	repo, token, video := user.Repo("shop"), user.NewToken("read:repository"), strings.Repeat("frame", 1<<20)
	commit := repo.Push("main", gitea.Files{".gitattributes": lfsAttributes, "video.bin": repo.UploadLFS(video)})
	_, lost := forgetest.LFSPointer("never uploaded")
	broken := repo.Push("main", gitea.Files{"lost.bin": lost})

	web, ssh := newRemote(t, repo.URL), newRemote(t, repo.SSHURL)
	web.endpoint.token = func(context.Context) (cluster.Redacted, error) { return cluster.Redacted(token), nil }
	ssh.endpoint.token, ssh.endpoint.key = nil, &sshKey{seed: []byte(newID())}
	signer, err := ssh.endpoint.key.signer()
	check(t, err)
	repo.AddDeployKey(authorizedKey(signer.PublicKey()))
	for _, r := range []*Remote{web, ssh} {
		wantTree(t, r, commit, gitea.Files{"video.bin": video})
		wantCode(t, r.fetchAll(t.Context(), "", broken), codeLFS, "lost.bin")
	}
}
