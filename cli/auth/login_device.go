package auth

import (
	"context"
	"errors"
	"time"

	"paas/api"
	"paas/cli/command"
	"paas/cluster"
	"paas/internal/wait"
)

// devicePoll is the interval at which the CLI polls for the user's approval.
const devicePoll = time.Second

// loginInBrowser returns a token for t. It prints a URL and waits until a signed-in user approves the login there.
func loginInBrowser(ctx context.Context, in *command.Invocation, t *command.Target) (cluster.Redacted, error) {
	client, err := t.Client(in.Version)
	if err != nil {
		return "", err
	}
	started, err := client.StartDevice(ctx, api.StartDevice{Name: TokenName(in.Env)})
	if err != nil {
		return "", err
	}
	in.Out.Notef("Open this URL in a signed-in browser and approve the login:\n"+
		"\n"+
		"    %s\n"+
		"\n"+
		"The page should show the code %s. Waiting …\n",
		started.URL, in.Out.ErrStyle.Bold(started.Code))
	tick := time.NewTicker(devicePoll)
	defer tick.Stop()
	for {
		got, err := client.DeviceToken(ctx, api.DeviceSecret{Secret: started.Secret})
		var e *cluster.Error
		switch {
		case err == nil:
			return got.Token, nil
		case !errors.As(err, &e) || e.Code != api.CodeNotAllowedYet && e.Kind != cluster.KindUnavailable:
			return "", err
		}
		if !wait.For(ctx, tick.C) {
			return "", ctx.Err()
		}
	}
}
