package builder

import (
	"fmt"
	"strconv"
	"strings"

	"paas/builder/detect"
	"paas/builder/plain"
	"paas/builder/recipe"
	"paas/builder/source"
	"paas/cluster"
	"paas/cluster/cause"
	"paas/cluster/format"
	"paas/cluster/setting"
)

// exitCodeRE matches how both builders say that the command of a step has ended.
var exitCodeRE = cluster.Pattern(`code: ([0-9]+)\s*$`)

// killedCode is the exit code of a command that SIGKILL has ended.
const killedCode = 137

// exitCode returns that of the command which has failed, or 0 if the error has another cause.
func (e *engineError) exitCode() int {
	m := exitCodeRE().FindStringSubmatch(e.text)
	if m == nil {
		return 0
	}
	code, _ := strconv.Atoi(m[1]) // 0 if it is out of range
	return code
}

// culprit returns the part of a generated step whose command has failed. ok is false for any other error.
func (e *engineError) culprit() (s recipe.Step, ok bool) {
	switch code := e.exitCode(); {
	case code == 0 || e.step == nil || e.step.Script == "":
		return s, false
	case code == recipe.ThenExitCode && e.step.Then != nil:
		return *e.step.Then, true
	}
	return e.step.Step, true
}

// excerpt returns the telling lines of the step that has failed, or nil. A step that was killed had no chance to tell.
func (e *engineError) excerpt() *cluster.Excerpt {
	if code := e.exitCode(); e.step == nil || code == 0 || code == killedCode {
		return nil
	}
	return cause.Find(e.step.lines)
}

// buildFailed returns the error for users.
func (j *job) buildFailed(e *engineError) error {
	if engineOutOfSpace(e) {
		return source.DiskFull("cannot build", e)
	}
	failed := detect.Failed("build", "the build failed").Wrap(e)
	if reason, fix := j.explainMissing(e.text); reason != "" {
		return failed.Because("%s", reason).WithFixes(fix)
	}
	failed = failed.Because("%s", j.failureReason(e)).WithExcerpt(e.excerpt())
	if fix := j.buildFix(e); fix.Text != "" {
		return failed.WithFixes(fix)
	}
	return failed
}

// failureReason names the step that has failed, and how it ended. It never quotes a script of paas.
func (j *job) failureReason(e *engineError) string {
	reason := plain.Line(strings.ReplaceAll(plainBuildError(j.masker.Replace(e.text)), "\n", "; "))
	if s, ok := e.culprit(); ok && s.Command != "" {
		reason = fmt.Sprintf("%s exited with code %d", s.Command, e.exitCode())
	} else if ok {
		reason = fmt.Sprintf("the step %q failed", s.Title)
	}
	switch limit := format.Bytes(e.memoryBytes); {
	case e.thrashed:
		return fmt.Sprintf("the build ran out of memory (%s shared by all builds on this node); it was stopped after a minute of thrashing", limit)
	case e.exitCode() == killedCode && e.outOfMemory:
		return fmt.Sprintf("the build ran out of memory (%s shared by all builds on this node); %s", limit, reason)
	case e.exitCode() == killedCode:
		return "the build was killed, probably because its node ran out of memory; " + reason
	case e.outOfMemory: // it may have caught the death of a child, or failed for another reason
		return fmt.Sprintf("%s (a process ran out of the %s of memory that all builds on this node share)", reason, limit)
	}
	return reason
}

// buildFix returns the advice for a failed build. It has no text if the excerpt is enough.
func (j *job) buildFix(e *engineError) cluster.Fix {
	if e.exitCode() == 0 && strings.Contains(e.text, "docker/dockerfile") {
		return cluster.Fix{Text: "Docker cannot pull the image in the Dockerfile's # syntax line; try again later, or remove the line"}
	}
	if e.thrashed || e.outOfMemory && (e.exitCode() == killedCode || cause.IsOutOfMemory(e.excerpt())) {
		return moreMemory(e)
	}
	if cause.IsOutOfMemory(e.excerpt()) {
		return cluster.Details("the program has reached its own limit of memory", "paas help build memory")
	}
	if j.lacksHistory(e) {
		return j.historyFix()
	}
	for _, host := range j.req.LinkHosts {
		if strings.Contains(j.out.recent(), host) {
			return cluster.NewFix("move that step to the release command", "paas help release command").
				After("builds cannot connect to linked apps and databases such as %s", host)
		}
	}
	if j.recipe == nil && e.step != nil && recipe.NpmRejectsLock(strings.Join(e.step.lines, "\n")) {
		return cluster.Fix{Text: "npm ci needs a package-lock.json that matches package.json; commit one and COPY it before that step, " +
			"or replace `npm ci` with `npm install` in " + j.found.Dockerfile}
	}
	if s, ok := e.culprit(); ok && s.Kind == recipe.Housekeeping {
		return cluster.NewFix("this step belongs to paas, so the app is probably not at fault; check the node", "paas doctor")
	}
	if s, ok := e.culprit(); ok && s.Installs() {
		if fix, ok := j.withheldFix(e.step); ok {
			return fix
		}
		return j.recipe.InstallationFix(strings.Join(e.step.lines, "\n"))
	}
	if _, ok := e.culprit(); ok {
		return recipe.CompilationFix(strings.Join(e.step.lines, "\n"))
	}
	return cluster.Fix{}
}

// moreMemory offers twice the limit, if that leaves a quarter of the node's memory to the apps.
func moreMemory(e *engineError) cluster.Fix {
	more := 2 * e.memoryBytes
	if more == 0 || more > e.nodeBytes/4*3 {
		return cluster.Fix{Text: "make the build use less memory, or build on a larger node"}
	}
	return cluster.NewFix("give builds more memory, and deploy again", "paas settings set %s=%dM", setting.BuildMemory, more>>20)
}
