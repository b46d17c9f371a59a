package registries

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"paas/builder"
	"paas/cluster"
	"paas/server/control/outgoing"
)

// signature computes Signature Version 4 for ECR in eu-west-1, without the signer that the client uses.
func signature(r *http.Request, secret string) string {
	_, signed, _ := strings.Cut(r.Header.Get("Authorization"), "SignedHeaders=")
	signed, _, _ = strings.Cut(signed, ",")
	r.Header.Set("Host", r.Host)
	request := "POST\n/\n\n"
	for name := range strings.SplitSeq(signed, ";") {
		request += name + ":" + r.Header.Get(name) + "\n"
	}
	body, _ := io.ReadAll(r.Body)
	request += fmt.Sprintf("\n%s\n%x", signed, sha256.Sum256(body))
	date, key := r.Header.Get("X-Amz-Date"), []byte("AWS4"+secret)
	scope := []string{date[:8], "eu-west-1", "ecr", "aws4_request"}
	for _, part := range append(scope, fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", date, strings.Join(scope, "/"), sha256.Sum256([]byte(request)))) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(part))
		key = mac.Sum(nil)
	}
	return fmt.Sprintf("Signature=%x", key)
}

func TestAnAccessKeyGetsANewTokenEachTime(t *testing.T) {
	var issued atomic.Int32
	mock := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch auth := r.Header.Get("Authorization"); {
		case r.Header.Get("X-Amz-Target") != "AmazonEC2ContainerRegistry_V20150921.GetAuthorizationToken",
			r.Header.Get("Content-Type") != "application/x-amz-json-1.1":
			http.NotFound(w, r)
		case strings.Contains(auth, "=BUSY/"):
			http.Error(w, `{"__type":"ThrottlingException"}`, http.StatusBadRequest)
		case !strings.HasSuffix(auth, signature(r, "secret")):
			http.Error(w, `{"__type":"InvalidSignatureException","message":"wrong signature"}`, http.StatusBadRequest)
		default:
			token := base64.StdEncoding.EncodeToString(fmt.Append(nil, "AWS:token-", issued.Add(1)))
			fmt.Fprintf(w, `{"authorizationData":[{"authorizationToken":%q,"expiresAt":1.7E9}]}`, token)
		}
	}))
	defer mock.Close()
	guard := outgoing.Guard{Inside: true}
	e := ECR{guard: func() outgoing.Guard { return guard }, endpoint: func(cluster.Registry) (string, string) { return mock.URL, "eu-west-1" }}
	exchange := func(user string, password cluster.Redacted) (builder.Login, error) {
		return e.Exchange(t.Context(), builder.Login{Registry: "example.com", Username: user, Password: password})
	}
	for _, c := range [][2]string{{"KEY", "token-1"}, {"KEY", "token-2"}, {"AWS", "secret"}} {
		if l, err := exchange(c[0], "secret"); err != nil || l.Username != "AWS" || l.Password.Reveal() != c[1] {
			t.Errorf("%v: got %s, %v", c, l.Password.Reveal(), err)
		}
	}
	for user, want := range map[string]string{"KEY": "wrong signature", "ASIAKEY": "temporary", "BUSY": "Throttling"} {
		_, err := exchange(user, "wrong")
		if !strings.Contains(fmt.Sprint(err), want) || (cluster.KindOf(err) == cluster.KindUnavailable) != (user == "BUSY") {
			t.Errorf("%s: got %v, want %s", user, err, want)
		}
	}
	guard.Inside = false
	if _, err := exchange("KEY", "secret"); err == nil || issued.Load() != 2 {
		t.Errorf("the guard allowed a request to this host: %v", err)
	}
}

func TestOnlyRegistriesOfECRHaveAnEndpoint(t *testing.T) {
	for host, want := range map[cluster.Registry]string{
		"dkr.ecr.eu-west-1.amazonaws.com/team":        "https://api.ecr.eu-west-1.amazonaws.com/",
		"dkr.ecr-fips.us-gov-west-1.amazonaws.com":    "https://api.ecr-fips.us-gov-west-1.amazonaws.com/",
		"dkr.ecr.cn-northwest-1.amazonaws.com.cn":     "https://api.ecr.cn-northwest-1.amazonaws.com.cn/",
		"dkr-ecr.us-east-1.on.aws":                    "https://ecr.us-east-1.api.aws/",
		"dkr.ecr.eu-west-1.amazonaws.com.example.com": "",
		"dkr.ecr.s3-eu-west-1.amazonaws.com":          "",
	} {
		if got, _ := ecrEndpoint("123456789012." + host); got != want {
			t.Errorf("%s: got %q, want %q", host, got, want)
		}
	}
}
