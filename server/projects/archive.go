package projects

import (
	"cmp"
	"runtime"
	"strings"

	"paas/builder/imagearchive"
	"paas/cluster"
	"paas/server/deploy/releaseplan"
)

const archiveKey = "x-paas.archive"

var imageIDRE = cluster.Pattern(`^sha256:[0-9a-f]{64}$`)

// uploads reports whether a new image of the service comes from the client.
func (s *service) uploads() bool { return s.Build != nil || s.Archive != nil && len(s.Archive.IDs) > 0 }

// compareArchive is compareImage for a service with an archive. The release records the image's ID as its SourceDigest.
func (p *pass) compareArchive(s *service, u *update) error {
	current := p.current(s)
	if len(s.Archive.IDs) == 0 {
		if current == nil {
			return at(archiveKey, cluster.Conflict("no_release", "the archive is missing, and the service has no image to keep").
				WithFixes(cluster.NewFix("if the project was imported, copy its images", "paas import data DIR"),
					cluster.Fix{Text: "otherwise create the file with docker save"}))
		}
		p.note(s, archiveKey, "", "keeps its image, because the archive is missing")
		return nil
	}
	archs := releaseplan.Architectures(p.st, p.app(s))
	if len(archs) == 0 {
		archs = []string{runtime.GOARCH}
	}
	id, err := imagearchive.Runnable(s.Archive.IDs, archs)
	if err == nil && !imageIDRE().MatchString(id) {
		err = imagearchive.Refused("%s is not the ID of an image", cluster.Quote(id))
	}
	if err != nil {
		return at(archiveKey, err)
	}
	op, digest := change, strings.TrimPrefix(id, "sha256:")
	if current == nil {
		op = add
	}
	if cmp.Or(current, &cluster.Release{}).SourceDigest != digest {
		s.record(op, "image", "%s from the archive", imagearchive.ShortID(id))
		u.newImage, u.SourceDigest = true, digest
	}
	return nil
}
