// Package clitest holds the fixtures that the tests of several command packages share.
package clitest
