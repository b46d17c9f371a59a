// Package tempcopy makes the child apps, databases and volumes of review apps, tests, rehearsals and environments.
//
// A caller describes each Copy, passes them all to Place before it changes anything, and then calls Create for each. Nothing
// here cleans up, because the store destroys a copy with its owner.
package tempcopy
