package command

import (
	"os"
	"runtime"
	"slices"
	"strings"
	"unsafe"
)

// secretFlags are the flags whose value can be a secret.
const secretFlags = "join token secret client-secret basic-auth env header slack teams webhook alertmanager"

// HideSecretArguments overwrites the values of secret flags in the process list, which all users of a host can read. If
// args is os.Args, it replaces the elements with intact copies. Otherwise it does nothing.
func HideSecretArguments(root *Verb, args []string) {
	if len(args) == 0 || &args[0] != &os.Args[0] || runtime.GOOS == "windows" {
		return
	}
	words, _ := WithoutColon(root, args[1:])
	line, _ := Arrange(root, words) // an invalid line ends the process anyway
	listed := slices.Clone(args)
	for i, arg := range listed {
		args[i] = strings.Clone(arg)
	}
	for _, flag := range line.Flags {
		name, value, _ := strings.Cut(strings.TrimPrefix(flag, "--"), "=")
		if !isSecretFlag(name, value) {
			continue
		}
		for i := 1; i < len(args); i++ {
			if strings.HasSuffix(args[i], value) && (IsFlag(args[i]) || IsFlag(args[i-1])) {
				// The runtime does not copy the arguments, so this is the memory that the kernel shows.
				memory := unsafe.Slice(unsafe.StringData(listed[i]), len(listed[i]))
				copy(memory[len(memory)-len(value):], strings.Repeat("x", len(value)))
			}
		}
	}
}

func isSecretFlag(name, value string) bool {
	role := name == "join" && (value == "server" || value == "agent") // of paas install
	return slices.Contains(strings.Fields(secretFlags), name) && value != "" && value != "-" && !role
}

// WithoutSecretFlags returns the arguments of a node without the secrets that only its first start needs.
func WithoutSecretFlags(args []string) (kept []string) {
	for i := 0; i < len(args); i++ {
		switch name, _, attached := strings.Cut(args[i], "="); {
		case name != "--join" && name != "--secret":
			kept = append(kept, args[i])
		case !attached:
			i++
		}
	}
	return kept
}
