package engine

import (
	"errors"
	"fmt"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// buildLease is how long the rules for build steps outlive the agent. They must expire, because without an agent to
// exempt it, every new container on the default bridge counts as a build step. They must not end with the process,
// because its build steps run until Docker has canceled them.
const buildLease = 2 * time.Minute

// leaseSets hold the name of the default bridge, with a timeout. They are renewed in turn, because a lookup can miss
// an element while the kernel replaces it.
var leaseSets = [...]string{"build_lease_a", "build_lease_b"}

func leaseSet(table *nftables.Table, name string) *nftables.Set {
	return &nftables.Set{Table: table, Name: name, KeyType: nftables.TypeIFName,
		KeyByteOrder: binaryutil.NativeEndian, HasTimeout: true}
}

func leaseElements(bridge string, d time.Duration) []nftables.SetElement {
	if bridge == "" {
		return nil
	}
	return []nftables.SetElement{{Key: interfaceName(bridge), Timeout: d}}
}

// withoutLease accepts packets from interfaces that are in none of the leaseSets.
func withoutLease() []expr.Any {
	rule := []expr.Any{&expr.Meta{Key: expr.MetaKeyIIFNAME, Register: 1}}
	for _, name := range leaseSets {
		rule = append(rule, &expr.Lookup{SourceRegister: 1, SetName: name, Invert: true})
	}
	return append(rule, accept())
}

// renewLease makes one of the leaseSets expire after d.
func (f *Firewall) renewLease(name string, d time.Duration) error {
	bridge := f.bridge().Interface
	if bridge == "" {
		return nil
	}
	c, err := openNetfilter()
	if err != nil {
		return fmt.Errorf("open netfilter: %w", err)
	}
	set := leaseSet(f.table(), name)
	c.FlushSet(set)
	if err = c.SetAddElements(set, leaseElements(bridge, d)); err == nil {
		err = c.Flush()
	}
	if err != nil && !errors.Is(err, unix.ENOENT) { // apply restores a missing table
		return fmt.Errorf("renew the build rules in netfilter table %s: %w", set.Table.Name, err)
	}
	return nil
}
