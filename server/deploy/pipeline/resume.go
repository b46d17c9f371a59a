package pipeline

import (
	"context"
	"encoding/json"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/deploy/releaseplan"
)

// storedRequest is the plaintext of cluster.BuildRequest.Data.
type storedRequest struct {
	// These fields are those of Source.
	AppFolder, Stored, NoTest bool
	Commit                    string
	CommitInfo                *cluster.CommitInfo
	Renew                     time.Time

	// These fields are those of releaseplan.Overrides.
	Description, Canary string
	Settings            api.DeploySettings
	IfNewer             bool
	Push                *cluster.RefMove

	// Token has made the request RequestID from Address, when Latest was the app's latest release.
	Token              cluster.TokenID
	RequestID, Address string
	Latest             cluster.ReleaseVersion
}

func requestPurpose(app *cluster.App) string { return "build/" + string(app.Identity()) }

// handover returns what the next leader needs to deploy a source for its client. It is nil for the work of Git sources,
// tasks and projects, which repeat their own requests.
func (p Pipeline) handover(ctx context.Context, app *cluster.App, src Source, o releaseplan.Overrides) (*deploy.Handover, error) {
	token := rest.ActorFrom(ctx).Token
	if token == "" || control.IsRepeated(ctx) || o.Declaration != nil || src.Tree == nil || !p.CanHandOver() {
		return nil, nil
	}
	plain, err := json.Marshal(storedRequest{
		AppFolder: src.AppFolder, Stored: src.Stored, NoTest: src.NoTest, Commit: src.Commit, CommitInfo: src.CommitInfo, Renew: src.Renew,
		Description: o.Description, Canary: o.Canary, Settings: o.Settings, IfNewer: o.IfNewer, Push: o.Push,
		Token: token, RequestID: rest.RequestID(ctx), Address: rest.Address(ctx), Latest: app.Latest,
	})
	if err != nil {
		return nil, err
	}
	sealed, err := p.Sealer.Seal(plain, requestPurpose(app))
	return &deploy.Handover{Request: sealed, Prepare: src.Keep}, err
}

// resume is a deploy.ResumeFunc. The request runs with the rights that its token has now.
func (s *service) resume(ctx context.Context, session *deploy.Session, request cluster.Secret, tree deploy.Tree) error {
	var in storedRequest
	plain, err := s.Sealer.Open(request, requestPurpose(session.App))
	if err == nil {
		err = json.Unmarshal(plain, &in)
	}
	if err != nil {
		return err
	}
	st := s.Store.State()
	refused := cluster.Conflict("build_interrupted", "the build was interrupted by a leader change").WithHint("deploy again")
	token, err := st.Token(in.Token)
	switch {
	case err != nil || token.Expired(time.Now()):
		return refused.Because("the session or token that started it has ended")
	case session.App.Latest != in.Latest:
		return refused.Because("%s was released meanwhile", session.App.Latest)
	case in.Push != nil && st.Repository(session.App.Name).Hash(in.Push.Name) != in.Push.Old:
		return refused.Because("its branch has moved meanwhile")
	}
	ctx = rest.WithActor(rest.WithRequest(ctx, in.RequestID, in.Address), s.config.Actor(st, token))
	return s.runStages(ctx, session, Request{
		Source: Source{Tree: tree, AppFolder: in.AppFolder, Stored: in.Stored, NoTest: in.NoTest, Commit: in.Commit,
			CommitInfo: in.CommitInfo, Renew: in.Renew},
		Overrides: releaseplan.Overrides{Description: in.Description, Canary: in.Canary, Settings: in.Settings,
			IfNewer: in.IfNewer, Push: in.Push},
	})
}
