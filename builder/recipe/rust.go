package recipe

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"paas/builder/detect"
	"paas/builder/tomlfile"
	"paas/cluster"
)

// rustApp is the build plan for a Cargo package.
type rustApp struct {
	programs []rustProgram
	lock     string   // the text of Cargo.lock, or ""
	relocked bool     // see Recipe.Relock
	updated  []string // see Recipe.UpdateCrate
	chain    bool     // the tree has a rust-toolchain file
	offline  bool     // sqlx checks queries against the metadata in the tree
	called   string   // the folder from which the app's own commands start programs
	headers  []string
	folders  []string
	files    []string
	built    bool // the build command may write into the folders
	dotenv   bool // it loads a .env that the image lacks, and may exit without one
	start    []string
	rocket   bool // the app has its own command for Rocket, which listens on localhost by default
	notes    []string
	// incremental is set if the compiler may reuse the unchanged parts of the app's crate.
	incremental bool
}

// rustProgram is a binary that Cargo builds. pack is its workspace member, or "" for the root package.
type rustProgram struct{ name, pack string }

// cargoManifest holds the fields of a Cargo.toml that affect the build.
type cargoManifest struct {
	Package struct {
		Name       string `toml:"name"`
		DefaultRun string `toml:"default-run"`
	} `toml:"package"`
	Bin []struct {
		Name string `toml:"name"`
		Path string `toml:"path"`
	} `toml:"bin"`
	Workspace struct {
		Members        []string `toml:"members"`
		DefaultMembers []string `toml:"default-members"`
	} `toml:"workspace"`
}

// rustTools lists the Debian packages that crates need at build time, and that the full image lacks.
var rustTools = []struct{ crate, tool string }{{"prost-build", "protobuf-compiler"}, {"bindgen", "libclang-dev"}, {"cmake", "cmake"}}

// rustFolders are folders that web frameworks read at run time.
var rustFolders = []string{"assets", "config", "dist", "migrations", "public", "static", "templates"}

var (
	builtRustRE = cluster.Pattern(`(\./)?target/release/`)
	// tunedRustRE matches the settings of Cargo that incremental compilation would override or gain nothing from. It also matches
	// a workspace, because an incremental build inlines less between the app's own crates.
	tunedRustRE = cluster.Pattern(`\b(incremental|codegen-units|lto)\b|\[workspace\b`)
)

func planRust(src source) (*Recipe, error) {
	m, err := readCargo(src, ".")
	if err != nil {
		return nil, err
	}
	lock, err := src.lockFile("Cargo.lock")
	if err != nil {
		return nil, err
	}
	r := &rustApp{lock: lock, offline: detect.IsDir(src, ".sqlx"), called: src.commandFolder(builtRustRE()),
		chain: detect.Exists(src, "rust-toolchain.toml") || detect.Exists(src, "rust-toolchain")}
	if lock == "" {
		r.notes = append(r.notes, "no Cargo.lock: versions may differ between builds")
	}
	if err := r.findPrograms(src, m); err != nil {
		return nil, err
	}
	for _, t := range rustTools {
		if strings.Contains(lock, "name = \""+t.crate+"\"\n") {
			r.headers = append(r.headers, t.tool)
		}
	}
	for _, dir := range rustFolders {
		if hasData(src, dir) {
			r.folders = append(r.folders, dir)
		}
	}
	if src.settings.Observed.Adapt {
		r.findData(src)
		r.built = src.hasBuildCommand()
		r.incremental = !tunedRustRE().MatchString(src.text("Cargo.toml") + src.text(".cargo/config.toml") + src.text(".cargo/config"))
	}
	if r.built {
		r.folders = withOutputFolders(src, r.folders)
	}
	r.dotenv = strings.Contains(src.text("Cargo.toml"), "dotenv") && !slices.Contains(r.files, ".env")
	r.rocket = src.settings.DefinesWeb() && strings.Contains(lock, "name = \"rocket\"\n")
	if !src.settings.DefinesWeb() {
		name, err := r.web(src, m)
		if err != nil {
			return nil, err
		}
		r.start = []string{name}
		if strings.Contains(lock, "name = \"rocket\"\n") {
			r.start = detect.Argv("env ROCKET_ADDRESS=0.0.0.0 ROCKET_PORT=$PORT " + name)
		}
	}
	return &Recipe{Bases: []Base{{Build: "rust:1-trixie"}}, Notes: r.notes,
		rust: r, write: r.write, test: r.writeTest}, nil
}

