package registries

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"paas/builder"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/outgoing"
)

const (
	dialTimeout = 10 * time.Second
	// maxTagPages limits a list to 50,000 tags. The largest official images have about 10,000.
	maxTagPages, tagsPerPage = 50, 1000
	// manifestTypes are those that Docker accepts, so that a tag has the digest that a pull reports.
	manifestTypes = "application/vnd.oci.image.index.v1+json, application/vnd.docker.distribution.manifest.list.v2+json, " +
		"application/vnd.oci.image.manifest.v1+json, application/vnd.docker.distribution.manifest.v2+json"
)

// The failures of a Reader that callers tell apart.
var (
	ErrNotFound    = errors.New("the registry does not have the image")
	ErrRateLimited = errors.New("the registry's rate limit was reached")
	ErrTooManyTags = fmt.Errorf("the registry lists more than %d pages of tags", maxTagPages)
)

var (
	digestRE    = cluster.Pattern(`^sha256:[0-9a-f]{64}$`)
	parameterRE = cluster.Pattern(`([a-z]+)="([^"]*)"`)
	nextPageRE  = cluster.Pattern(`<([^>]+)>\s*;\s*rel="?next"?`)
)

// Reader reads the tags of one repository with the OCI distribution API. It downloads no image. Its errors are fit for users,
// and quote no response body. It is not safe for concurrent use.
type Reader struct {
	base          url.URL // https://HOST/v2/PATH/
	path          string
	login         builder.Login
	client        *http.Client
	authorization string
}

// OpenReader returns a Reader for the repository of image, with the login and the restrictions of app's builds.
func OpenReader(ctx context.Context, p *control.Plane, app *cluster.App, image string) (*Reader, error) {
	repository := builder.RepositoryName(image)
	if repository == "" {
		return nil, errors.New("the image has no repository")
	}
	logins, err := LoginsFor(p, p.Store.State(), app.Name)
	if err != nil {
		return nil, err
	}
	if err := PullCheck(p, app, logins)(ctx, repository); err != nil {
		return nil, err
	}
	r := newReader(repository, p.Guard(true), p.Guard(false))
	for _, l := range logins {
		if l.Registry.Contains(repository) {
			r.login, err = NewECR(p).Exchange(ctx, l)
			break
		}
	}
	return r, err
}

// newReader uses the guard own for the registry's host, and others for the hosts to which it refers.
func newReader(repository string, own, others outgoing.Guard) *Reader {
	host, path, _ := strings.Cut(repository, "/")
	if host == string(cluster.DockerHub) {
		host = "registry-1.docker.io"
	}
	transport := func(g outgoing.Guard) http.RoundTripper {
		return g.Transport(&http.Transport{DisableKeepAlives: true}, dialTimeout)
	}
	return &Reader{base: url.URL{Scheme: "https", Host: host, Path: "/v2/" + path + "/"}, path: path,
		client: &http.Client{Transport: hostTransport{host, transport(own), transport(others)}}}
}

