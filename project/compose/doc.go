// Package compose translates between Compose files and api.Project.
//
// Load reads the files with compose-go and gives each key one of three fates: it is translated, it is ignored with a
// note, or it is refused. Values that only the server knows, such as generated passwords, pass through the loader as
// placeholders (cluster.Reference). Write is the inverse of Load.
package compose
