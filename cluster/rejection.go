package cluster

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// maxRejections limits App.Rejections. The oldest is dropped first.
const maxRejections = 20

// A Rejection identifies code that a user has rolled back. It outlives the release, which is pruned.
type Rejection struct {
	Release ReleaseVersion `json:"release"`
	Digest  string         `json:"digest"`
	// Source and Prebuilt identify the image before it is built or pulled. Each is "" if the accepted code has the same.
	Source   string `json:"source,omitempty"`
	Prebuilt string `json:"prebuilt,omitempty"`
	// Commands is "" unless the rollback has kept the image. It is then a hash of the commands in the Compose file.
	Commands string `json:"commands,omitempty"`
}

func (x Rejection) matches(r *Release) bool {
	return (x.Digest == r.Image.Digest || x.Source != "" && x.Source == r.SourceDigest || x.Prebuilt != "" && x.Prebuilt == r.Prebuilt) &&
		(x.Commands == "" || x.Commands == r.declaredCommands())
}

func (r *Release) declaredCommands() string {
	var service, release []string
	if d := r.Declaration; d != nil {
		service, release = d.Processes[d.Type()].Command, d.Processes[ProcessRelease].Command
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%q %q", service, release)))
}

// RejectionOf returns the record of the rollback that has rejected the code of r, or nil.
func (a *App) RejectionOf(r *Release) *Rejection {
	if i := slices.IndexFunc(a.Rejections, func(x Rejection) bool { return x.matches(r) }); i >= 0 {
		return &a.Rejections[i]
	}
	return nil
}

// RejectionsAfter returns the app's rejections once next has replaced previous. Code that serves again is accepted, so
// undoing a rollback rejects nothing.
func (a *App) RejectionsAfter(previous, next *Release) []Rejection {
	if a.RejectionOf(next) != nil {
		left := slices.DeleteFunc(slices.Clone(a.Rejections), func(x Rejection) bool { return x.matches(next) })
		return append([]Rejection(nil), left...) // nil if it is empty, as a snapshot restores it
	}
	x := Rejection{Release: previous.Version, Digest: previous.Image.Digest}
	if previous.SourceDigest != next.SourceDigest {
		x.Source = previous.SourceDigest
	}
	if previous.Prebuilt != next.Prebuilt {
		x.Prebuilt = previous.Prebuilt
	}
	if x.matches(next) {
		x.Commands = previous.declaredCommands()
	}
	if next.RollbackOf == 0 || x.matches(next) {
		return a.Rejections
	}
	return slices.Concat(a.Rejections[max(0, len(a.Rejections)+1-maxRejections):], []Rejection{x})
}
