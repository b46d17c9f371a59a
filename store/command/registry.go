package command

import "reflect"

// The numbers of the commands in the log. Append only: a number is never used
// again and never changes its meaning.
const (
	typeUnknown commandType = iota
	typeBootstrap
	typeCreateApp
	typeUpdateApp
	typeDestroyApp
	typeChangeConfig
	typeScale
	typeRestart
	typeCreateRelease
	typeRollback
	typeStartBuild
	typeFinishBuild
	typeApplyPlan
	typeObserve
	typeRegisterNode
	typeSetNodeState
	typeAddDomain
	typeRemoveDomain
	typeCreateToken
	typeExchangeToken
	typeRevokeToken
	typePutFile
	typeDeleteFile
	typeAcquireLock
	typeReleaseLock
	typeAudit
	typeCreateVolume
	typeAttachVolume
	typeDetachVolume
	typeDestroyVolume
	typeForgetVolumes
	typeCreateJoin
	typeRedeemJoin
	typeRevokeJoin
	typeRemoveNode
	typeScheduleNode
	typeLabelNode
	typeMoveRefs
	typeBeginCommand
	typeRaiseFeatureLevel
	typePutCertificate
	typeRemoveCertificate
	typeSetAutoscale
	typeRescale
	typeSetAlertRule
	typeSwitchAlertRule
	typeRemoveAlertRule
	typeSetAlertTarget
	typeRemoveAlertTarget
	typeSilenceAlerts
	typeChangeAlerts
	typeNoteAlertsTold
	typeNoteBackup
	typeAddDrain
	typeRemoveDrain
	typeCreateUser
	typeUpdateUser
	typeRemoveUser
	typeSetPassword
	typeForgetTokens
	typeSetCodes
	typeLogIn
	typeResetLogin
	typeSetProvider
	typeRemoveProvider
	typeSignIn
	typeAddPasskey
	typeRemovePasskey
	typeSetTraffic
	typeSetDNSAccount
	typeRemoveDNSAccount
	typeStop
	typeSetMaintenance
	typeRenameApp
	typeLinkApp
	typeUnlinkApp
	typeCreateService
	typeSetLogins
	typeSetStandby
	typeMovePair
	typeBeginUpgrade
	typeMoveUpgrade
	typeSetBackupKey
	typeSetBucket
	typeKeepArchive
	typeNoteRehearsal
	typeRemoveArchive
	typeBeginVolume
	typeFinishVolume
	typeReattachVolume
	typeAdoptVolume
	typeDestroyOrphan
	typeAcceptVolumeLoss
	typeBeginMove
	typeRollBackCopy
	typePauseFailover
	typeSetLease
	typeCountLoss
	typeBeginCopy
	typeAttemptCopy
	typeFinishCopy
	typeEndCopy
	typePlanRestart
	typeEndRestart
	typeBeginRollingUpgrade
	typeMoveRollingUpgrade
	typeCancelRollingUpgrade
	typeSetRegistryLogin
	typeRemoveRegistryLogin
	typeAdjustProcess
	typeAddExtensions
	typeStartRun
	typeStopRun
	typeSetSource
	typeRemoveSource
	typeRecordSource
	typeSetHostKey
	typeSetGitHubApp
	typeRemoveGitHubApp
	typeSetReviews
	typeCreateChild
	typeConfigureChild
	typeRecordReviews
	typeChangeReview
	typeJoinProject
	typeSetPorts
	typeArrangeService
	typeSetJob
	typeSetGitRetention
	typeExpireBranches
	typeChangeSettings
	typePruneReleases
	typesEnd // keep last
)

