package webtest

import (
	"net/http"
	"net/url"

	"paas/ui/web"
)

// Post returns a visit that submits form. It has no API client.
func Post(form url.Values) *web.Visit {
	return &web.Visit{Request: &http.Request{Method: http.MethodPost, URL: &url.URL{Path: "/"}, Form: form, PostForm: form}}
}
