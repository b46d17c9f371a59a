package docs

import "testing"

func TestIndexStartsWithTheTutorialAndHasEachPageOnce(t *testing.T) {
	index, count := Index(), map[string]int{}
	if first := index[0].Pages[0].Ref; first != "tutorial.md" {
		t.Errorf("the first page is %s", first)
	}
	for _, group := range index {
		for _, page := range group.Pages {
			count[page.Ref]++
		}
	}
	for _, page := range All() {
		if count[page.Ref] != 1 {
			t.Errorf("%s is listed %d times", page.Ref, count[page.Ref])
		}
	}
}
