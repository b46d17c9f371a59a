package humanize

import "strings"

// badges has the letters of the icons of database engines and build methods.
var badges = map[string]string{
	"postgres": "Pg", "mysql": "My", "mariadb": "Ma", "mongodb": "Mo", "valkey": "Vk",
	"node": "JS", "deno": "De", "python": "Py", "ruby": "Rb", "php": "PHP", "go": "Go", "rust": "Rs", "java": "Jv", "elixir": "Ex",
	"dotnet": "C#", "shell": "Sh", "site": "</>", "static": "</>", "dockerfile": "Df", "image": "Im", "buildpacks": "Bp",
}

// Badge returns the letters of the icon for a kind of database or a build method, or "".
func Badge(kind string) string { return badges[kind] }

// List joins words as in "web, worker and db".
func List(words []string) string {
	if n := len(words); n > 1 {
		return strings.Join(words[:n-1], ", ") + " and " + words[n-1]
	}
	return strings.Join(words, "")
}
