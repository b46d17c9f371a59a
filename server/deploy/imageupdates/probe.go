package imageupdates

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/cluster"
	"paas/server/deploy/registries"
)

const (
	// listTimeout leaves the rest of checkTimeout for probeTags.
	listTimeout = 25 * time.Second
	// The search for one number of a version ends after maxMisses absent tags in a row, or after maxProbes requests.
	maxMisses, maxProbes = 3, 15
)

// findTags lists a repository's tags. If that takes too many pages or too long, it probes for those after image.
func findTags(ctx context.Context, r Repository, image string) ([]string, error) {
	current, _ := cluster.ParseImageVersion(image)
	if _, tag := cluster.SplitImage(image); tag != tagOf(current) { // the probes would lack its leading zeros
		return r.Tags(ctx)
	}
	listing, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	tags, err := r.Tags(listing)
	if errors.Is(err, registries.ErrTooManyTags) || err != nil && listing.Err() != nil && ctx.Err() == nil {
		return probeTags(ctx, r, current)
	}
	return tags, err
}

// probeTags counts each number of a version up, and returns the tags that exist. For 1.2.3, it begins with 2.0.0, 1.3.0
// and 1.2.4.
func probeTags(ctx context.Context, r Repository, current cluster.ImageVersion) (tags []string, err error) {
	for i := range current.Numbers {
		next := current
		next.Numbers = slices.Clone(current.Numbers)
		clear(next.Numbers[i+1:])
		for probes, misses := 0, 0; probes < maxProbes && misses < maxMisses; probes++ {
			next.Numbers[i]++
			switch _, err := r.Digest(ctx, tagOf(next)); {
			case err == nil:
				tags, misses = append(tags, tagOf(next)), 0
			case errors.Is(err, registries.ErrNotFound):
				misses++
			default:
				return nil, err
			}
		}
	}
	return tags, nil
}

func tagOf(v cluster.ImageVersion) string {
	var numbers []string
	for _, n := range v.Numbers {
		numbers = append(numbers, strconv.Itoa(n))
	}
	return v.Prefix + strings.Join(numbers, ".") + v.Suffix
}
