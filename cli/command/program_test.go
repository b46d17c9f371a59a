package command

// psInvocation is an invocation of "ps" with flags.
func psInvocation(p *Program, flags []string) (*Invocation, error) {
	a, err := Arrange(p.Root, append([]string{"ps"}, flags...))
	if err != nil {
		return nil, err
	}
	return p.InvocationOf(a)
}

// testVerbs returns a command tree with one command that reads and one that waits for a rollout.
func testVerbs() *Verb {
	return (&Verb{Name: "paas", Verbs: []*Verb{
		{Name: "ps", Needs: NeedsApp},
		{Name: "restart", Needs: NeedsApp, Flags: WaitFlags()},
	}}).Adopt()
}
