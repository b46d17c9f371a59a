package mesh

import (
	"context"
	"errors"
	"fmt"

	"paas/cluster"
	"paas/cluster/setting"
	"paas/internal/wait"
)

// ACMEOf returns the ACME settings among v.
func ACMEOf(v setting.Values) ACMESettings {
	return ACMESettings{
		Directory: v.Directory(), Email: v[setting.ACMEEmail], CA: v[setting.ACMECA],
		KeyID: v[setting.ACMEKeyID], MACKey: cluster.Redacted(v[setting.ACMEKey]),
		Profile: v[setting.ACMEProfile], Resolver: v[setting.ACMEResolver],
		Second: ACMEAuthority{Directory: v[setting.ACMESecond], KeyID: v[setting.ACMESecondKeyID],
			MACKey: cluster.Redacted(v[setting.ACMESecondKey])},
	}
}

// Values is the inverse of ACMEOf.
func (a ACMESettings) Values() setting.Values {
	if a.Directory == setting.LetsEncrypt && a.Email != "" {
		a.Directory = ""
	}
	return setting.Values{
		setting.ACMEDirectory: a.Directory, setting.ACMEEmail: a.Email, setting.ACMECA: a.CA,
		setting.ACMEKeyID: a.KeyID, setting.ACMEKey: a.MACKey.Reveal(),
		setting.ACMEProfile: a.Profile, setting.ACMEResolver: a.Resolver,
		setting.ACMESecond: a.Second.Directory, setting.ACMESecondKeyID: a.Second.KeyID,
		setting.ACMESecondKey: a.Second.MACKey.Reveal(),
	}
}

// pushWelcome sends a node with a router the Welcome again whenever it differs from the last one. An older agent reads
// only the first, so its session is ended instead.
func (s *SessionServer) pushWelcome(ctx context.Context, control *streamWire, node *cluster.Node, sent Welcome) error {
	if s.welcome == nil || !node.Router {
		return nil
	}
	for {
		now, changed := s.welcome()
		if !node.Supports(cluster.LevelSettings) {
			if now.ACME != sent.ACME {
				return errors.New("the ACME settings changed")
			}
		} else if now != sent {
			if err := control.WriteMessage(ctx, message{Welcome: &now}); err != nil {
				return fmt.Errorf("send the cluster settings: %w", err)
			}
			sent = now
		}
		if !wait.For(ctx, changed) {
			return ctx.Err()
		}
	}
}
