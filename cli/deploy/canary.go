package deploy

import (
	"fmt"
	"time"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
)

// TellCanary says that the app's deployment is a canary, what follows, and how to end it either
// way. It reports whether it is one.
func TellCanary(in *command.Invocation, app *api.AppInfo) bool {
	c, x := app.Canary, app.Deployment
	if c == nil || x == nil || c.Release != x.Release {
		return false
	}
	then := fmt.Sprintf("%s serves", app.Current)
	if !c.Since.IsZero() {
		then = fmt.Sprintf("for %s more; then it replaces %s if it does as well", display.ShortDuration(max(0, time.Until(c.Ends())).Round(time.Second)), app.Current)
	}
	in.Out.Warnf("%s, %s", c, then)
	in.Out.Next("paas deployments watch "+string(x.ID)+" -a "+string(app.Name), "paas deployments promote "+string(x.ID)+" -a "+string(app.Name),
		"paas deployments cancel "+string(x.ID)+" -a "+string(app.Name))
	return true
}
