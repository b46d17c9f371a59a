package recipe

import (
	"strings"

	"paas/cluster"
)

const (
	pipInstall        = "pip install -r requirements.txt"
	createEnvironment = "python3 -m venv /venv"
	// createEnvironmentWithUV downloads uv meanwhile, if it can. Without a cache mount, all apps share the step.
	createEnvironmentWithUV = "python3 -m pip install --no-cache-dir --disable-pip-version-check --retries 1 " +
		"--target /uv 'uv==0.14.*' >/dev/null 2>&1 & \\\n    " +
		createEnvironment + " && wait"
)

// checkLikePip fails if pip may have had another result: if a package excludes this version of Python, because uv ignores upper
// bounds, or if packages overwrite each other's files, because uv installs them in no fixed order.
const checkLikePip = `python -c 'import importlib.metadata as m, platform; from pip._vendor.packaging.specifiers import SpecifierSet; \
          found = list(m.distributions()); \
          assert all(platform.python_version() in SpecifierSet(d.metadata.get("Requires-Python", "")) for d in found); \
          files = {tuple(line.split(",")[:2]) for d in found for line in d.read_text("RECORD").splitlines()}; \
          assert len(files) == len(dict(files))'`

// uvAttempt ends its step if uv has installed requirements.txt. uv does not read pip's settings. After a failure, pip starts
// from nothing, and only its output is shown.
const uvAttempt = `if [ -x /uv/bin/uv ] && [ ! -e /etc/pip.conf ] && ! env | grep -v ^PIP_CERT= | grep -q ^PIP_; then \
      export UV_NO_CONFIG=1 UV_PYTHON=/venv/bin/python UV_LINK_MODE=copy; \
      /uv/bin/uv pip install --compile-bytecode -r requirements.txt >/tmp/uv.log 2>&1 \
        && ` + checkLikePip + ` 2>/dev/null \
        && exec cat /tmp/uv.log; \
      PATH=${PATH#/venv/bin:} python3 -m venv --clear /venv; \
    fi`

// tryingUV returns an installation with pip in which uv has the first attempt. It takes a third of the time.
func tryingUV(s Step) Step {
	s.Script = strings.Replace(s.Script, pipInstall, "{ "+uvAttempt+"; "+pipInstall+"; }", 1)
	s.Tools = "uv or pip"
	return s
}

var hashOrFileRE = cluster.Pattern(`--hash|\.(whl|zip|tar|tgz)\b`)

// namesOnlyPackages reports whether requirements have no options, hashes, paths or URLs, which uv may treat differently than pip.
func namesOnlyPackages(requirements string) bool {
	for line := range strings.Lines(requirements) {
		line = strings.TrimSpace(pythonCommentRE().ReplaceAllString(line, ""))
		if line != "" && (!plainRequirementRE().MatchString(line) || hashOrFileRE().MatchString(line)) {
			return false
		}
	}
	return true
}
