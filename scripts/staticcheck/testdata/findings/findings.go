// Package findings has one finding on each line with a "want" comment.
package findings

import (
	"errors"
	"strings"

	"example.com/library"
)

func Run(ok bool) error {
	library.Logf("%d", "text") // want wrong type
	library.Old()              // want is deprecated
	library.Double(1)          // want doesn't have side effects
	_ = strings.Title("text")  // want has been deprecated
	if ok == true {            // want should omit comparison
		return errors.New("Bad input") // want should not be capitalized
	}
	return nil
}

func forgotten() {} // want func forgotten is unused

// The check of names is not a default one.
func used_by_a_test() {}

func Ignore() {
	//lint:ignore SA1019 It has no replacement.
	library.Old()
	library.Old() // want is deprecated
	//lint:ignore SA4017 This names another check.
	library.Old() // want is deprecated
}
