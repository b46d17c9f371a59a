// Package simulation is a deterministic simulation of the control plane: 3 servers with the real store, scheduler and
// sessions, and simulated agents, in fake time and under seeded faults. It consists of tests only. Run it with
// "make simulate". DESIGN.md describes the model, the invariants and the limits.
package simulation
