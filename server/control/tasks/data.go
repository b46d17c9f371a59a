package tasks

import (
	"encoding/json"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
)

// data is the plaintext of cluster.Task.Data. Inputs is dropped when the task ends.
type data struct {
	Inputs []control.Step `json:"inputs,omitempty"`
	Steps  []api.StepInfo `json:"steps"`
	// AppIDs has the app of each step, or "" if it did not exist at the start.
	AppIDs  []cluster.AppID `json:"app_ids"`
	Notes   []string        `json:"notes,omitempty"`
	Address string          `json:"address,omitempty"`
	Error   *cluster.Error  `json:"error,omitempty"`
	// These fields are set when the task ends. Summary has the warnings and results among its output.
	Result      *api.DeployResult  `json:"result,omitempty"`
	Summary     []api.Progress     `json:"summary,omitempty"`
	Deployments []api.DeployResult `json:"deployments,omitempty"`
}

func (m *Manager) seal(id cluster.TaskID, d *data) (cluster.Secret, error) {
	plain, err := json.Marshal(d)
	if err != nil {
		return cluster.Secret{}, err
	}
	return m.Sealer.Seal(plain, "task/"+string(id))
}

// open returns empty data with an error.
func (m *Manager) open(t *cluster.Task) (*data, error) {
	d := &data{}
	plain, err := m.Sealer.Open(t.Data, "task/"+string(t.ID))
	if err != nil {
		return d, err
	}
	err = json.Unmarshal(plain, d)
	if t.State == cluster.TaskFailed && d.Error == nil { // see command.Restore
		d.Error = cluster.Conflict("task", "the task was stopped").Because("the cluster was restored from a backup").
			WithHint("check the events, and start it again if necessary")
	}
	return d, err
}

// appOf returns the name that the app of step i has in st. It returns false if that app was destroyed.
func (d *data) appOf(st *cluster.State, i int) (cluster.AppName, bool) {
	name, id := d.Steps[i].App, d.AppIDs[i]
	if id == "" || st.IdentityOf(name) == id {
		return name, true
	}
	for app := range st.Apps() {
		if app.Identity() == id {
			return app.Name, true
		}
	}
	return name, false
}
