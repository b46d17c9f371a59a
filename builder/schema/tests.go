package schema

import "time"

// Limits of the test step.
const (
	DefaultTestBytes = 1 << 30
	DefaultTestTime  = 20 * time.Minute
	MaxTestTime      = 2 * time.Hour
)

// Test returns the keys of [test].
func Test() []Key {
	return []Key{
		{Name: "command", Field: "Command", Type: String, Example: `"npm test"`, Default: "scripts.test of app.json",
			MaxBytes: MaxCommandBytes, Doc: "The test command."},
		{Name: "skip", Field: "Skip", Type: Boolean, Example: "true", Default: "false",
			Doc: "Run no tests, even if app.json has some."},
		{Name: "services", Field: "Services", Type: List, Example: `["postgres", "valkey:8"]`,
			Default: "the test add-ons of app.json, or those that the app is linked to",
			Doc:     "The kinds of temporary databases that the tests get, with optional versions."},
		{Name: "env", Type: Variables, Example: `{ NODE_ENV = "test" }`, Doc: "Environment variables of the tests. Not for secrets."},
		{Name: "memory", Field: "MemoryBytes", Type: Size, Example: `"2G"`, Default: "1G",
			Doc: "The memory limit of the tests."},
		{Name: "timeout", Field: "Timeout", Type: Duration, Example: `"30m"`, Default: Short(DefaultTestTime),
			MaxDuration: MaxTestTime, Doc: "How long the tests can run."},
	}
}

// Review returns the keys of [review].
func Review() []Key {
	return []Key{
		{Name: "env", Type: Variables, Example: `{ MAIL = "off" }`, Doc: "Environment variables of review apps. Not for secrets."},
		{Name: "seed", Field: "Seed", Type: String, Example: `"bin/seed"`, MaxBytes: MaxCommandBytes,
			Doc: "A command that runs once, after the first release of a review app."},
	}
}
