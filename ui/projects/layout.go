package projects

import (
	"fmt"
	"slices"
)

// The sizes of the graph in pixels. The template has the size of a box too.
const (
	boxWidth, boxHeight = 184, 56
	columnWidth, rowGap = boxWidth + 48, 16
	// volumeHeight is what each volume adds to a box.
	volumeHeight = 26
	// laneHeight is the room of an edge that passes a column.
	laneHeight = 8
)

// graph is a drawing whose edges lead from left to right.
type graph struct {
	Nodes []*node
	// Edges are SVG paths.
	Edges         []string
	Width, Height int
}

// Shrinks reports whether the graph stays readable when a desktop scales it to fit. A wider one scrolls.
func (g graph) Shrinks() bool { return g.Width <= 5*columnWidth }

// List returns the nodes by column, for a screen that is too narrow for the drawing.
func (g graph) List() []*node {
	return slices.SortedStableFunc(slices.Values(g.Nodes), func(a, b *node) int { return a.X - b.X })
}

// layout places each node in a column to the right of all that use it.
type layout struct {
	graph
	column map[*node]int
	placed map[*node]bool
	// free is the first free y of each column.
	free map[int]int
	// lanes has the y at which the edges to a node pass a column.
	lanes map[lane]int
}

type lane struct {
	to     *node
	column int
}

// layOut draws the nodes and all that they use. It omits the edge that closes a cycle.
func layOut(domains, services []*node) graph {
	l := &layout{column: map[*node]int{}, placed: map[*node]bool{}, free: map[int]int{}, lanes: map[lane]int{}}
	all := slices.Concat(domains, services)
	for _, n := range services {
		l.column[n] = min(1, len(domains))
	}
	for _, n := range usersFirst(all) {
		for _, to := range n.next {
			l.column[to] = max(l.column[to], l.column[n]+1)
		}
	}
	slices.SortStableFunc(all, func(a, b *node) int { return l.column[a] - l.column[b] })
	for _, n := range all {
		l.place(n, 0)
	}
	return l.graph
}

// usersFirst sorts the nodes and all that they use topologically, and removes the edges that prevent this.
func usersFirst(roots []*node) (sorted []*node) {
	open := map[*node]bool{} // false for those that are done
	var visit func(n *node)
	visit = func(n *node) {
		if _, seen := open[n]; seen {
			return
		}
		open[n] = true
		n.next = slices.DeleteFunc(n.next, func(to *node) bool { return open[to] })
		for _, to := range n.next {
			visit(to)
		}
		open[n], sorted = false, append(sorted, n)
	}
	for _, n := range roots {
		visit(n)
	}
	slices.Reverse(sorted)
	return sorted
}

// place puts a node as close to y as its column allows, and then those that it uses.
func (l *layout) place(n *node, y int) {
	if l.placed[n] {
		return
	}
	column := l.column[n]
	n.X, n.Y, l.placed[n] = column*columnWidth, l.reserve(column, y, n.Height()), true
	l.Nodes, l.Width = append(l.Nodes, n), max(l.Width, n.X+boxWidth)
	next := slices.Clone(n.next)
	slices.SortStableFunc(next, func(a, b *node) int { return l.column[a] - l.column[b] }) // long edges pass below
	for _, to := range next {
		l.connect(n, to)
	}
}

func (l *layout) reserve(column, y, height int) int {
	y = max(y, l.free[column])
	l.free[column], l.Height = y+height+rowGap, max(l.Height, y+height)
	return y
}

// connect draws an edge. It takes a lane in each column that it passes, so that it crosses no box.
func (l *layout) connect(from, to *node) {
	x, y := from.X+boxWidth, from.Y+boxHeight/2
	path := fmt.Sprintf("M%d %d", x, y)
	curve := func(toX, toY int) {
		path += fmt.Sprintf("C%d %d %[1]d %[3]d %d %[3]d", (x+toX)/2, y, toY, toX)
		x, y = toX, toY
	}
	for column := l.column[from] + 1; column < l.column[to]; column++ {
		key := lane{to, column}
		if _, shared := l.lanes[key]; !shared {
			l.lanes[key] = l.reserve(column, y-laneHeight/2, laneHeight) + laneHeight/2
		}
		curve(column*columnWidth, l.lanes[key])
		x += boxWidth
		path += fmt.Sprintf("H%d", x)
	}
	l.place(to, y-boxHeight/2)
	curve(to.X, to.Y+boxHeight/2)
	l.Edges = append(l.Edges, path+"m-5-4 5 4-5 4")
}
