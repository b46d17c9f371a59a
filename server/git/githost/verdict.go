package githost

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"paas/cluster"
	"paas/cluster/format"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/deploy/releaseplan"
)

// refUpdate is one line of the pre-receive hook's input.
type refUpdate struct {
	Old  string `json:"old"`
	New  string `json:"new"`
	Name string `json:"name"`
}

// move converts u to a cluster.RefMove.
func (u refUpdate) move() cluster.RefMove {
	m := cluster.RefMove{Name: u.Name, Old: u.Old, New: u.New}
	if u.deletes() {
		m.New = ""
	}
	if strings.Trim(u.Old, "0") == "" {
		m.Old = ""
	}
	return m
}

func (u refUpdate) deletes() bool { return strings.Trim(u.New, "0") == "" }

// verdict is the decision about a push.
type verdict struct {
	refusal *cluster.Error
	deploy  *refUpdate // nil: nothing to deploy
	options deployOptions
	notes   []string // for the pusher
}

// decidePush decides about a push to app, whose refs are in record. It deploys at most one update, and stores the others
// with a note. If nothing is deployed, the last note is the command that deploys the pushed commit.
func decidePush(app *cluster.App, record *cluster.Repository, updates []refUpdate, options []string) verdict {
	unit := cluster.UnitOfRepository(app.Name)
	wish, refusal := parsePushOptions(app.Name, options)
	if unit.Project != "" {
		wish, refusal = parseProjectOptions(options)
	}
	if refusal != nil {
		return verdict{refusal: refusal}
	}
	v := verdict{options: wish}
	next := "" // the command that deploys the first stored ref
	store := func(source, text string, args ...any) {
		v.notes = append(v.notes, fmt.Sprintf(text, args...))
		next = cmp.Or(next, source)
	}
	for i, u := range updates {
		if refusal := u.validate(app, record, updates); refusal != nil {
			return verdict{refusal: refusal}
		}
		branch, isBranch := strings.CutPrefix(u.Name, "refs/heads/")
		tag, isTag := strings.CutPrefix(u.Name, "refs/tags/")
		switch {
		case u.deletes():
		case isTag:
			store(sourceOf(tag, u.New)+"^{}", "Tag %s is stored, not deployed: %s deploys from %s", control.PlainLine(tag),
				unit.Name(), deployBranches(app))
		case !isBranch:
		case app.Deploys(branch) && v.deploy == nil:
			v.deploy = &updates[i]
		case app.Deploys(branch):
			store("", "Branch %s is stored, not deployed: a push deploys only one branch", control.PlainLine(branch))
		case app.Source == nil && app.Reviews.Find(cluster.BranchReview(branch)) != nil:
			store("", "Branch %s is being deployed to its review app; see: paas reviews -a %s", control.PlainLine(branch), app.Name)
		default:
			store(sourceOf(branch, u.New), "Branch %s is stored, not deployed: %s deploys from %s", control.PlainLine(branch),
				unit.Name(), deployBranches(app))
		}
	}
	if v.deploy != nil {
		return v
	}
	if u := strayTag(app, record, updates); u != nil {
		branch := strings.TrimPrefix(u.Name, "refs/tags/")
		return verdict{refusal: tagForBranch(*u, branch).
			Because("the app has no branch %s yet, so git would store the pushed tag as another tag named %s",
				branch, branch)}
	}
	if next != "" {
		v.notes = append(v.notes, "hint: deploy it with: "+pushCommand(next, firstBranch(app)))
	}
	return v
}

// validate returns the reason for refusing u, or nil.
func (u refUpdate) validate(app *cluster.App, record *cluster.Repository, all []refUpdate) *cluster.Error {
	if !deploy.HashRE().MatchString(u.Old) || !deploy.HashRE().MatchString(u.New) {
		return cluster.Invalid("push", "the push is malformed")
	}
	if unfit, ok := errors.AsType[*cluster.Error](u.move().Validate()); ok {
		return unfit
	}
	if branch, isBranch := strings.CutPrefix(u.Name, "refs/heads/"); isBranch && u.deletes() && app.Deploys(branch) &&
		!hasOtherDeployBranch(app, record, all) {
		unit := cluster.UnitOfRepository(app.Name)
		refusal := cluster.Conflict("deploy_branch", "branch %s cannot be deleted", control.PlainLine(branch)).
			Because("%s is deployed from it", unit)
		if unit.Project != "" {
			return refusal.WithFix("to remove the project", "paas projects destroy %s", unit.Name())
		}
		return refusal.WithFix("to stop the app", "paas scale web=0 -a %s", app.Name)
	}
	return nil
}

