package githost

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy"
)

// refUpdate is one line of what git is about to accept.
type refUpdate struct {
	Old  string `json:"old"`
	New  string `json:"new"`
	Name string `json:"name"`
}

// move is u as the state knows it.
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

// verdict says what to do with a push.
type verdict struct {
	refusal *cluster.Error
	deploy  *refUpdate // nil: nothing to deploy
	wish    pushWish
	notes   []string // for the pusher
}

// judge decides what a push means for app, whose repository is what record says: at most
// one deploy; everything else is stored, and said to be. If nothing is deployed, the last
// note is the command that deploys what was pushed.
func judge(app *cluster.App, record *cluster.Repository, updates []refUpdate, options []string) verdict {
	wish, refusal := wishOfPush(app.Name, options)
	if refusal != nil {
		return verdict{refusal: refusal}
	}
	v := verdict{wish: wish}
	next := "" // deploys the first of what is only stored
	store := func(source, text string, args ...any) {
		v.notes = append(v.notes, fmt.Sprintf(text, args...))
		if next == "" {
			next = source
		}
	}
	for i, u := range updates {
		if refusal := u.unfit(app); refusal != nil {
			return verdict{refusal: refusal}
		}
		branch, isBranch := strings.CutPrefix(u.Name, "refs/heads/")
		tag, isTag := strings.CutPrefix(u.Name, "refs/tags/")
		switch {
		case u.deletes():
		case isTag:
			store(sourceOf(tag, u.New)+"^{}", "Tag %s is stored, not deployed: %s deploys from %s", control.PlainLine(tag), app.Name, deployBranches(app))
		case !isBranch:
		case app.Deploys(branch) && v.deploy == nil:
			v.deploy = &updates[i]
		case app.Deploys(branch):
			store("", "Branch %s is stored, not deployed: one push makes one deploy", control.PlainLine(branch))
		default:
			store(sourceOf(branch, u.New), "Branch %s is stored, not deployed: %s deploys from %s", control.PlainLine(branch), app.Name, deployBranches(app))
		}
	}
	if v.deploy != nil {
		return v
	}
	if u := strayTag(app, record, updates); u != nil {
		branch := strings.TrimPrefix(u.Name, "refs/tags/")
		return verdict{refusal: tagForBranch(*u, branch).Because("the app has no branch %s yet, so git would make another tag of the one that you pushed, and call it %s", branch, branch)}
	}
	if next != "" {
		v.notes = append(v.notes, "hint: deploy it with: "+pushCommand(next, firstBranch(app)))
	}
	return v
}

// unfit returns the reason why u cannot be taken; nil if it can.
func (u refUpdate) unfit(app *cluster.App) *cluster.Error {
	if !deploy.HashRE().MatchString(u.Old) || !deploy.HashRE().MatchString(u.New) {
		return cluster.Invalid("push", "the push cannot be read")
	}
	var unfit *cluster.Error
	if errors.As(u.move().Validate(), &unfit) {
		return unfit
	}
	if branch, isBranch := strings.CutPrefix(u.Name, "refs/heads/"); isBranch && u.deletes() && app.Deploys(branch) {
		return cluster.Conflict("deploy_branch", "branch %s cannot be deleted", control.PlainLine(branch)).
			Because("app %s is deployed from it", app.Name).
			WithHint("to stop the app: paas scale web=0 -a " + string(app.Name))
	}
	return nil
}

// strayTag is a new tag that has the name of a branch which the app is deployed from and
// does not have yet; nil if there is none. git push paas v1.0:main makes one: git has to
// guess whether main is a branch or a tag, and takes it for what v1.0 is. The tag would
// make every later push to main ambiguous.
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

// tagForBranch refuses a tag that was pushed to a branch, and says how its commit gets there.
func tagForBranch(u refUpdate, branch string) *cluster.Error {
	return cluster.Conflict("tag_for_branch", "the push was not deployed").
		WithHint("push its commit: " + pushCommand(sourceOf("", u.New)+"^{}", branch))
}

// pushCommand brings source to a branch, whether that is there or not.
func pushCommand(source, branch string) string {
	if strings.HasSuffix(source, "^{}") { // quoted as every shell understands it; git cannot guess where a commit goes
		return fmt.Sprintf(`git push paas "%s:refs/heads/%s"`, source, branch)
	}
	return "git push paas " + source + ":" + branch
}

// wordRE are names that mean nothing else to any shell, nor to git push.
var wordRE = cluster.Pattern(`^[A-Za-z0-9][A-Za-z0-9._/-]*$`)

// sourceOf returns the name of a ref in a command: its hash if the name needs quotes.
func sourceOf(name, hash string) string {
	if wordRE().MatchString(name) {
		return name
	}
	return hash[:12]
}

// firstBranch is one that the app is deployed from.
func firstBranch(app *cluster.App) string {
	if app.DeployBranch != "" {
		return app.DeployBranch
	}
	return "main"
}

func deployBranches(app *cluster.App) string {
	if app.DeployBranch != "" {
		return app.DeployBranch
	}
	return "main and master"
}

// pushWish holds the wishes of git push -o: the same as flags of paas deploy.
type pushWish struct{ message, canary string }

// wishOfPush reads push options. An option that means nothing here is refused: a deploy
// without what it asks for is not what its pusher wants.
func wishOfPush(app cluster.AppName, options []string) (pushWish, *cluster.Error) {
	var w pushWish
	for _, option := range options {
		key, value, _ := strings.Cut(option, "=")
		var err error
		switch key {
		case "message":
			w.message, err = control.PlainLine(value), deploy.CheckDescription(value)
		case "canary":
			w.canary = value
			_, err = deploy.CanaryRequest(value, nil)
		default:
			e := cluster.Invalid("push_option", "push option %.60q is not known", control.PlainLine(key)).
				Because("there are message=TEXT and canary=SHARE, as in: git push -o canary=10%% paas %s", "main")
			if cluster.ValidateConfigKey(key) == nil && key == strings.ToUpper(key) {
				return w, e.WithHint("to set an environment variable: paas config set " + key + "=VALUE -a " + string(app))
			}
			return w, e.WithHint("push without it")
		}
		var refusal *cluster.Error
		if errors.As(err, &refusal) {
			return w, refusal
		}
	}
	return w, nil
}
