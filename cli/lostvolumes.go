package cli

import (
	"fmt"

	"paas/api"
	"paas/cluster"
)

// leftBehind says what it means that a volume's node is no member any more.
func leftBehind(v *api.VolumeInfo, node string) string {
	if !v.Attached() {
		return fmt.Sprintf("volume %s of app %s is out of reach: its data is on the disk of %s", v.Name, v.App, node)
	}
	return fmt.Sprintf("%s of app %s is down: its volume %s is out of reach, on the disk of %s\n    to run it elsewhere, without that data: %s",
		v.Process, v.App, v.Name, node, giveUpAdvice(v))
}

// giveUpAdvice is the command that continues without a volume whose node was removed. A service cannot detach one.
func giveUpAdvice(v *api.VolumeInfo) string {
	if v.Service {
		return "paas services restore " + string(v.App) + " NEW"
	}
	return cluster.DetachAdvice(v.App, v.Name)
}

// lostVolumes are the commands that let go of volumes which nobody reaches any more.
func lostVolumes(all []api.VolumeInfo) (commands []string) {
	for _, v := range all {
		if v.NodeGone && v.Attached() && !v.Restoring {
			commands = append(commands, giveUpAdvice(&v))
		}
	}
	return commands
}

// judgeVolumes names the apps whose volume is out of reach, or has lost its data.
func judgeVolumes(all []api.VolumeInfo) (out []finding) {
	for _, v := range all {
		if v.Restoring && (v.NodeGone || v.Missing) {
			out = append(out, finding{Check: "volumes", State: "broken", Do: "wait for that; to watch it: paas events -f -a " + string(v.App),
				Text: fmt.Sprintf("app %s: %s", v.App, volumeOperation(&v))})
			continue
		}
		if v.NodeGone && v.Attached() {
			out = append(out, finding{Check: "volumes", State: "broken", Do: "let its host join again, or run it without that data: " + giveUpAdvice(&v),
				Text: fmt.Sprintf("%s of app %s cannot run: its volume %s is on %s, which is no member any more", v.Process, v.App, v.Name, v.NodeName)})
		}
		if v.Missing {
			out = append(out, finding{Check: "volumes", State: "broken", Do: waysOutOfLoss(&v),
				Text: fmt.Sprintf("volume %s of app %s is missing or empty on %s", v.Name, v.App, v.NodeName)})
		}
	}
	return out
}
