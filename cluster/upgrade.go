package cluster

import "time"

// Upgrade joins two services of different major versions; each of them has an Upgrade. One serves the apps'
// connections, and the other replicates from it.
type Upgrade struct {
	Other  AppName      `json:"other"`
	Serves bool         `json:"serves,omitempty"`
	Phase  UpgradePhase `json:"phase"`
	Since  time.Time    `json:"since"`
}

// UpgradePhase is the progress of an upgrade.
type UpgradePhase string

// The phases of an upgrade.
const (
	UpgradeCopying   UpgradePhase = "copying"
	UpgradeFollowing UpgradePhase = "following"
	UpgradeSwitching UpgradePhase = "switching" // new connections wait
	UpgradeEnding    UpgradePhase = "ending"    // replication is being taken down
	UpgradeEnded     UpgradePhase = "ended"     // the record is removed
)

// WayBack is the time after a switch during which the other service keeps replicating, so that the switch can be
// undone.
const WayBack = 24 * time.Hour

// NoUpgrade returns an error if the service is part of an upgrade. refusal is the error's message.
func (a *App) NoUpgrade(refusal string) error {
	if a.Upgrade == nil {
		return nil
	}
	return Conflict("service", "%s", refusal).Because("an upgrade joins %s and %s", a.Name, a.Upgrade.Other).
		WithHint("end it first: paas services upgrade " + string(a.Name) + " --finish")
}

// The links that paas gives to services.
const (
	primaryLink = iota
	upgradeLink
)

// PrimaryLink returns the link from a service's standby to its primary.
func PrimaryLink(service AppName) Link {
	return Link{To: service, Host: "primary.internal", Number: primaryLink}
}

// UpgradeLink returns the link to the other service of an upgrade.
func UpgradeLink(other AppName) Link {
	return Link{To: other, Host: "other.internal", Number: upgradeLink}
}

// AllLinks returns the links of an app, or the replication links of a service.
func (a *App) AllLinks() []Link {
	if a.Service == nil {
		return a.Links
	}
	var links []Link
	if a.Pair != nil {
		links = append(links, PrimaryLink(a.Name))
	}
	if a.Upgrade != nil {
		links = append(links, UpgradeLink(a.Upgrade.Other))
	}
	return links
}
