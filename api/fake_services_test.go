package api

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"paas/cluster"
)

func (f *fake) Alerts(ctx context.Context) (*AlertList, error) {
	return &AlertList{}, f.called(ctx, "Alerts")
}

func (f *fake) SetAlertRule(ctx context.Context, name cluster.AlertName, in SetAlertRule) (*cluster.AlertRule, error) {
	return &cluster.AlertRule{Name: name}, f.called(ctx, "SetAlertRule "+string(name)+" "+in.Query)
}

func (f *fake) SwitchAlertRule(ctx context.Context, name cluster.AlertName, in SwitchAlertRule) (*cluster.AlertRule, error) {
	return &cluster.AlertRule{Name: name}, f.called(ctx, fmt.Sprintf("SwitchAlertRule %s %t", name, in.Off))
}

func (f *fake) RemoveAlertRule(ctx context.Context, name cluster.AlertName) error {
	return f.called(ctx, "RemoveAlertRule "+string(name))
}

func (f *fake) SilenceAlerts(ctx context.Context, name cluster.AlertName, in SilenceAlerts) (*cluster.Silence, error) {
	return &cluster.Silence{Rule: name}, f.called(ctx, fmt.Sprintf("SilenceAlerts %s %v", name, in.For))
}

func (f *fake) CheckAlertRule(ctx context.Context, name cluster.AlertName, in SetAlertRule) (*AlertCheck, error) {
	return &AlertCheck{}, f.called(ctx, "CheckAlertRule "+string(name)+" "+in.Query)
}

func (f *fake) AlertTargets(ctx context.Context) ([]AlertTargetInfo, error) {
	return nil, f.called(ctx, "AlertTargets")
}

func (f *fake) SetAlertTarget(ctx context.Context, name cluster.TargetName, in SetAlertTarget) (*SavedAlertTarget, error) {
	return &SavedAlertTarget{}, f.called(ctx, "SetAlertTarget "+string(name)+" "+in.URL.Reveal())
}

func (f *fake) RemoveAlertTarget(ctx context.Context, name cluster.TargetName) error {
	return f.called(ctx, "RemoveAlertTarget "+string(name))
}

func (f *fake) TestAlertTargets(ctx context.Context, name cluster.TargetName) ([]TargetAnswer, error) {
	return nil, f.called(ctx, "TestAlertTargets "+string(name))
}

func (f *fake) StartDevice(ctx context.Context, _ StartDevice) (*StartedDevice, error) {
	return &StartedDevice{}, f.called(ctx, "StartDevice")
}

func (f *fake) Device(ctx context.Context, code string) (*Device, error) {
	return &Device{}, f.called(ctx, "Device "+code)
}

func (f *fake) AllowDevice(ctx context.Context, code string) error {
	return f.called(ctx, "AllowDevice "+code)
}

func (f *fake) DeviceToken(ctx context.Context, _ DeviceSecret) (*DeviceToken, error) {
	return &DeviceToken{}, f.called(ctx, "DeviceToken")
}

func (f *fake) Factors(ctx context.Context) (*Factors, error) {
	return &Factors{Password: true, RecoveryCodes: 10}, f.called(ctx, "Factors")
}

func (f *fake) StartCodes(ctx context.Context) (*StartedCodes, error) {
	return &StartedCodes{Key: "ABC", Ticket: "t"}, f.called(ctx, "StartCodes")
}

func (f *fake) TurnOnCodes(ctx context.Context, in TurnOnCodes) (*RecoveryCodes, error) {
	return &RecoveryCodes{Codes: []cluster.Redacted{"aaaa-bbbb"}}, f.called(ctx, "TurnOnCodes "+in.Ticket.Reveal())
}

func (f *fake) RenewRecoveryCodes(ctx context.Context, in Code) (*RecoveryCodes, error) {
	return &RecoveryCodes{}, f.called(ctx, "RenewRecoveryCodes "+in.Code.Reveal())
}

func (f *fake) TurnOffCodes(ctx context.Context, in Code) error {
	return f.called(ctx, "TurnOffCodes "+in.Code.Reveal())
}

func (f *fake) FinishSession(ctx context.Context, in FinishSession) (*NewToken, error) {
	if in.Code != "123456" {
		return nil, cluster.Errorf(cluster.KindUnauthenticated, CodeWrongCode, "you are not logged in")
	}
	return &NewToken{Text: "paas_z"}, f.called(ctx, "FinishSession "+string(in.User))
}

func (f *fake) AskPasskey(ctx context.Context, in PasskeyOrigin) (*PasskeyQuestion, error) {
	return &PasskeyQuestion{Options: "{}", Ticket: "t"}, f.called(ctx, "AskPasskey "+in.Origin)
}

func (f *fake) UsePasskey(ctx context.Context, in UsePasskey) (*NewToken, error) {
	return &NewToken{Text: "paas_z"}, f.called(ctx, "UsePasskey "+in.Ticket.Reveal())
}

func (f *fake) StartPasskey(ctx context.Context, in PasskeyOrigin) (*PasskeyQuestion, error) {
	return &PasskeyQuestion{}, f.called(ctx, "StartPasskey "+in.Origin)
}

func (f *fake) AddPasskey(ctx context.Context, in AddPasskey) error {
	return f.called(ctx, "AddPasskey "+in.Name+" "+in.Answer.Reveal())
}

func (f *fake) RemovePasskey(ctx context.Context, id string) error {
	return f.called(ctx, "RemovePasskey "+id)
}

func (f *fake) Provider(ctx context.Context) (*ProviderInfo, error) {
	return &ProviderInfo{}, f.called(ctx, "Provider")
}

