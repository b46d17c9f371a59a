package ports

import (
	"paas/api"
	"paas/server/control"
)

// Part returns the API service.
func (m *Manager) Part() control.Part {
	return control.Part{API: func(s *api.Services) { s.Ports = m }}
}
