package auth

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/identity"
	"paas/store/command"
)

const (
	// A user has factorWait to enter a second factor after the password, and setupWait to add a new key to an
	// authenticator app.
	factorWait, setupWait = 5 * time.Minute, 30 * time.Minute

	ticketFactor, ticketCodes = "second-factor", "codes"
)

// codesPurpose returns the encryption purpose that binds a TOTP key to its user.
func codesPurpose(name cluster.UserName) string { return "codes/" + string(name) }

// passwordTicket is the content of a ticket that proves a successful password check.
type passwordTicket struct {
	User cluster.UserName `json:"user"`
	Hash []byte           `json:"hash"`
}

// passwordMark returns a digest that changes whenever the user's password does.
func passwordMark(u *cluster.User) []byte {
	sum := sha256.Sum256([]byte(u.Password))
	return sum[:]
}

// keyTicket is the content of a ticket that carries a TOTP key before it is stored.
type keyTicket struct {
	User cluster.UserName `json:"user"`
	Key  identity.TOTPKey `json:"key"`
}

// caller returns the calling user. If the token is not a user's login, it returns an error with the given message.
func (s *userService) caller(ctx context.Context, message string) (*cluster.User, error) {
	actor := rest.ActorFrom(ctx)
	if !actor.Personal {
		return nil, cluster.Errorf(cluster.KindForbidden, "no_person", "%s", message).Because("this token does not belong to a user").
			WithFix("log in as a user; ask an owner for an invitation", "paas users invite NAME")
	}
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	return st.User(actor.User)
}

func (s *userService) Factors(ctx context.Context) (*api.Factors, error) {
	u, err := s.caller(ctx, "cannot show sign-in methods")
	if err != nil {
		return nil, err
	}
	f := &api.Factors{Password: u.Password != "", ProviderOnly: providerOnly(u, rest.ActorFrom(ctx))}
	if u.Codes != nil {
		f.CodesSince, f.RecoveryCodes = u.Codes.Since, len(u.Codes.Recovery)
	}
	for _, k := range u.Passkeys {
		f.Passkeys = append(f.Passkeys, api.PasskeyInfo{ID: passkeyText(k.ID), Name: k.Name, Host: k.Host,
			CreatedAt: k.CreatedAt, UsedAt: k.AskedAt})
	}
	return f, nil
}

func (s *userService) StartCodes(ctx context.Context) (*api.StartedCodes, error) {
	u, err := s.caller(ctx, "cannot set up two-factor authentication")
	if err != nil {
		return nil, err
	}
	if u.Codes != nil {
		return nil, cluster.Conflict("second_factor", "cannot set up two-factor authentication").Because("it is already on").
			WithHint("turn it off first")
	}
	key, until := identity.NewTOTPKey(), time.Now().UTC().Add(setupWait)
	text, err := s.issue(ticketCodes, keyTicket{u.Name, key}, until)
	if err != nil {
		return nil, err
	}
	issuer := "paas " + string(s.Store.State().Settings().Domain)
	return &api.StartedCodes{Key: cluster.Redacted(key.Text()), URL: cluster.Redacted(key.URL(issuer, string(u.Name))),
		Ticket: text, ExpiresAt: until}, nil
}

func (s *userService) TurnOnCodes(ctx context.Context, in api.TurnOnCodes) (*api.RecoveryCodes, error) {
	u, err := s.caller(ctx, "nothing was changed")
	if err != nil {
		return nil, err
	}
	if u.Codes != nil { // the form was submitted twice
		return nil, cluster.Conflict("second_factor", "nothing was changed").Because("two-factor authentication is already on").
			WithHint("generate new recovery codes if you did not save the first ones")
	}
	var made keyTicket
	if err := s.redeem(ticketCodes, in.Ticket, &made); err != nil {
		return nil, asConflict(err)
	}
	now := time.Now().UTC()
	step := made.Key.Step(identity.PlainCode(in.Code.Reveal()), now)
	if made.User != u.Name || step == 0 {
		return nil, wrongCode(cluster.KindForbidden, "nothing was changed").
			WithHint("enter the current code from your authenticator app; if it keeps failing, check the device's clock")
	}
	sealed, err := s.Sealer.Seal(made.Key, codesPurpose(u.Name))
	if err != nil {
		return nil, err
	}
	return s.setCodes(ctx, u, cluster.Proof{}, &cluster.Codes{Secret: sealed, Since: now, Step: step})
}

// asConflict turns an authentication error into a conflict, so that a logged-in user stays logged in.
func asConflict(err error) error {
	if cluster.KindOf(err) != cluster.KindUnauthenticated {
		return err
	}
	return cluster.Conflict(api.CodeTicket, "nothing was changed").Because("this step has expired").WithHint("start again")
}

func wrongCode(kind cluster.Kind, message string) *cluster.Error {
	return cluster.Errorf(kind, rest.CodeWrongCode, "%s", message).Because("the code is wrong")
}

