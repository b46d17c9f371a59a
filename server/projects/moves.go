package projects

import (
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/server/datarefs"
)

// compareData records the databases and volumes that an update replaces with others.
func (p *pass) compareData(s *service, u *update, next *cluster.Release) error {
	refs, err := datarefs.NewResolver(p.Plane, p.st, p.app(s))
	if err != nil {
		return err
	}
	moves, err := refs.Moves(next)
	if err != nil || len(moves) == 0 {
		return err
	}
	u.MovesData = p.st.Settings().FeatureLevel >= cluster.LevelDataOwners
	u.release.MovesData = u.MovesData
	return p.recordMoves(moves)
}

// recordMoves adds moves to a plan. In an apply, it refuses them unless they are confirmed.
func (p *pass) recordMoves(moves []api.DataMove) error {
	if p.moves = append(p.moves, moves...); p.report == nil {
		return nil
	}
	return checkConfirmed(p.project, moves)
}

func checkConfirmed(in api.Project, moves []api.DataMove) error {
	if len(moves) == 0 || in.MoveData {
		return nil
	}
	return datarefs.Unconfirmed(moves, fmt.Sprintf("paas apply --confirm %s", in.Name))
}
