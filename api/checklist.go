package api

import (
	"context"

	"paas/api/rest"
	"paas/cluster"
)

// ChecklistService evaluates the production checklist.
type ChecklistService interface {
	// Checklist returns the items that apply to the cluster, the most important first.
	Checklist(ctx context.Context) ([]ChecklistItem, error)
}

// ChecklistState is the result of a ChecklistItem.
type ChecklistState string

// The states of an item. It is unknown if only the user can tell.
const (
	ChecklistDone    ChecklistState = "done"
	ChecklistOpen    ChecklistState = "open"
	ChecklistUnknown ChecklistState = "unknown"
)

// ChecklistItem is one precaution of the production checklist.
type ChecklistItem struct {
	ID      string            `json:"id" doc:"A stable name, which is also the item's anchor in the manual's production.md"`
	Title   string            `json:"title"`
	State   ChecklistState    `json:"state" enum:"done,open,unknown"`
	Text    string            `json:"text" doc:"What was found"`
	Risk    string            `json:"risk,omitempty" doc:"What can happen until the item is done"`
	Command string            `json:"command,omitempty" doc:"The next step; words in capitals are placeholders"`
	Apps    []cluster.AppName `json:"apps,omitempty" doc:"The apps or databases that need a change"`
}

var checklistRoute = rest.Declare[noInput, []ChecklistItem]("GET /v1/checklist", "show-checklist",
	"Evaluate the production checklist", rest.OnCluster(cluster.RoleOwner))

func addChecklistRoutes(t *rest.Table, s ChecklistService) {
	rest.Handle(t, checklistRoute, s.Checklist)
}

func (c *Client) Checklist(ctx context.Context) ([]ChecklistItem, error) {
	return checklistRoute.Call(ctx, c.rest, noInput{})
}