// hostTransport chooses the guard of a request. Like Docker, it allows plain HTTP only to a registry on loopback.
type hostTransport struct {
	host        string
	own, others http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (t hostTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	switch own := r.URL.Host == t.host; {
	case r.URL.Scheme != "https" && (!own || !onLoopback(r.URL)):
		return nil, errors.New("the registry refers to a URL without HTTPS")
	case own:
		return t.own.RoundTrip(r)
	}
	return t.others.RoundTrip(r)
}

func onLoopback(u *url.URL) bool {
	ip, err := netip.ParseAddr(u.Hostname())
	return u.Hostname() == "localhost" || err == nil && ip.IsLoopback()
}

// Digest returns the digest that a tag has now. It uses HEAD where it can, which Docker Hub does not count as a pull.
func (r *Reader) Digest(ctx context.Context, tag string) (string, error) {
	at := &url.URL{Path: "manifests/" + tag}
	header, _, err := r.request(ctx, http.MethodHead, at)
	if digest := header.Get("Docker-Content-Digest"); err != nil || digestRE().MatchString(digest) {
		return digest, err
	}
	_, manifest, err := r.request(ctx, http.MethodGet, at)
	return fmt.Sprintf("sha256:%x", sha256.Sum256(manifest)), err
}

// Tags returns all tags of the repository, unchecked.
func (r *Reader) Tags(ctx context.Context) (all []string, err error) {
	at := &url.URL{Path: "tags/list", RawQuery: fmt.Sprint("n=", tagsPerPage)}
	for range maxTagPages {
		header, body, err := r.request(ctx, http.MethodGet, at)
		if err != nil {
			return nil, err
		}
		var page struct{ Tags []string }
		if json.Unmarshal(body, &page) != nil {
			return nil, errors.New("the registry's list of tags is not valid")
		}
		all = append(all, page.Tags...)
		link := nextPageRE().FindStringSubmatch(header.Get("Link"))
		if link == nil {
			return all, nil
		}
		next, err := url.Parse(link[1])
		if err != nil {
			return nil, errors.New("the registry's link to further tags is not valid")
		}
		at.RawQuery = next.RawQuery // the credentials go to no other host or path
	}
	return nil, ErrTooManyTags
}

// request sends a request below the repository's URL, and logs in if the registry asks for that.
func (r *Reader) request(ctx context.Context, method string, at *url.URL) (http.Header, []byte, error) {
	send := func() (*http.Response, []byte, error) {
		return r.send(ctx, method, r.base.ResolveReference(at), r.authorization)
	}
	res, body, err := send()
	if err != nil && r.base.Scheme == "https" && r.authorization == "" && onLoopback(&r.base) {
		r.base.Scheme = "http"
		res, body, err = send()
	}
	if err == nil && res.StatusCode == http.StatusUnauthorized {
		if err = r.authorize(ctx, res.Header.Get("WWW-Authenticate")); err == nil {
			res, body, err = send()
		}
	}
	if err != nil {
		return nil, nil, err
	}
	return res.Header, body, r.statusError(res.StatusCode)
}

func (r *Reader) send(ctx context.Context, method string, to *url.URL, authorization string) (*http.Response, []byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, to.String(), nil)
	if err != nil {
		return nil, nil, err
	}
	req.Header.Set("Accept", manifestTypes+", application/json")
	if authorization != "" {
		req.Header.Set("Authorization", authorization)
	}
	res, err := r.client.Do(req)
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return nil, nil, fmt.Errorf("cannot reach %s: %s", outgoing.Excerpt(to.Host), outgoing.Excerpt(failed.Err.Error()))
	} else if err != nil {
		return nil, nil, err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(io.LimitReader(res.Body, cluster.MaxManifestBytes+1))
	if len(body) > cluster.MaxManifestBytes {
		err = errors.New("the registry's response is too large")
	}
	return res, body, err
}

// authorize responds to a Basic or Bearer challenge.
func (r *Reader) authorize(ctx context.Context, challenge string) error {
	basic := ""
	if r.login.Username != "" {
		basic = "Basic " + base64.StdEncoding.EncodeToString([]byte(r.login.Username+":"+r.login.Password.Reveal()))
	}
	if scheme, _, _ := strings.Cut(challenge, " "); !strings.EqualFold(scheme, "Bearer") {
		r.authorization = basic
		return nil
	}
	parameters := map[string]string{}
	for _, m := range parameterRE().FindAllStringSubmatch(challenge, -1) {
		parameters[m[1]] = m[2]
	}
	realm, err := url.Parse(parameters["realm"])
	if err != nil || realm.Host == "" {
		return errors.New("the registry names no valid token server")
	}
	query := realm.Query()
	query.Set("scope", "repository:"+r.path+":pull")
	if parameters["service"] != "" {
		query.Set("service", parameters["service"])
	}
	realm.RawQuery = query.Encode()
	res, body, err := r.send(ctx, http.MethodGet, realm, basic)
	if err != nil {
		return err
	}
	var issued struct {
		Token       string
		AccessToken string `json:"access_token"`
	}
	if json.Unmarshal(body, &issued) != nil || issued.Token+issued.AccessToken == "" {
		if res.StatusCode != http.StatusOK && res.StatusCode != http.StatusNotFound {
			return r.statusError(res.StatusCode)
		}
		return errors.New("the registry issued no token")
	}
	r.authorization = "Bearer " + cmp.Or(issued.Token, issued.AccessToken)
	return nil
}

func (r *Reader) statusError(status int) error {
	denied := status == http.StatusUnauthorized || status == http.StatusForbidden
	switch {
	case status == http.StatusOK:
		return nil
	case status == http.StatusNotFound:
		return ErrNotFound
	case status == http.StatusTooManyRequests:
		return ErrRateLimited
	case denied && r.login.Username != "":
		return fmt.Errorf("the registry denies access to user %s; renew the login with paas registry login", r.login.Username)
	case denied:
		return errors.New("the image is private or does not exist; add a login with paas registry login")
	}
	return fmt.Errorf("the registry responded with HTTP %d", status)
}
