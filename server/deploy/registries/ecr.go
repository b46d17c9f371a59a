package registries

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"paas/builder"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/outgoing"
)

const (
	ecrTimeout          = 20 * time.Second
	maxECRResponseBytes = 64 << 10
	// ecrTokenUser is the user name of a token, as opposed to the ID of an access key.
	ecrTokenUser = "AWS"
)

// ecrHostRE matches the host of a private registry of Amazon ECR. Its groups are the service, the region and the domain.
var ecrHostRE = cluster.Pattern(`^[0-9]{12}\.dkr[.-](ecr|ecr-fips)\.([a-z]{2}(?:-[a-z]+)+-[0-9]+)\.` +
	`(amazonaws\.com|amazonaws\.com\.cn|on\.aws|on\.amazonwebservices\.com\.cn)$`)

// ecrEndpoint returns the API and the region of a registry, or "" if it is not one of ECR.
func ecrEndpoint(r cluster.Registry) (url, region string) {
	m := ecrHostRE().FindStringSubmatch(r.Host())
	if m == nil {
		return "", ""
	}
	if domain, dualStack := strings.CutPrefix(m[3], "on."); dualStack {
		return "https://" + m[1] + "." + m[2] + ".api." + domain + "/", m[2]
	}
	return "https://api." + m[1] + "." + m[2] + "." + m[3] + "/", m[2]
}

// ECR exchanges access keys for the tokens of Amazon ECR, which expire after 12 hours. Each pull gets a new token, so none
// is stored. It never uses the server's own AWS credentials, which would give them to every app.
type ECR struct {
	guard    func() outgoing.Guard
	endpoint func(cluster.Registry) (url, region string)
}

// NewECR returns an ECR that connects through the guard of p.
func NewECR(p *control.Plane) ECR {
	return ECR{guard: func() outgoing.Guard { return p.Guard(false) }, endpoint: ecrEndpoint}
}

// Exchange is builder.Request.ExchangeLogin. It returns l itself unless that is an access key for ECR.
func (e ECR) Exchange(ctx context.Context, l builder.Login) (builder.Login, error) {
	url, region := e.endpoint(l.Registry)
	if url == "" || l.Username == ecrTokenUser {
		return l, nil
	}
	rejected := cluster.Conflict("registry_login", "cannot log in to %s", l.Registry).
		WithHint("use the ID and the secret of an IAM user's access key that allows ecr:GetAuthorizationToken")
	if strings.HasPrefix(l.Username, "ASIA") {
		return builder.Login{}, rejected.Because("the access key is a temporary one")
	}
	unavailable := cluster.Errorf(cluster.KindUnavailable, "registry_login", "cannot log in to %s", l.Registry).
		WithHint("check that the servers can reach " + url + ", and try again")
	res, err := e.requestToken(ctx, url, region, l)
	if err != nil {
		return builder.Login{}, unavailable.Because("%s", outgoing.Excerpt(err.Error()))
	}
	if res.status == http.StatusOK && len(res.AuthorizationData) > 0 {
		if user, token, ok := strings.Cut(string(res.AuthorizationData[0].AuthorizationToken), ":"); ok {
			return builder.Login{Registry: l.Registry, Username: user, Password: cluster.Redacted(token)}, nil
		}
	}
	failure := rejected
	if res.status/100 != 4 || res.status == http.StatusTooManyRequests || strings.Contains(res.Type, "Throttling") {
		failure = unavailable
	}
	return builder.Login{}, failure.Because("AWS issued no token (HTTP %d): %s", res.status,
		outgoing.Excerpt(cmp.Or(res.Message, res.Type, "the response is not that of ECR")))
}

// tokenResponse is the result or the error of GetAuthorizationToken.
type tokenResponse struct {
	status            int
	AuthorizationData []struct{ AuthorizationToken []byte }
	Type              string `json:"__type"`
	Message           string
}

func (e ECR) requestToken(ctx context.Context, url, region string, key builder.Login) (out tokenResponse, err error) {
	const body = "{}"
	ctx, cancel := context.WithTimeout(ctx, ecrTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		return out, err
	}
	r.Header.Set("Content-Type", "application/x-amz-json-1.1")
	r.Header.Set("X-Amz-Target", "AmazonEC2ContainerRegistry_V20150921.GetAuthorizationToken")
	sum, credentials := sha256.Sum256([]byte(body)), aws.Credentials{AccessKeyID: key.Username, SecretAccessKey: key.Password.Reveal()}
	if err := v4.NewSigner().SignHTTP(ctx, credentials, r, hex.EncodeToString(sum[:]), "ecr", region, time.Now()); err != nil {
		return out, err
	}
	guard := e.guard()
	res, err := guard.Transport(&http.Transport{DisableKeepAlives: true}, ecrTimeout).RoundTrip(r)
	if err != nil {
		return out, err
	}
	defer res.Body.Close()
	out.status = res.StatusCode
	_ = json.NewDecoder(io.LimitReader(res.Body, maxECRResponseBytes)).Decode(&out) // the caller reports the missing token
	return out, nil
}