// setCodes gives u a second factor with new recovery codes, and returns them.
func (s *userService) setCodes(ctx context.Context, u *cluster.User, p cluster.Proof, c *cluster.Codes) (*api.RecoveryCodes, error) {
	codes, hashes := identity.NewRecoveryCodes()
	c.Recovery = hashes
	if _, err := s.Store.Propose(ctx, command.SetCodes{By: s.By(ctx), Name: u.Name, Proof: p, Codes: c}); err != nil {
		return nil, err
	}
	out := &api.RecoveryCodes{}
	for _, code := range codes {
		out.Codes = append(out.Codes, cluster.Redacted(code))
	}
	return out, nil
}

func (s *userService) RenewRecoveryCodes(ctx context.Context, in api.Code) (*api.RecoveryCodes, error) {
	u, p, err := s.verifyCaller(ctx, in.Code)
	if err != nil {
		return nil, err
	}
	codes := *u.Codes
	codes.Step = max(codes.Step, p.Step)
	return s.setCodes(ctx, u, p, &codes)
}

func (s *userService) TurnOffCodes(ctx context.Context, in api.Code) error {
	u, p, err := s.verifyCaller(ctx, in.Code)
	if err != nil {
		return err
	}
	_, err = s.Store.Propose(ctx, command.SetCodes{By: s.By(ctx), Name: u.Name, Proof: p})
	return err
}

// verifyCaller checks a TOTP or recovery code of the caller, and returns the user and the proof.
func (s *userService) verifyCaller(ctx context.Context, code cluster.Redacted) (*cluster.User, cluster.Proof, error) {
	u, err := s.caller(ctx, "nothing was changed")
	if err != nil {
		return nil, cluster.Proof{}, err
	}
	if u.Codes == nil {
		return nil, cluster.Proof{}, cluster.Conflict("no_second_factor", "nothing was changed").
			Because("two-factor authentication is off")
	}
	p, err := s.checkCode(u, code)
	if err == nil && p == nil {
		err = wrongCode(cluster.KindForbidden, "nothing was changed").WithHint("enter the current code from your " +
			"authenticator app, or a recovery code")
	}
	if err != nil {
		return nil, cluster.Proof{}, err
	}
	return u, *p, nil
}

// checkCode returns the proof for a TOTP or recovery code of u, or nil if the code is wrong.
func (s *userService) checkCode(u *cluster.User, typed cluster.Redacted) (*cluster.Proof, error) {
	key, err := s.Sealer.Open(u.Codes.Secret, codesPurpose(u.Name))
	if err != nil {
		return nil, err
	}
	if step := identity.TOTPKey(key).Step(identity.PlainCode(typed.Reveal()), time.Now()); step > 0 {
		return &cluster.Proof{Step: step}, nil
	}
	typedHash := identity.HashRecoveryCode(typed.Reveal())
	for _, hash := range u.Codes.Recovery {
		if subtle.ConstantTimeCompare(hash, typedHash) == 1 {
			return &cluster.Proof{Recovery: hash}, nil
		}
	}
	return nil, nil
}

// requireSecondFactor returns the response to a correct password of a user who has a second factor.
func (s *userService) requireSecondFactor(u *cluster.User) (*api.NewSession, error) {
	until := time.Now().UTC().Add(factorWait)
	text, err := s.issue(ticketFactor, passwordTicket{u.Name, passwordMark(u)}, until)
	if err != nil {
		return nil, err
	}
	return &api.NewSession{SecondFactor: &api.SecondFactor{Ticket: text, User: u.Name, ExpiresAt: until}}, nil
}

func (s *userService) FinishSession(ctx context.Context, in api.FinishSession) (*api.NewToken, error) {
	if err := checkTokenName(in.Name); err != nil {
		return nil, err
	}
	if err := s.AwaitCaughtUp(ctx); err != nil {
		return nil, err
	}
	var shown passwordTicket
	if err := s.redeem(ticketFactor, in.Ticket, &shown); err != nil {
		return nil, err
	}
	u, err := s.Store.State().User(shown.User)
	if err != nil || u.Codes == nil || shown.User != in.User || subtle.ConstantTimeCompare(shown.Hash, passwordMark(u)) != 1 {
		return nil, cluster.Errorf(cluster.KindUnauthenticated, api.CodeTicket, "sign-in failed").
			Because("your credentials changed during sign-in").
			WithHint("start again with your password")
	}
	p, err := s.checkCode(u, in.Code)
	if err != nil {
		return nil, err
	}
	if p == nil {
		event := command.Audit{By: s.By(ctx), Action: "user.wrongcode", Target: string(u.Name),
			Text: "wrong two-factor code after a correct password for " + string(u.Name)}
		if _, err := s.Store.Propose(ctx, event); err != nil {
			return nil, err
		}
		return nil, wrongCode(cluster.KindUnauthenticated, "sign-in failed").
			WithHint("enter the current code from your authenticator app, or a recovery code")
	}
	return s.startSession(ctx, u.Name, in.Name, func(by command.By, t cluster.Token) command.Command {
		return command.LogIn{By: by, Token: t, Proof: *p}
	})
}

func (s *userService) ResetLogin(ctx context.Context, name cluster.UserName) (*api.LoginLink, error) {
	if err := name.Validate(); err != nil {
		return nil, err
	}
	if _, err := s.Store.Propose(ctx, command.ResetLogin{By: s.By(ctx), Name: name, Keep: rest.ActorFrom(ctx).Token}); err != nil {
		return nil, err
	}
	return s.InviteUser(ctx, name)
}