// rustSourceRE matches the names that only the compiler reads.
var rustSourceRE = cluster.Pattern(`\.rs$|^(Cargo\.(toml|lock)|rust-toolchain(\.toml)?)$`)

// findData adds the files and folders of the root, except source code and the like that the program does not name.
func (r *rustApp) findData(src source) {
	named := src.namedFiles(".rs")
	named[".env"] = named[".env"] || strings.Contains(src.text("Cargo.toml"), "dotenv")
	entries, _ := fs.ReadDir(src, ".") // the build reports it
	var first, rest []fs.DirEntry      // the limits drop what the program does not name
	for _, e := range entries {
		switch name := e.Name(); {
		case name == "target":
		case named[name] || named[strings.TrimSuffix(name, path.Ext(name))] || name == "Rocket.toml": // config crates add the extension
			first = append(first, e)
		case !unreadRE().MatchString(name) && hasRustData(src, name):
			rest = append(rest, e)
		}
	}
	excludes := src.ignored()
	for _, e := range append(first, rest...) {
		switch name := e.Name(); {
		case !barePathRE().MatchString(name), name[0] == '-', excludes(name), slices.Contains(r.folders, name):
		case e.IsDir() && len(r.folders) < maxGoFolders:
			r.folders = append(r.folders, name)
		case e.Type().IsRegular() && len(r.files) < maxGoFiles:
			r.files = append(r.files, name)
		}
	}
}

// hasRustData reports whether a file or folder is or holds anything but Rust source.
func hasRustData(src source, name string) (found bool) {
	_ = fs.WalkDir(src, name, func(_ string, d fs.DirEntry, err error) error { // an unreadable folder has no data
		found = err == nil && !d.IsDir() && !rustSourceRE().MatchString(d.Name())
		if found {
			return fs.SkipAll
		}
		return nil
	})
	return found
}

func readCargo(src source, dir string) (m cargoManifest, err error) {
	name := path.Join(dir, "Cargo.toml")
	data, _, err := detect.ReadSmall(src, name)
	if err != nil {
		return m, err
	}
	if err := tomlfile.Decode(string(data), &m); err != nil {
		line := 0
		if syntax := (toml.ParseError{}); errors.As(err, &syntax) {
			line = syntax.Position.Line
		}
		return m, detect.FailedAt(name, line, "invalid syntax: %s", err).Wrap(err).
			WithHint("locate the error with: cargo metadata\nfix it, commit and push again")
	}
	return m, nil
}

// findPrograms lists the binaries of the root package, or else of the workspace members.
func (r *rustApp) findPrograms(src source, m cargoManifest) error {
	for _, name := range m.programs(src, ".") {
		r.programs = append(r.programs, rustProgram{name: name})
	}
	members := m.Workspace.DefaultMembers
	if len(members) == 0 {
		members = m.Workspace.Members
	}
	for _, pattern := range members {
		if len(r.programs) > 0 && len(m.Workspace.DefaultMembers) == 0 {
			break
		}
		dirs, err := fs.Glob(src, path.Clean(pattern))
		if err != nil {
			return detect.FailedAt("Cargo.toml", 0, "invalid directory pattern %q", pattern)
		}
		for _, dir := range dirs {
			if dir == "." || !detect.Exists(src, path.Join(dir, "Cargo.toml")) {
				continue
			}
			member, err := readCargo(src, dir)
			if err != nil {
				return err
			}
			if !shellWordRE().MatchString(member.Package.Name) {
				continue // Cargo refuses it, too
			}
			for _, name := range member.programs(src, dir) {
				r.programs = append(r.programs, rustProgram{name, member.Package.Name})
			}
		}
	}
	if len(r.programs) == 0 {
		return detect.Failed("rust", "no binary target found").
			Because("found no src/main.rs and no [[bin]] in Cargo.toml or in any workspace member").
			WithHint("add src/main.rs or a Dockerfile")
	}
	return nil
}

