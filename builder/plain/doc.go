// Package plain formats untrusted lines and names, sizes and durations for terminals. It also decodes text files in the
// encodings that editors and shells produce.
package plain