// hasOtherDeployBranch reports whether main or master deploys the app and remains after a push, so that the other can go.
func hasOtherDeployBranch(app *cluster.App, record *cluster.Repository, updates []refUpdate) bool {
	return app.DeployBranch == "" && slices.ContainsFunc([]string{"refs/heads/main", "refs/heads/master"}, func(name string) bool {
		if i := slices.IndexFunc(updates, func(u refUpdate) bool { return u.Name == name }); i >= 0 {
			return !updates[i].deletes()
		}
		return record.Hash(name) != ""
	})
}

// strayTag returns a new tag with the name of a deploy branch that does not exist yet, or nil. "git push paas
// v1.0:main" creates one, because git assumes that main is a tag like v1.0. It would make every later push to main
// ambiguous.
func strayTag(app *cluster.App, record *cluster.Repository, updates []refUpdate) *refUpdate {
	i := slices.IndexFunc(updates, func(u refUpdate) bool {
		name, isTag := strings.CutPrefix(u.Name, "refs/tags/")
		return isTag && !u.deletes() && u.move().Old == "" && app.Deploys(name) && record.Hash("refs/heads/"+name) == ""
	})
	if i < 0 {
		return nil
	}
	return &updates[i]
}

// tagForBranch refuses a tag that was pushed to a branch, with the command that pushes its commit.
func tagForBranch(u refUpdate, branch string) *cluster.Error {
	return cluster.Conflict("tag_for_branch", "the push was not deployed").
		WithHint("push its commit: " + pushCommand(sourceOf("", u.New)+"^{}", branch))
}

// pushCommand returns the command that pushes source to a branch, which need not exist.
func pushCommand(source, branch string) string {
	if !wordRE().MatchString(branch) {
		return "git push paas " + format.ShellQuote(source+":refs/heads/"+branch)
	}
	if strings.HasSuffix(source, "^{}") { // quoted for every shell; git cannot infer the ref type for a commit
		return fmt.Sprintf(`git push paas "%s:refs/heads/%s"`, source, branch)
	}
	return "git push paas " + source + ":" + branch
}

// wordRE matches names that need no quoting for a shell or for git push.
var wordRE = cluster.Pattern(`^[A-Za-z0-9][A-Za-z0-9._/-]*$`)

// sourceOf returns the name of a ref in a command: its hash if the name needs quotes.
func sourceOf(name, hash string) string {
	if wordRE().MatchString(name) {
		return name
	}
	return hash[:12]
}

// firstBranch returns a branch that the app is deployed from.
func firstBranch(app *cluster.App) string {
	return cmp.Or(app.DeployBranch, "main")
}

func deployBranches(app *cluster.App) string {
	return cmp.Or(app.DeployBranch, "main and master")
}

// deployOptions holds the options of git push -o, which match flags of paas deploy.
type deployOptions struct {
	message, canary string
	noTest          bool
	// approval is the ID of an approved plan. It is the only option of a project.
	approval string
}

// verboseOption is the push option that shows all progress. It changes nothing else.
const verboseOption = "verbose"

// parsePushOptions parses push options. It refuses unknown ones rather than deploy without them.
func parsePushOptions(app cluster.AppName, options []string) (deployOptions, *cluster.Error) {
	var w deployOptions
	for _, option := range options {
		key, value, _ := strings.Cut(option, "=")
		var err error
		switch key {
		case "message":
			w.message, err = control.PlainLine(value), releaseplan.CheckDescription(value)
		case "canary":
			w.canary = value
			_, err = releaseplan.CanaryRequest(value, nil)
		case verboseOption:
			if option != key {
				err = cluster.Invalid("push_option", "push option verbose takes no value").WithHint("use: git push -o verbose paas main")
			}
		case "no-test":
			w.noTest = true
			if option != key {
				err = cluster.Invalid("push_option", "push option no-test takes no value").WithHint("use: git push -o no-test paas main")
			}
		default:
			e := cluster.Invalid("push_option", "unknown push option %.60q", control.PlainLine(key)).
				Because("the options are message=TEXT, canary=PERCENT, no-test and verbose, as in: git push -o canary=10%% paas %s", "main")
			if cluster.ValidateConfigKey(key) == nil && key == strings.ToUpper(key) {
				return w, e.WithFix("to set an environment variable", "paas config set %s -a %s", key, app)
			}
			return w, e.WithHint("push without it")
		}
		if refusal, ok := errors.AsType[*cluster.Error](err); ok {
			return w, refusal
		}
	}
	return w, nil
}
