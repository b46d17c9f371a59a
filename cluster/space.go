package cluster

import (
	"cmp"
	"fmt"
	"math"
	"math/bits"
	"slices"

	"paas/cluster/format"
)

// SpaceLevel says how full a file system is.
type SpaceLevel uint8

const (
	SpaceAmple SpaceLevel = iota
	SpaceTight            // people are warned and caches trimmed
	SpaceFull             // nothing is built any more
)

var spaceLevelNames = []string{"ample", "tight", "full"}

func (l SpaceLevel) String() string { return enumName(spaceLevelNames, l) }

func (l SpaceLevel) MarshalText() ([]byte, error) { return []byte(l.String()), nil }

func (l *SpaceLevel) UnmarshalText(b []byte) error {
	return enumParse("space level", spaceLevelNames, l, b)
}

// Shares of a file system in percent, as df shows them.
const (
	tightPercent = 80
	fullPercent  = 90
	// calmPercent is how far usage has to fall below a limit before the level does:
	// a log that grows and is rotated must not warn every minute.
	calmPercent = 2
)

// FreeSpace returns the fix for a disk that is low on space.
func FreeSpace() Fix {
	return NewFix("see what uses the disk, and delete caches", "paas nodes disk --free")
}

// Space is one file system of a node as it was last measured. It is memory of
// the leader, never part of a State.
type Space struct {
	// Path is a directory on it that matters: the data directory, the engine's root.
	Path string `json:"path"`
	// FreeBytes is what is left for everybody but root; TotalBytes is that and what is used.
	TotalBytes int64 `json:"total_bytes"`
	FreeBytes  int64 `json:"free_bytes"`
	// TotalFiles is 0 where files are not counted (btrfs).
	TotalFiles int64 `json:"total_files,omitempty"`
	FreeFiles  int64 `json:"free_files,omitempty"`
	// VolumesFreeBytes is like FreeBytes for the engine's volumes if those have a file system of their own, or else 0. It
	// does not affect Level, because builds and images do not need it.
	VolumesFreeBytes int64 `json:"-" cbor:"volumes_free_bytes,omitempty"`
	// VolumesCompress is set if the file system of the engine's volumes can compress, and so may hold more than is free.
	VolumesCompress bool `json:"-" cbor:"volumes_compress,omitempty"`
	// Level is the judgement of who has it: the host's agent, and the leader for everybody.
	Level SpaceLevel `json:"level"`
}

// Percent is the used share of bytes or of files, whichever is larger, rounded up.
func (s Space) Percent() int {
	return max(usedPercent(s.TotalBytes, s.FreeBytes), usedPercent(s.TotalFiles, s.FreeFiles))
}

// BytesUntilFull returns how much can be written before s reaches SpaceFull. It is negative beyond that.
func (s Space) BytesUntilFull() int64 { return s.FreeBytes - s.TotalBytes/100*(100-fullPercent+1) }

// usedPercent is 0 for what is not counted. Rounded up, it never promises room that is
// not there. It is computed in integers: floating point makes 101 of some sizes.
func usedPercent(total, free int64) int {
	if total <= 0 {
		return 0
	}
	used := total - min(max(free, 0), total)
	hi, lo := bits.Mul64(uint64(used), 100)
	percent, rest := bits.Div64(hi, lo, uint64(total))
	if rest > 0 {
		percent++
	}
	return int(percent)
}

// Judge is the level of s, which had the level was before.
func (s Space) Judge(was SpaceLevel) SpaceLevel {
	used := s.Percent()
	switch {
	case used >= fullPercent, was == SpaceFull && used > fullPercent-calmPercent:
		return SpaceFull
	case used >= tightPercent, was != SpaceAmple && used > tightPercent-calmPercent:
		return SpaceTight
	}
	return SpaceAmple
}

// JudgeSpaces returns news of a host's file systems with their levels, and whether one
// is another than it was before; what was not there was ample.
func JudgeSpaces(before, news []Space) (judged []Space, changed bool) {
	judged = slices.Clone(news)
	for i, s := range judged {
		was := SpaceAmple
		if at := slices.IndexFunc(before, func(o Space) bool { return o.Path == s.Path }); at >= 0 {
			was = before[at].Level
		}
		judged[i].Level = s.Judge(was)
		changed = changed || judged[i].Level != was
	}
	return judged, changed
}

func (s Space) String() string { return s.Describe().Display }

// Describe returns a text like "91% full (1.8 of 20.0 GiB free)". It counts files if those are scarcer.
func (s Space) Describe() format.Value {
	if files := usedPercent(s.TotalFiles, s.FreeFiles); files > usedPercent(s.TotalBytes, s.FreeBytes) {
		return format.Same(fmt.Sprintf("%d%% full (%d of %d files left)", files, s.FreeFiles, s.TotalFiles))
	}
	text := fmt.Sprintf("%d%% full (%.1f of %.1f", s.Percent(), gigabytes(s.FreeBytes), gigabytes(s.TotalBytes))
	return format.Reworded(text+" GiB free)", text+" GB free)")
}

func gigabytes(n int64) float64 { return float64(n) / (1 << 30) }

// FreeForVolumes returns the bytes that new volumes can take on a node with these file systems. In doubt it assumes the
// roomiest one, and without any it has no limit, because a refusal must be certain.
func FreeForVolumes(spaces []Space) int64 {
	if len(spaces) == 0 {
		return math.MaxInt64
	}
	if i := slices.IndexFunc(spaces, func(s Space) bool { return s.VolumesFreeBytes > 0 }); i >= 0 {
		return spaces[i].VolumesFreeBytes
	}
	return slices.MaxFunc(spaces, func(a, b Space) int { return cmp.Compare(a.FreeBytes, b.FreeBytes) }).FreeBytes
}
