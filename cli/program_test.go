package cli

// psInvocation is an invocation of "ps" with flags.
func psInvocation(p *program, flags []string) (*invocation, error) {
	a, err := arrange(p.root, append([]string{"ps"}, flags...))
	if err != nil {
		return nil, err
	}
	return p.invocationOf(a)
}

// testVerbs returns a command tree with one command that reads and one that waits for a rollout.
func testVerbs() *verb {
	return (&verb{name: "paas", verbs: []*verb{
		{name: "ps", needs: needsApp},
		{name: "restart", needs: needsApp, flags: waitFlags()},
	}}).adopt()
}
