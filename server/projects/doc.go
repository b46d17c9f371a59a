// Package projects plans, applies and exports Compose projects.
//
// A plan and an apply run the same code. An apply proposes its commands, while a plan applies them to a private copy
// of the state, so a plan refuses exactly what an apply would. There is no record of progress: each step compares the
// request with the state, and an interrupted apply is finished by the next one. DESIGN.md has the reasons.
package projects
