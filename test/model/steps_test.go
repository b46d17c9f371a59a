//go:build slow

package model

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"paas/server/servertest"
)

// modelSteps is the length of a random sequence.
const modelSteps = 60

// modelStep is an operation on the app in a place. Any subsequence of steps is valid.
type modelStep struct {
	// user is the title of a modelUser, or "" for the cluster's owner.
	user, operation string
	place           modelPlace
	// n chooses the operation's arguments.
	n int
	// edits are the traits that an operation on a Compose file adds to it, or removes if the file has them.
	edits []string
	// failing lets all migrations fail during the step.
	failing bool
}

// String returns the step as in "agent: apply @shop/web 3 private failing".
func (s modelStep) String() string {
	words := append([]string{s.operation, "@" + string(s.place), fmt.Sprint(s.n)}, s.edits...)
	if s.failing {
		words = append(words, "failing")
	}
	return strings.TrimPrefix(s.user+": "+strings.Join(words, " "), ": ")
}

// parseSteps reads steps that are separated by semicolons. A step with only "@", or without it, stays in the place of
// the one before. The number is 0 by default.
func parseSteps(text string) (steps []modelStep) {
	place := modelPlace("blog")
	for line := range strings.SplitSeq(text, ";") {
		head, tail, _ := strings.Cut(strings.TrimSpace(line), " @")
		words := strings.Split(tail, " ")
		place = cmp.Or(modelPlace(words[0]), place)
		s := modelStep{operation: head, place: place}
		if user, operation, found := strings.Cut(head, ": "); found {
			s.user, s.operation = user, operation
		}
		for _, word := range words[1:] {
			if n, err := strconv.Atoi(word); err == nil {
				s.n = n
			} else if word == "failing" {
				s.failing = true
			} else {
				s.edits = append(s.edits, word)
			}
		}
		steps = append(steps, s)
	}
	return steps
}

func formatSteps(steps []modelStep) string {
	var lines []string
	for _, s := range steps {
		lines = append(lines, s.String())
	}
	return strings.Join(lines, "; ")
}

func shuffled[T any](r *rand.Rand, all []T) []T {
	r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// randomSteps draws operations from a shuffled deck. Each seed prefers one place, a few operations and a few traits, so
// that operations meet on one app and are repeated, and a trait that was added is also removed again.
func randomSteps(seed uint64) []modelStep {
	r, operations := rand.New(rand.NewPCG(seed, 0)), modelOperations()
	var deck []string
	for _, name := range slices.Sorted(maps.Keys(operations)) {
		deck = append(deck, slices.Repeat([]string{name}, operations[name].weight)...)
	}
	near, traits := placesAround(servertest.Pick(modelProjects(), r.Int())), shuffled(r, modelTraits())
	focus := near[servertest.Pick([]int{0, 0, 0, 0, 0, 1, 1, 2, 4}, r.Int())]
	steps := []modelStep{{operation: "apply and confirm", place: near[0], edits: traits[2:9]}}
	for _, name := range []string{"push a commit", "protect or unprotect"} { // many rules apply only after these
		if r.IntN(4) == 0 {
			steps = append(steps, modelStep{operation: name, place: near[0]})
		}
	}
	deck = append(deck, slices.Repeat(shuffled(r, deck)[:6], 5)...)
	for _, name := range shuffled(r, deck)[:modelSteps] {
		s, op := modelStep{operation: name, place: focus, n: r.IntN(120)}, operations[name]
		if chance := r.IntN(50); chance == 0 {
			s.place = servertest.Pick(placesAround(servertest.Pick(modelProjects(), r.Int())), r.Int())
		} else if chance < 10 {
			s.place = servertest.Pick(near, r.Int())
		}
		if op.is(onProject) && s.place.project() == "" {
			s.place = near[0]
		}
		if op.is(editsFile) && r.IntN(4) > 0 {
			s.edits = []string{servertest.Pick(traits[:4], r.Int())}
		}
		if !op.is(byNobody) && r.IntN(5) < 2 {
			s.user = servertest.Pick([]string{"agent", "team", servertest.Pick(modelUsers(), r.Int()).title, servertest.Pick(modelUsers(), r.Int()).title}, r.Int())
		}
		s.failing = op.is(migrates) && r.IntN(4) == 0
		steps = append(steps, s)
		if s.failing && r.IntN(3) > 0 { // the user repairs the data, and tries again
			s.failing, s.edits = false, nil
			steps = append(steps, s)
		}
	}
	return steps
}

// pairSteps alternates two operations in one place. The first random steps of the seed come before them in that place, because
// many operations succeed only after others.
func pairSteps(seed uint64, a, b string) []modelStep {
	r, operations := rand.New(rand.NewPCG(seed, 1)), modelOperations()
	steps := randomSteps(seed)[:modelSteps/4]
	near := placesAround(steps[0].place.root())
	place := near[0]
	if operations[a].is(offProject) || operations[b].is(offProject) {
		place = near[len(near)-1]
	}
	for i, s := range steps {
		if !operations[s.operation].is(onProject) {
			steps[i].place = place
		}
	}
	for _, name := range slices.Repeat([]string{a, b}, 3) {
		steps = append(steps, modelStep{operation: name, place: place, n: r.IntN(120)})
	}
	return steps
}

func TestStepsCanBeReplayedFromTheirText(t *testing.T) {
	if text := formatSteps(randomSteps(1)); formatSteps(parseSteps(text)) != text {
		t.Errorf("%s\nbecame\n%s", text, formatSteps(parseSteps(text)))
	}
}

// shrink removes ever smaller runs of steps, for as long as the rest fails.
func shrink[T any](steps []T, fails func([]T) bool) []T {
	for size := max(1, len(steps)/2); size > 0; size /= 2 {
		for at := 0; at+size <= len(steps); {
			if fewer := slices.Delete(slices.Clone(steps), at, at+size); fails(fewer) {
				steps = fewer
			} else {
				at += size
			}
		}
	}
	return steps
}

func TestShrinkKeepsOnlyTheStepsThatMatter(t *testing.T) {
	got := shrink([]byte("deploy, link and restart"), func(s []byte) bool { return slices.Contains(s, 'y') && slices.Contains(s, 'k') })
	if string(got) != "yk" {
		t.Errorf("got %q", got)
	}
}