func (f *fake) SetProvider(ctx context.Context, in SetProvider) (*ProviderInfo, error) {
	return &ProviderInfo{}, f.called(ctx, "SetProvider "+in.Issuer)
}

func (f *fake) RemoveProvider(ctx context.Context) error { return f.called(ctx, "RemoveProvider") }

func (f *fake) SignInWays(ctx context.Context) (*SignInWays, error) {
	return &SignInWays{Provider: "Keycloak"}, f.called(ctx, "SignInWays")
}

func (f *fake) BeginSignIn(ctx context.Context, in BeginSignIn) (*BegunSignIn, error) {
	return &BegunSignIn{}, f.called(ctx, "BeginSignIn "+in.Redirect)
}

func (f *fake) FinishSignIn(ctx context.Context, in FinishSignIn) (*NewToken, error) {
	if in.Code != "good" {
		return nil, cluster.Errorf(cluster.KindUnauthenticated, "sign_in", "you are not logged in")
	}
	return &NewToken{Text: "paas_z"}, f.called(ctx, "FinishSignIn "+in.State)
}

func (f *fake) FollowChanges(ctx context.Context, since uint64, send func(cluster.Changes) error) error {
	if err := send(cluster.Changes{Index: 9, Apps: []cluster.AppName{"blog"}}); err != nil {
		return err
	}
	return f.called(ctx, "FollowChanges "+strconv.FormatUint(since, 10))
}

func (f *fake) CreateLoginLink(ctx context.Context) (*LoginLink, error) {
	return &LoginLink{URL: "https://paas.example.com/enter?token=paas_x"}, f.called(ctx, "CreateLoginLink")
}

func (f *fake) Logout(ctx context.Context) error { return f.called(ctx, "Logout") }

func (f *fake) CreateSession(ctx context.Context, in CreateSession) (*NewSession, error) {
	if in.Password != "correct horse battery" {
		return nil, cluster.Errorf(cluster.KindUnauthenticated, CodeWrongPassword, "you are not logged in")
	}
	return &NewSession{NewToken: &NewToken{Token: cluster.Token{Name: in.Name, User: in.User, Session: true},
		Text: "paas_z"}}, f.called(ctx, "CreateSession "+string(in.User))
}

func (f *fake) ChangePassword(ctx context.Context, in ChangePassword) error {
	if in.Old != "correct horse battery" {
		return cluster.Errorf(cluster.KindConflict, CodeWrongPassword, "the password is not changed")
	}
	return f.called(ctx, "ChangePassword")
}

func (f *fake) Users(ctx context.Context) ([]UserInfo, error) { return nil, f.called(ctx, "Users") }

func (f *fake) CreateUser(ctx context.Context, in CreateUser) (*UserInfo, error) {
	u := cluster.User{Name: in.Name, Rights: cluster.Rights{Role: in.Role, Apps: in.Apps}, CreatedAt: time.Unix(1e9, 0).UTC()}
	return &UserInfo{User: u}, f.called(ctx, "CreateUser "+string(in.Name)+" "+u.Rights.String())
}

func (f *fake) UpdateUser(ctx context.Context, name cluster.UserName, in UpdateUser) (*UserInfo, error) {
	return &UserInfo{User: cluster.User{Name: name}}, f.called(ctx, "UpdateUser "+string(name))
}

func (f *fake) RemoveUser(ctx context.Context, name cluster.UserName) error {
	return f.called(ctx, "RemoveUser "+string(name))
}

func (f *fake) InviteUser(ctx context.Context, name cluster.UserName) (*LoginLink, error) {
	return &LoginLink{URL: "https://paas/enter?token=y"}, f.called(ctx, "InviteUser "+string(name))
}

func (f *fake) ResetLogin(ctx context.Context, name cluster.UserName) (*LoginLink, error) {
	return &LoginLink{URL: "https://paas/enter?token=z"}, f.called(ctx, "ResetLogin "+string(name))
}

func (f *fake) Access(ctx context.Context, app cluster.AppName) ([]Access, error) {
	return nil, f.called(ctx, "Access "+string(app))
}

func (f *fake) SetAccess(ctx context.Context, app cluster.AppName, name cluster.UserName, in SetAccess) (*Access, error) {
	return &Access{User: name, Role: in.Role}, f.called(ctx, fmt.Sprint("SetAccess ", app, " ", name, " ", in.Role))
}

func (f *fake) RemoveAccess(ctx context.Context, app cluster.AppName, name cluster.UserName) error {
	return f.called(ctx, "RemoveAccess "+string(app)+" "+string(name))
}

func (f *fake) OrphanedVolumes(ctx context.Context) ([]OrphanedVolume, error) {
	return nil, f.called(ctx, "OrphanedVolumes")
}

func (f *fake) AdoptVolume(ctx context.Context, id cluster.VolumeID, in AdoptVolume) (*VolumeInfo, error) {
	return &VolumeInfo{}, f.called(ctx, "AdoptVolume "+string(id)+" "+string(in.App))
}

func (f *fake) DestroyOrphanedVolume(ctx context.Context, id cluster.VolumeID, node string, confirm cluster.VolumeID) error {
	return f.called(ctx, "DestroyOrphanedVolume "+string(id)+" "+node+" "+string(confirm))
}

func (f *fake) AcceptVolumeLoss(ctx context.Context, app cluster.AppName, name cluster.VolumeName,
	_ AcceptVolumeLoss) (*VolumeInfo, error) {
	return &VolumeInfo{}, f.called(ctx, "AcceptVolumeLoss "+string(app)+" "+string(name))
}
