// Package effect derives the risky effects of a change from the difference of two states. Its table decides who may cause
// them. It knows no commands, so all ways to the same result get the same verdict. DESIGN.md gives the reasons.
package effect
