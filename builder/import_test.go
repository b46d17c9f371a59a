package builder

import (
	"fmt"
	"strings"
	"testing"

	"paas/cluster"
)

func TestANodeCannotDeliverTheImageOfAnotherApp(t *testing.T) {
	for _, repository := range []string{"apps/shop", "apps/blog/../shop", "apps/blog2", "static", ""} {
		image := cluster.Image{Repository: repository, Digest: "sha256:" + strings.Repeat("a", 64)}
		_, err := new(Builder).Import(t.Context(), Request{App: "blog", Key: "blog"}, nil, image)
		if !strings.Contains(fmt.Sprint(err), "not an image of app blog") {
			t.Errorf("%q: got %v", repository, err)
		}
	}
}
