package herokutest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	// Token is the only token that the API accepts.
	Token = "heroku-s3cr3t-token"
	// pageSize is the API's default.
	pageSize = 200
	// refillTime is the time in which an account regains one of its 4,500 requests per hour.
	refillTime = time.Hour / 4500
)

// Object is a resource.
type Object = map[string]any

// API serves one app, whose name is shop.
type API struct {
	// Resources has the response to each path: an Object, or a []Object for a list.
	Resources map[string]any

	mu        sync.Mutex
	remaining int       // guarded by mu
	refilled  time.Time // guarded by mu
}

func id(n int) string { return fmt.Sprintf("01234567-89ab-cdef-0123-%012d", n) }

func named(name string) Object { return Object{"id": id(0), "name": name} }

// New returns an app with web and worker dynos, Postgres and Redis at the given URLs, other add-ons, and some custom
// domains. Its account may send remaining requests before it reaches the rate limit.
func New(postgresURL, redisURL string, domains, remaining int) *API {
	formation := func(n int, kind, size string, quantity int) Object {
		return Object{"id": id(n), "app": named("shop"), "type": kind, "size": size, "quantity": quantity, "command": "bin/" + kind}
	}
	addon := func(n int, service, plan string, variables ...string) Object {
		return Object{"id": id(n), "name": service + "-" + strconv.Itoa(n), "app": named("shop"), "addon_service": named(service),
			"plan": named(service + ":" + plan), "config_vars": append([]string{}, variables...), "state": "provisioned"}
	}
	hosts := []Object{{"id": id(0), "hostname": "shop-1a2b3c.herokuapp.com", "kind": "heroku", "cname": nil}}
	for n := 1; n <= domains; n++ {
		hosts = append(hosts, Object{"id": id(n), "hostname": fmt.Sprintf("shop%d.example.com", n), "kind": "custom", "cname": "x.herokudns.com"})
	}
	return &API{remaining: remaining, refilled: time.Now(), Resources: map[string]any{
		"/apps/shop": Object{"id": id(0), "name": "shop", "stack": named("heroku-24"), "internal_routing": nil, "maintenance": false},
		"/apps/shop/config-vars": Object{"DATABASE_URL": postgresURL, "HEROKU_POSTGRESQL_RED_URL": postgresURL, "REDIS_URL": redisURL,
			"SECRET_KEY_BASE": "base-s3cr3t\n$line", "MAILGUN_API_KEY": "mail-s3cr3t", "HEROKU_APP_ID": id(0), "UNSET": nil},
		"/apps/shop/formation": []Object{formation(1, "web", "Standard-1X", 2), formation(2, "worker", "Standard-2X", 3), formation(3, "release", "Standard-1X", 0)},
		"/dyno-sizes":          []Object{{"id": id(1), "name": "Standard-1X", "memory": 0.5}, {"id": id(2), "name": "Standard-2X", "memory": 1.0}},
		"/apps/shop/domains":   hosts,
		"/apps/shop/addons": []Object{addon(1, "heroku-redis", "mini", "REDIS_URL"),
			addon(2, "heroku-postgresql", "essential-0", "DATABASE_URL", "HEROKU_POSTGRESQL_RED_URL"),
			addon(3, "mailgun", "starter", "MAILGUN_API_KEY"), addon(4, "scheduler", "standard")},
		"/apps/shop/buildpack-installations": []Object{{"ordinal": 0, "buildpack": Object{"name": "heroku/ruby", "url": "heroku/ruby"}},
			{"ordinal": 1, "buildpack": Object{"url": "https://ann:git-s3cr3t@git.example.com/pack"}}},
		"/apps/shop/log-drains": []Object{{"id": id(1), "url": "https://drain-s3cr3t@logs.example.com"}},
	}}
}

// take uses up one request of the account, and returns how many are left.
func (a *API) take() (left int, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	regained := time.Since(a.refilled) / refillTime
	a.remaining, a.refilled = a.remaining+int(regained), a.refilled.Add(regained*refillTime)
	if ok = a.remaining > 0; ok {
		a.remaining--
	}
	return a.remaining, ok
}

func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	respond := func(status int, body any) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(body) // the client has left
	}
	left, allowed := a.take()
	w.Header().Set("RateLimit-Remaining", strconv.Itoa(left))
	resource := a.Resources[r.URL.Path]
	all, isList := resource.([]Object)
	switch {
	case r.Header.Get("Accept") != "application/vnd.heroku+json; version=3":
		respond(http.StatusNotAcceptable, Object{"id": "not_acceptable", "message": "Ask for version 3."})
	case r.Header.Get("Authorization") != "Bearer "+Token:
		respond(http.StatusUnauthorized, Object{"id": "unauthorized", "message": "The token is not valid."})
	case !allowed:
		respond(http.StatusTooManyRequests, Object{"id": "rate_limit", "message": "The account has reached its limit."})
	case r.Method != http.MethodGet || resource == nil:
		respond(http.StatusNotFound, Object{"id": "not_found", "message": "There is no such resource."})
	case !isList:
		respond(http.StatusOK, resource)
	default:
		page, next := pageOf(all, r.Header.Get("Range"))
		w.Header().Set("Accept-Ranges", "id")
		if next == "" {
			respond(http.StatusOK, page)
			return
		}
		w.Header().Set("Next-Range", next)
		respond(http.StatusPartialContent, page)
	}
}

// pageOf returns the page that a header such as "id ]ID..; max=200" selects, and the range of the next one or "".
func pageOf(all []Object, header string) (page []Object, next string) {
	after, _, _ := strings.Cut(strings.TrimPrefix(header, "id ]"), "..")
	for i, o := range all {
		if after != "" && o["id"] == after {
			all = all[i+1:]
			break
		}
	}
	if len(all) <= pageSize {
		return all, ""
	}
	return all[:pageSize], fmt.Sprintf("id ]%s..; max=%d", all[pageSize-1]["id"], pageSize)
}
