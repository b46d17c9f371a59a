package host

import (
	"github.com/urfave/cli/v2"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

func offersDataFlag() cli.Flag {
	return &cli.StringFlag{Name: "data", Usage: "`DIR`: the node's data directory", DefaultText: "that of the installed service"}
}

func nodesOfferVerb() *command.Verb {
	return &command.Verb{Name: "offer", Summary: "offer a disk or network share of this node for volumes", Args: "[DIR]",
		Takes: command.UpToOne, Run: offerDirectory, Flags: []cli.Flag{offersDataFlag()},
		About: "Run it as root on the node, while the disk is mounted. Volumes can then be created in DIR or moved\n" +
			"there, and developers of the whole cluster can mount any directory in it. Without DIR, it lists\n" +
			"the node's offers.",
		Examples: []string{"paas nodes offer /mnt/big", "paas nodes offer"}}
}

func nodesWithdrawVerb() *command.Verb {
	return &command.Verb{Name: "withdraw", Summary: "stop offering a directory of this node", Args: "DIR",
		Takes: command.One, Run: withdrawDirectory, Flags: []cli.Flag{offersDataFlag(), command.YesFlag()},
		About:    "Run it as root on the node. No file is deleted. Running replicas keep their access until they stop.",
		Examples: []string{"paas nodes withdraw /mnt/big"}}
}

func offerState(s cluster.OfferStatus) string {
	if s.Problem != "" {
		return format.OneLine(s.Problem)
	}
	return display.BytesUsed(float64(s.FreeBytes)) + " of " + display.BytesUsed(float64(s.TotalBytes)) + " free"
}
