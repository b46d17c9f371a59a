package recipe

import (
	"testing"

	"paas/cluster"
)

const cargoLock = "version = 4\n\n[[package]]\nname = \"openssl-sys\"\nversion = \"0.9\"\n\n[[package]]\nname = \"prost-build\"\nversion = \"0.13\"\n"

func TestRustDockerfiles(t *testing.T) {
	dockerfiles(t, map[string]map[string]string{
		"rust": {"Cargo.toml": "[package]\nname = \"hello\"\n", "Cargo.lock": "version = 4\n", "src/main.rs": ""},
		"rust-axum": {"Cargo.toml": "[package]\nname = \"shop\"\n\n[[bin]]\nname = \"shop-web\"\npath = \"src/main.rs\"\n",
			"Cargo.lock": cargoLock, "src/main.rs": "", "src/bin/shop.rs": "",
			"templates/index.html": "", "rust-toolchain.toml": "[toolchain]\nchannel = \"nightly\"\n", ".sqlx/query.json": "{}"},
		"rust-rocket": {"Cargo.toml": "[package]\nname = \"hello\"\n", "Cargo.lock": "[[package]]\nname = \"rocket\"\n", "src/main.rs": ""},
		"rust-workspace": {"Cargo.toml": "[workspace]\nmembers = [\"crates/*\"]\n",
			"crates/web/Cargo.toml": "[package]\nname = \"web\"\n", "crates/web/src/main.rs": "",
			"crates/lib/Cargo.toml": "[package]\nname = \"lib\"\n", "crates/lib/src/lib.rs": ""},
		"rust-procfile": {"Cargo.toml": "[package]\nname = \"hello\"\n", "src/main.rs": "",
			"Procfile": "web: ./target/release/hello --port $PORT\n"},
	})
}

func TestRustRefusals(t *testing.T) {
	refusals(t, map[string]refused{
		"rust library": {map[string]string{"Cargo.toml": "[package]\nname = \"x\"\n", "src/lib.rs": ""},
			[]string{"no binary target", "src/main.rs"}},
		"rust, bad manifest": {map[string]string{"Cargo.toml": "[package]\nname = \n", "src/main.rs": ""}, []string{"Cargo.toml line 2"}},
		"rust ambiguous": {map[string]string{"Cargo.toml": "[package]\nname = \"x\"\n", "src/bin/a.rs": "",
			"src/bin/b/main.rs": ""}, []string{"a, b", "paas apps update --command 'a'"}},
	})
}

func TestRustCompilesIncrementallyUnlessTheAppTunesItsProfile(t *testing.T) {
	const incremental = "CARGO_PROFILE_RELEASE_INCREMENTAL=true CARGO_PROFILE_RELEASE_CODEGEN_UNITS=16"
	with := func(file, text string) tree {
		files := tree{"Cargo.toml": "[package]\nname = \"shop\"\n", "src/main.rs": "fn main() {}"}
		files[file] += text
		return files
	}
	checkPlans(t, map[string]planned{"older app": {with("Cargo.toml", ""), []string{"!CARGO_PROFILE"}}})
	checkPlansWith(t, cluster.ObservedSettings{Adapt: true}, map[string]planned{
		"workspace":       {with("Cargo.toml", "[workspace]\n"), []string{"!CARGO_PROFILE"}},
		"default profile": {with("Cargo.toml", "[profile.release]\nstrip = true\n"), []string{incremental}},
		"LTO":             {with("Cargo.toml", "[profile.release]\nlto = true\n"), []string{"!CARGO_PROFILE"}},
		"one unit":        {with("Cargo.toml", "[profile.release]\ncodegen-units = 1\n"), []string{"!CARGO_PROFILE"}},
		"turned off":      {with(".cargo/config.toml", "[build]\nincremental = false\n"), []string{"!CARGO_PROFILE"}},
	})
}
