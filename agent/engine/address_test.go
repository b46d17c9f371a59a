package engine

import (
	"testing"

	"paas/internal/testutil/fixture"
)

// fibTrie returns /proc/net/fib_trie for a namespace with the given addresses. The kernel lists each address twice.
func fibTrie(addresses ...string) string {
	table := `
  +-- 0.0.0.0/0 3 0 5
     |-- 0.0.0.0
        /0 universe UNICAST
     +-- 127.0.0.0/8 2 0 2
           |-- 127.0.0.1
              /32 host LOCAL
        |-- 172.18.255.255
           /32 link BROADCAST
`
	for _, address := range addresses {
		table += "           |-- " + address + "\n              /32 host LOCAL\n"
	}
	return "Main:" + table + "Local:" + table
}

func TestTheKernelKnowsTheAddressOfAContainer(t *testing.T) {
	proc := t.TempDir()
	fixture.AddFile(t, proc, "thread-self/net/fib_trie", fibTrie("192.0.2.1"))
	for pid, p := range map[string]struct{ cgroup, trie string }{
		"1":  {"0::/init.scope", fibTrie("192.0.2.1")},
		"20": {"0::/system.slice/docker-aaa1.scope", fibTrie("192.0.2.1")}, // runc, before it enters the namespace
		"21": {"0::/system.slice/docker-aaa1.scope", ""},                   // a zombie
		"22": {"0::/system.slice/docker-aaa1.scope", fibTrie("172.18.0.2")},
		"30": {"8:pids:/docker/bbb2\n7:blkio:/docker/bbb2", fibTrie("172.18.0.3")},
		"40": {"0::/docker/ccc3", fibTrie("172.18.0.4", "172.19.0.2")},
	} {
		fixture.AddFile(t, proc, pid+"/cgroup", p.cgroup)
		fixture.AddFile(t, proc, pid+"/net/fib_trie", p.trie)
	}
	for container, want := range map[string]string{"aaa1": "172.18.0.2", "bbb2": "172.18.0.3", "ccc3": "", "ddd4": "", "": ""} {
		if got, ok := addressIn(proc, container); ok != (want != "") || ok && got.String() != want {
			t.Errorf("container %q: got %v, %t, want %q", container, got, ok, want)
		}
	}
}