// registry lists every command under its number, with the feature level that introduced it. A server stops at a
// log entry that it does not know, so a command is proposed only when all servers have its level.
var registry = [typesEnd]struct {
	zero  Command
	level int
}{
	typeBootstrap:         {Bootstrap{}, 1},
	typeCreateApp:         {CreateApp{}, 1},
	typeUpdateApp:         {UpdateApp{}, 1},
	typeDestroyApp:        {DestroyApp{}, 1},
	typeChangeConfig:      {ChangeConfig{}, 1},
	typeScale:             {Scale{}, 1},
	typeRestart:           {Restart{}, 1},
	typeCreateRelease:     {CreateRelease{}, 1},
	typeRollback:          {Rollback{}, 1},
	typeStartBuild:        {StartBuild{}, 1},
	typeFinishBuild:       {FinishBuild{}, 1},
	typeApplyPlan:         {ApplyPlan{}, 1},
	typeObserve:           {Observe{}, 1},
	typeRegisterNode:      {RegisterNode{}, 1},
	typeSetNodeState:      {SetNodeState{}, 1},
	typeAddDomain:         {AddDomain{}, 1},
	typeRemoveDomain:      {RemoveDomain{}, 1},
	typeCreateToken:       {CreateToken{}, 1},
	typeExchangeToken:     {ExchangeToken{}, 1},
	typeRevokeToken:       {RevokeToken{}, 1},
	typePutFile:           {PutFile{}, 1},
	typeDeleteFile:        {DeleteFile{}, 1},
	typeAcquireLock:       {AcquireLock{}, 1},
	typeReleaseLock:       {ReleaseLock{}, 1},
	typeAudit:             {Audit{}, 1},
	typeCreateVolume:      {CreateVolume{}, 2},
	typeAttachVolume:      {AttachVolume{}, 2},
	typeDetachVolume:      {DetachVolume{}, 2},
	typeDestroyVolume:     {DestroyVolume{}, 2},
	typeForgetVolumes:     {ForgetVolumes{}, 2},
	typeCreateJoin:        {CreateJoin{}, 2},
	typeRedeemJoin:        {RedeemJoin{}, 2},
	typeRevokeJoin:        {RevokeJoin{}, 2},
	typeRemoveNode:        {RemoveNode{}, 2},
	typeScheduleNode:      {ScheduleNode{}, 2},
	typeLabelNode:         {LabelNode{}, 2},
	typeMoveRefs:          {MoveRefs{}, 2},
	typeBeginCommand:      {BeginCommand{}, 2},
	typeRaiseFeatureLevel: {RaiseFeatureLevel{}, 1},
	typePutCertificate:    {PutCertificate{}, 3},
	typeRemoveCertificate: {RemoveCertificate{}, 3},
	typeSetAutoscale:      {SetAutoscale{}, 3},
	typeRescale:           {Rescale{}, 3},
	typeSetAlertRule:      {SetAlertRule{}, 3},
	typeSwitchAlertRule:   {SwitchAlertRule{}, 3},
	typeRemoveAlertRule:   {RemoveAlertRule{}, 3},
	typeSetAlertTarget:    {SetAlertTarget{}, 3},
	typeRemoveAlertTarget: {RemoveAlertTarget{}, 3},
	typeSilenceAlerts:     {SilenceAlerts{}, 3},
	typeChangeAlerts:      {ChangeAlerts{}, 3},
	typeNoteAlertsTold:    {NoteAlertsTold{}, 3},
	typeNoteBackup:        {NoteBackup{}, 3},
	typeAddDrain:          {AddDrain{}, 3},
	typeRemoveDrain:       {RemoveDrain{}, 3},
	typeCreateUser:        {CreateUser{}, 3},
	typeUpdateUser:        {UpdateUser{}, 3},
	typeRemoveUser:        {RemoveUser{}, 3},
	typeSetPassword:       {SetPassword{}, 3},
	typeForgetTokens:      {ForgetTokens{}, 3},
	typeSetCodes:          {SetCodes{}, 3},
	typeLogIn:             {LogIn{}, 3},
	typeResetLogin:        {ResetLogin{}, 3},
	typeSetProvider:       {SetProvider{}, 3},
	typeRemoveProvider:    {RemoveProvider{}, 3},
	typeSignIn:            {SignIn{}, 3},
	typeAddPasskey:        {AddPasskey{}, 3},
	typeRemovePasskey:     {RemovePasskey{}, 3},
	typeSetTraffic:        {SetTraffic{}, 3},
	typeSetDNSAccount:     {SetDNSAccount{}, 3},
	typeRemoveDNSAccount:  {RemoveDNSAccount{}, 3},
	typeStop:              {Stop{}, 3},
	typeSetMaintenance:    {SetMaintenance{}, 3},
	typeRenameApp:         {RenameApp{}, 3},
	typeLinkApp:           {LinkApp{}, 3},
	typeUnlinkApp:         {UnlinkApp{}, 3},
	typeCreateService:     {CreateService{}, 3},
	typeSetLogins:         {SetLogins{}, 3},
	typeSetStandby:        {SetStandby{}, 3},
	typeMovePair:          {MovePair{}, 3},
	typeBeginUpgrade:      {BeginUpgrade{}, 3},
	typeMoveUpgrade:       {MoveUpgrade{}, 3},
	typeSetBackupKey:      {SetBackupKey{}, 3},
	typeSetBucket:         {SetBucket{}, 3},
	typeKeepArchive:       {KeepArchive{}, 3},
	typeNoteRehearsal:     {NoteRehearsal{}, 3},
	typeRemoveArchive:     {RemoveArchive{}, 3},
	typeBeginVolume:       {BeginVolume{}, 3},
	typeFinishVolume:      {FinishVolume{}, 3},
	typeReattachVolume:    {ReattachVolume{}, 4},
	typeAdoptVolume:       {AdoptVolume{}, 4},
	typeDestroyOrphan:     {DestroyOrphan{}, 4},
	typeAcceptVolumeLoss:  {AcceptVolumeLoss{}, 4},
	typeBeginMove:         {BeginMove{}, 4},
	typeRollBackCopy:      {RollBackCopy{}, 4},
	typePauseFailover:     {PauseFailover{}, 4},
	typeSetLease:          {SetLease{}, 4},
	typeCountLoss:         {CountLoss{}, 4},
	typeBeginCopy:         {BeginCopy{}, 4},
	typeAttemptCopy:       {AttemptCopy{}, 4},
	typeFinishCopy:        {FinishCopy{}, 4},
	typeEndCopy:           {EndCopy{}, 4},

	typePlanRestart:          {PlanRestart{}, 4},
	typeEndRestart:           {EndRestart{}, 4},
	typeBeginRollingUpgrade:  {BeginRollingUpgrade{}, 4},
	typeMoveRollingUpgrade:   {MoveRollingUpgrade{}, 4},
	typeCancelRollingUpgrade: {CancelRollingUpgrade{}, 4},

	typeSetRegistryLogin:    {SetRegistryLogin{}, 4},
	typeRemoveRegistryLogin: {RemoveRegistryLogin{}, 4},
	typeAdjustProcess:       {AdjustProcess{}, 4},
	typeAddExtensions:       {AddExtensions{}, 4},

	typeStartRun: {StartRun{}, 4},
	typeStopRun:  {StopRun{}, 4},

	typeSetSource:    {SetSource{}, 4},
	typeRemoveSource: {RemoveSource{}, 4},
	typeRecordSource: {RecordSource{}, 4},

	typeSetHostKey:      {SetHostKey{}, 4},
	typeSetGitHubApp:    {SetGitHubApp{}, 4},
	typeRemoveGitHubApp: {RemoveGitHubApp{}, 4},

	typeSetReviews:     {SetReviews{}, 4},
	typeCreateChild:    {CreateChild{}, 4},
	typeConfigureChild: {ConfigureChild{}, 4},
	typeRecordReviews:  {RecordReviews{}, 4},
	typeChangeReview:   {ChangeReview{}, 4},

	typeJoinProject:    {JoinProject{}, 4},
	typeSetPorts:       {SetPorts{}, 4},
	typeArrangeService: {ArrangeService{}, 4},

	typeSetJob: {SetJob{}, 4},

	typeSetGitRetention: {SetGitRetention{}, 4},
	typeExpireBranches:  {ExpireBranches{}, 4},

	typeChangeSettings: {ChangeSettings{}, 5},
	typePruneReleases:  {PruneReleases{}, 5},
}

// commandTypes is the inverse of registry.
var commandTypes = func() map[reflect.Type]commandType {
	types := make(map[reflect.Type]commandType, len(registry))
	for t := typeUnknown + 1; t < typesEnd; t++ {
		types[reflect.TypeOf(registry[t].zero)] = t
	}
	return types
}()

// typeOf returns the number of a command, or typeUnknown if it is not in the registry.
func typeOf(c Command) commandType {
	return commandTypes[reflect.Indirect(reflect.ValueOf(c)).Type()]
}

// levelOf returns the feature level that introduced a command.
func levelOf(t commandType) int { return registry[t].level }

// newCommand returns a pointer to an empty command of type t, or nil if this server does not know t.
func newCommand(t commandType) Command {
	if t == typeUnknown || t >= typesEnd {
		return nil
	}
	return reflect.New(reflect.TypeOf(registry[t].zero)).Interface().(Command)
}

// commandType identifies a command in the log.
type commandType uint16
