package site

import (
	"path"
	"slices"
	"strings"
)

// A site is often a folder of source code with an index.html in it. Files that a browser can use are served, including
// .js, .json, .md, .sh and the source of compiled languages, because pages link to them. Files that only a server can
// use are withheld, because they may contain passwords.
var (
	// serverPrograms are the extensions of server-side programs, whose source visitors must never see.
	serverPrograms = []string{".php", ".php3", ".php4", ".php5", ".php7", ".php8", ".phtml", ".phps", ".inc", ".asp",
		".aspx", ".ashx", ".asmx", ".asax",
		".cshtml", ".jsp", ".jspx", ".cfm", ".cgi", ".erb"}
	// scripts may be server-side programs too, but documentation offers them as downloads, and PyScript runs them in
	// the browser. They are served only from downloadFolders.
	scripts         = []string{".py", ".pyc", ".rb", ".pl"}
	downloadFolders = []string{"_downloads", "downloads", "assets", "static"}
	// settings are build and deployment files. Hidden files, such as .env and .git, have their own rule.
	settings = []string{"paas.toml", "procfile", "dockerfile", "containerfile", "compose.yaml", "compose.yml",
		"docker-compose.yml", "docker-compose.yaml",
		"package.json", "package-lock.json", "npm-shrinkwrap.json", "yarn.lock", "pnpm-lock.yaml", "composer.json",
		"composer.lock", "gemfile", "gemfile.lock",
		"requirements.txt", "pipfile", "pipfile.lock", "pyproject.toml", "go.mod", "go.sum", "web.config", redirectsFile,
		headersFile, "netlify.toml", "vercel.json"}
	// copies lists the suffixes that editors, users and builds add to a copy of a file.
	copies = []string{"~", ".bak", ".old", ".orig", ".save", ".tmp", ".gz", ".br"}
)

// withheld reports whether a file is a server-side program or a settings file, or a copy of one, in any letter case.
// fileName handles hidden files.
func withheld(name string) bool {
	dir, base := path.Split(strings.ToLower(name))
	for again := true; again; {
		again = false
		for _, c := range copies {
			if rest, ok := strings.CutSuffix(base, c); ok && rest != "" {
				base, again = rest, true
			}
		}
	}
	ext := path.Ext(base)
	if slices.Contains(scripts, ext) {
		return !slices.ContainsFunc(strings.Split(dir,
			"/"), func(folder string) bool { return slices.Contains(downloadFolders, folder) })
	}
	return slices.Contains(serverPrograms, ext) || slices.Contains(settings, base) ||
		slices.Contains(settings, strings.TrimSuffix(base, ".txt")) // Notepad adds .txt
}
