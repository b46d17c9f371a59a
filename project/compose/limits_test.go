//go:build unix

package compose

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/builder/yamlfile"
	"paas/cluster"
)

// numbered repeats a text n times, with # for the number and ~ for the one before it.
func numbered(n int, text string) string {
	var b strings.Builder
	for i := range n {
		b.WriteString(strings.NewReplacer("#", fmt.Sprint(i+1), "~", fmt.Sprint(i)).Replace(text))
	}
	return b.String()
}

// cpuTime does not depend on the load of the machine.
func cpuTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano())
}

func nested(n int, open string) string { return strings.Repeat(open, n) + "x" + strings.Repeat("}", n) }

func TestInputBeyondALimitIsRefusedQuickly(t *testing.T) {
	one, doubling := withKeys(""), "A0=xxxxxxxx\n"+numbered(40, "A#=${A~}${A~}\n")
	for name, c := range map[string]struct{ file, env, want string }{
		"deep mapping":     {"x-a: " + nested(9000, "{a: ") + "\n" + one, "", "32 levels"},
		"deep aliases":     {"x-0: &a0 x\n" + numbered(100, "x-#: &a# [*a~]\n") + one, "", "32 levels"},
		"wide mapping":     {withKeys("environment: {" + numbered(20000, "A#: x, ") + "}"), "", "2000 keys"},
		"duplicate keys":   {strings.Repeat("a: 1\n", 2000), "", "duplicate keys"},
		"nested defaults":  {withKeys("user: '" + nested(30000, "${X:-") + "'"), "", "16 levels"},
		"many defaults":    {withKeys("user: '" + numbered(4000, "${X:-a}") + "'"), "", "long lines"},
		"many variables":   {withKeys("user: '" + numbered(30000, "$X") + "'"), "", "uses variables"},
		"doubling":         {one, doubling, "expand to more"},
		"nested in .env":   {one, "A=" + nested(4000, "${X:-"), "16 levels"},
		"escaped in .env":  {one, `A="` + nested(2000, `\0044{X:-`) + `"`, "16 levels"},
		"chain of extends": {"services:\n  s0: {image: x}\n" + numbered(40, "  s#: {extends: s~}\n"), "", "extends more"},
		"many services":    {"services:\n" + numbered(1000, "  s#: {image: x}\n"), "", "services"},
		"port range":       {withKeys("ports: ['1-65535']"), "", "port ranges"},
		"large base":       {withKeys("command: ["+numbered(4000, "x, ")+"]") + numbered(40, "  s#: {extends: a}\n"), "", "values"},
	} {
		for how, load := range map[string]func() (*Result, error){
			"file": func() (*Result, error) { return loadFiles(t, files{"compose.yaml": c.file, ".env": c.env}, Options{}) },
			"text": func() (*Result, error) {
				return LoadText(t.Context(), Options{Name: "p"}, []byte(c.file), []byte(c.env))
			},
			"include": func() (*Result, error) {
				return loadFiles(t, files{"compose.yaml": "include: ['${D:-sub}/c.yaml']", "sub/c.yaml": c.file, "sub/.env": c.env}, Options{})
			},
		} {
			before := cpuTime()
			_, err := load()
			took := cpuTime() - before
			if e, _ := err.(*cluster.Error); e == nil || !strings.Contains(e.Reason, c.want) || took > 5*time.Second { // with -race too
				t.Errorf("%s as %s: after %s: %.300v", name, how, took, err)
			}
			t.Log(name, how, took)
		}
	}
}

func TestInputWithinTheLimitsIsRead(t *testing.T) {
	check(t, files{"compose.yaml": "x-a: " + nested(yamlfile.MaxDepth-1, "{a: ") + "\n" +
		withKeys("user: '"+nested(maxVariableDepth, "${X:-")+"'\nenvironment: {B: $A500}\ncommand: "+numbered(200, "${X#:-a} ")),
		".env": "A0=first\n" + numbered(500, "A#=${A~}\n")}, "user:x", "env:{B:first}")
}

func TestIncludedFilesShareOneBudget(t *testing.T) {
	large := "x-a: [" + strings.Repeat("x, ", yamlfile.MaxValues*2/3) + "]"
	_, err := loadFiles(t, files{"compose.yaml": "include: [a.yaml, b.yaml, unread.yaml]", "a.yaml": large, "b.yaml": large,
		"unread.yaml": "["}, Options{})
	if e, _ := err.(*cluster.Error); e == nil || !strings.Contains(e.Reason, "values") {
		t.Errorf("got %v", err)
	}
}
