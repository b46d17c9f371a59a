// Package effect derives the risky effects of a change from the difference of two states, and has the table that says who
// may cause them. It knows no commands, so all ways to the same result get the same verdict. DESIGN.md gives the reasons.
package effect
