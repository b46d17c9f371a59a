package servertest

import (
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
)

// Browser returns an HTTP client with a cookie jar that trusts h's CA.
func (h *Host) Browser() *http.Client {
	jar, err := cookiejar.New(nil)
	if err != nil {
		h.T.Fatal(err)
	}
	transport := h.Transport()
	h.T.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport, Jar: jar, Timeout: LongEnough}
}

// DashboardUser submits the dashboard's forms to a real server.
type DashboardUser struct {
	*Host
	Web *http.Client
	Key string
}

// SignInToDashboard creates the owner, and signs in as that user.
func SignInToDashboard(h *Host) *DashboardUser { return h.SignInAs(h.Client, "Create the owner") }

// ReadPage returns the body at an address. The dashboard uses the cookie of web, and the API uses token.
func ReadPage(web *http.Client, address, token string) (string, error) {
	request, err := http.NewRequest(http.MethodGet, address, nil)
	if err != nil {
		return "", err
	}
	request.Header.Set("Authorization", "Bearer "+token)
	response, err := web.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return string(body), err
}

// HiddenField returns the value of a form field, or "" if the page has none of that name.
func HiddenField(page, name string) string {
	_, rest, _ := strings.Cut(page, `name="`+name+`" value="`)
	value, _, _ := strings.Cut(rest, `"`)
	return value
}

// Submit posts a form, and requires the page that it leads to to contain want, after the end of its task.
// fields alternate between names and values.
func (u *DashboardUser) Submit(path, want string, fields ...string) string {
	u.T.Helper()
	form := url.Values{"key": {u.Key}}
	for field := range slices.Chunk(fields, 2) {
		form.Add(field[0], field[1])
	}
	resp, err := u.Web.PostForm("https://"+u.Server.Addr().String()+path, form)
	if err != nil {
		u.T.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if id, isTask := strings.CutPrefix(resp.Request.URL.Path, "/tasks/"); isTask {
		u.AwaitTask(cluster.TaskID(id))
		page, failure := ReadPage(u.Web, resp.Request.URL.String(), "")
		body, err = []byte(page), failure
	}
	if _, main, _ := strings.Cut(string(body), "<main"); err != nil || !strings.Contains(main, want) {
		u.T.Fatalf("%s: status %d, %v; the page lacks %q:\n%.2500s", path, resp.StatusCode, err, want, main)
	}
	return string(body)
}

// Settle waits until an app has no deployment, and returns it.
func (u *DashboardUser) Settle(name cluster.AppName) (app *api.AppInfo) {
	u.T.Helper()
	u.Await("the deployment ends", func() bool { return u.Server.Store.State().ActiveDeployment(name) == nil })
	app, err := u.Client.App(u.T.Context(), name)
	if err != nil {
		u.T.Fatal(err)
	}
	return app
}

// SignInAs opens the dashboard with the rights of c, and requires its first page to contain want.
func (h *Host) SignInAs(c *api.Client, want string) *DashboardUser {
	link, err := c.CreateLoginLink(h.T.Context())
	if err != nil {
		h.T.Fatal(err)
	}
	u := &DashboardUser{Host: h, Web: h.Browser()}
	_, token, _ := strings.Cut(link.URL, "token=")
	u.Submit("/enter", want, "token", token)
	page, err := ReadPage(u.Web, "https://"+h.Server.Addr().String()+"/account", "")
	if u.Key = HiddenField(page, "key"); err != nil || u.Key == "" {
		h.T.Fatalf("the account page has no form: %v", err)
	}
	return u
}
