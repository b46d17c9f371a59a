package forge

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"paas/cluster"
)

// Access is what the author of a pull request may do in a repository.
type Access uint8

// The kinds of access. AccessUnknown comes with an error.
const (
	AccessUnknown Access = iota
	AccessRead           // at most
	AccessBot            // the author is a bot, whatever it may do
	AccessWrite
)

// ErrNoToken is the error of a request that no forge accepts from an anonymous caller.
var ErrNoToken = errors.New("the request needs a token")

// gitlabDeveloper is the lowest access level of GitLab that can push.
const gitlabDeveloper = 30

// AuthorAccess asks for the access of a pull request's author, including what teams and groups grant. Gitea and Forgejo
// tell it only to the administrators of the repository, and to the author.
func (c *Client) AuthorAccess(ctx context.Context, pr PullRequest) (Access, error) {
	switch {
	case pr.Bot:
		return AccessBot, nil
	case pr.Author == "": // a deleted account
		return AccessRead, nil
	case c.token == "":
		return AccessUnknown, ErrNoToken
	}
	read := c.collaboratorAccess
	if c.kind == cluster.ForgeGitLab {
		read = c.memberAccess
	}
	access, err := read(ctx, pr)
	if HasStatus(err, http.StatusNotFound) {
		return AccessRead, nil
	} else if err != nil {
		return AccessUnknown, fmt.Errorf("read the author's permission: %w", err)
	}
	return access, nil
}

// collaboratorAccess asks GitHub or Gitea. GitHub reports the role maintain as write, and triage as read.
func (c *Client) collaboratorAccess(ctx context.Context, pr PullRequest) (Access, error) {
	var found struct{ Permission string }
	_, err := c.do(ctx, http.MethodGet, "/collaborators/"+url.PathEscape(pr.Author)+"/permission", nil, &found)
	if writes(found.Permission) {
		return AccessWrite, err
	}
	if err == nil && c.kind == cluster.ForgeGitea {
		return c.teamAccess(ctx, pr)
	}
	return AccessRead, err
}

// teamAccess looks for the author in Gitea's teams that can push. A user's permission omits what a team grants for only
// some parts of a repository.
func (c *Client) teamAccess(ctx context.Context, pr PullRequest) (Access, error) {
	var teams []struct {
		ID    int64
		Units map[string]string `json:"units_map"`
	}
	_, failure := c.do(ctx, http.MethodGet, "/teams", nil, &teams)
	if HasStatus(failure, http.StatusMethodNotAllowed) { // no organization owns the repository
		return AccessRead, nil
	}
	for _, team := range teams {
		if !writes(team.Units["repo.code"]) {
			continue
		}
		member := fmt.Sprintf("/teams/%d/members/%s", team.ID, url.PathEscape(pr.Author))
		if _, err := c.above(3).do(ctx, http.MethodGet, member, nil, nil); err == nil { // repos/OWNER/NAME
			return AccessWrite, nil
		} else if !HasStatus(err, http.StatusNotFound) {
			failure = err
		}
	}
	return AccessRead, failure
}

func writes(permission string) bool {
	return slices.Contains([]string{"write", "admin", "owner"}, permission)
}

// above returns a client for the URL that is some path segments above the repository's.
func (c *Client) above(segments int) *Client {
	up, parts := *c, strings.Split(c.base, "/")
	up.base = strings.Join(parts[:len(parts)-segments], "/")
	return &up
}

// memberAccess asks GitLab, where access tokens and service accounts are members too. Only the user's record tells them
// from users.
func (c *Client) memberAccess(ctx context.Context, pr PullRequest) (Access, error) {
	var member struct {
		Level int `json:"access_level"`
		State string
	}
	_, err := c.do(ctx, http.MethodGet, fmt.Sprintf("/members/all/%d", pr.AuthorID), nil, &member)
	if err != nil || member.Level < gitlabDeveloper || member.State != "active" {
		return AccessRead, err
	}
	instance := c.above(2) // projects/PATH
	var user struct{ Bot bool }
	_, err = instance.do(ctx, http.MethodGet, fmt.Sprintf("/users/%d", pr.AuthorID), nil, &user)
	if user.Bot {
		return AccessBot, err
	}
	return AccessWrite, err
}