// programs lists the binaries of a package, following Cargo's rules.
func (m cargoManifest) programs(src source, dir string) []string {
	var names []string
	add := func(name string) {
		if shellWordRE().MatchString(name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	main := detect.Exists(src, path.Join(dir, "src/main.rs"))
	for _, b := range m.Bin {
		add(b.Name)
		main = main && path.Clean(b.Path) != "src/main.rs"
	}
	if main {
		add(m.Package.Name)
	}
	more, err := fs.Glob(src, path.Join(dir, "src/bin/*"))
	if err != nil {
		return names
	}
	for _, file := range more {
		if detect.IsFile(src, path.Join(file, "main.rs")) || path.Ext(file) == ".rs" {
			add(strings.TrimSuffix(path.Base(file), ".rs"))
		}
	}
	return names
}

// web chooses the binary of the web process.
func (r *rustApp) web(src source, m cargoManifest) (string, error) {
	var names []string
	for _, p := range r.programs {
		names = append(names, p.name)
	}
	if len(names) == 1 {
		return names[0], nil
	}
	for _, want := range []string{m.Package.DefaultRun, string(src.app), m.Package.Name, "web", "server"} {
		if slices.Contains(names, want) {
			return want, nil
		}
	}
	return "", detect.Failed("rust", "found several programs and cannot determine the web process").
		Because("programs: %s", strings.Join(names, ", ")).WithFixes(chooseCommand(names, names)...)
}

func (r *rustApp) write(d *dockerfile) {
	d.fromWithPackages(d.Base.Build, "build", r.headers...)
	d.line("WORKDIR /src")
	if r.offline {
		d.line("ENV SQLX_OFFLINE=true")
	}
	if r.chain {
		d.line("COPY rust-toolchai[n] rust-toolchain.tom[l] ./")
		d.run(quiet("Installing Rust", "rustup toolchain install"))
	}
	d.line("COPY . .")
	d.runBuildCommand()
	if r.incremental && !d.Classic { // incremental builds default to 256 codegen units, which optimize less than the usual 16
		d.line("ENV CARGO_PROFILE_RELEASE_INCREMENTAL=true CARGO_PROFILE_RELEASE_CODEGEN_UNITS=16")
	}
	d.runWithConfig(r.build(), "/usr/local/cargo/registry", "/usr/local/cargo/git", "/src/target")
	if r.built {
		d.run(outputPreparation("", r.folders))
	}
	d.listLibraries("/result/out")
	d.lastStage(debianImage, "ca-certificates")
	d.installLibraries("build")
	d.createAppFolder(1000)
	d.line("WORKDIR /app")
	d.line("ENV HOME=/app")
	if r.rocket {
		d.line("ENV ROCKET_ADDRESS=0.0.0.0")
	}
	if r.called != "" {
		d.line("COPY --from=build --chown=1000:1000 /result/out/ ./%s/", r.called)
	} else {
		d.line("COPY --from=build /result/out/ /usr/local/bin/")
	}
	from := ""
	if r.built {
		from = "--from=build /src/"
	}
	for _, dir := range r.folders {
		d.line("COPY --chown=1000:1000 %s/ ./%s/", from+dir, dir)
	}
	if len(r.files) > 0 {
		d.line("COPY --chown=1000:1000 %s ./", strings.Join(r.files, " "))
	}
	if r.dotenv {
		d.run(housekeeping("Creating an empty .env", "touch .env"))
	}
	d.line("USER 1000:1000")
	d.start(r.start)
}

// build returns the build command. Cargo compares modification times, and pushed files may be older than the last
// build. Without the touch it would keep the old binary.
func (r *rustApp) build() Step {
	command := "cargo build --release"
	if r.lock != "" && !r.relocked {
		command += " --locked"
	}
	var packs []string
	for _, p := range r.programs {
		if p.pack != "" && !slices.Contains(packs, p.pack) {
			packs = append(packs, p.pack)
			command += " -p " + p.pack
		}
	}
	var files []string
	for _, p := range r.programs {
		files = append(files, "target/release/"+p.name)
	}
	update := ""
	if len(r.updated) > 0 {
		update = "cargo update -p " + strings.Join(r.updated, " -p ") + " && "
	}
	return compilation("find . -path ./target -prune -o -type f -exec touch {} + \\\n    && " + update + command).as(command).
		then(minor("Finding the built program", "install -D -t /result/out "+strings.Join(files, " ")))
}
