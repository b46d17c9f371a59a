//go:build slow

package model

import (
	"maps"

	"paas/cluster"
)

// modelOperation is something that a user does to an app. A refusal is a valid result, and any other error fails the test.
type modelOperation struct {
	// weight is the number of its cards in the deck of randomSteps.
	weight int
	run    func(m *model, app cluster.AppName, n int) error
	flags  operationFlags
}

type operationFlags uint

const (
	onProject  operationFlags = 1 << iota // it needs a place in a project
	offProject                            // it is refused in a project, because the Compose file owns what it changes
	onDatabase                            // it gets the app's database instead of the app
	editsFile                             // it uses modelStep.edits
	migrates                              // it may run a migration
	guarded                               // it needs an operator in a protected project
	byNobody                              // it is no request of a user, or it chooses its own
)

func (op modelOperation) is(flag operationFlags) bool { return op.flags&flag != 0 }

// canMeet reports whether there is a place in which both operations can succeed.
func (op modelOperation) canMeet(other modelOperation) bool {
	both := op.flags | other.flags
	return both&onProject == 0 || both&offProject == 0
}

func modelOperations() map[string]modelOperation {
	all := appOperations()
	maps.Copy(all, dataOperations())
	maps.Copy(all, projectOperations())
	maps.Copy(all, clusterOperations())
	return all
}

func appOperations() map[string]modelOperation {
	return map[string]modelOperation{
		"deploy":                      {2, (*model).deploy, migrates},
		"deploy in a task":            {1, (*model).deployInTask, 0},
		"cancel a task":               {1, (*model).cancelTask, 0},
		"deploy across leaders":       {1, (*model).deployAcrossLeaders, byNobody},
		"deploy with a build command": {1, (*model).deployWithBuildCommand, 0},
		"deploy with assets":          {2, (*model).deployWithAssets, 0},
		"deploy Laravel":              {1, (*model).deployLaravel, 0},
		"choose a detection":          {2, (*model).chooseDetection, 0},
		"retry with a variable":       {1, (*model).retryWithAVariable, 0},
		"set build settings":          {1, (*model).setBuildSettings, 0},
		"promote":                     {2, (*model).promote, migrates},
		"rehearse":                    {1, (*model).rehearse, 0},
		"rehearse in a task":          {1, (*model).rehearseInTask, 0},
		"roll back":                   {4, (*model).rollBack, 0},
		"roll back and confirm":       {2, (*model).rollBackAndConfirm, migrates},
		"confirm a stale rollback":    {1, (*model).confirmStaleRollback, 0},
		"roll back only the code":     {2, (*model).rollBackCode, 0},
		"roll back a migration":       {1, (*model).rollBackMigration, guarded},
		"roll back with data":         {1, (*model).rollBackWithData, guarded},
		"set a variable":              {2, (*model).setVariable, 0},
		"unset a variable":            {1, (*model).unsetVariable, 0},
		"resize":                      {1, (*model).resize, 0},
		"limit CPU and swap":          {1, (*model).limit, 0},
		"set a check":                 {1, (*model).setCheck, 0},
		"set a job":                   {1, (*model).setJob, guarded},
		"remove a job":                {1, (*model).removeJob, 0},
		"restart":                     {1, (*model).restartApp, 0},
		"hang":                        {1, (*model).hang, byNobody},
		"use memory":                  {1, (*model).useMemory, byNobody},
		"cut requests":                {1, (*model).cutRequests, 0},
		"rename":                      {1, (*model).rename, 0},
		"destroy and recreate":        {1, (*model).recreate, 0},
		"review":                      {1, (*model).review, 0},
		"end reviews":                 {1, (*model).endReviews, 0},
		"open a window":               {2, (*model).openWindow, byNobody},
		"update now":                  {1, (*model).updateNow, byNobody},
		"set an update policy":        {1, (*model).setUpdatePolicy, 0},
		"check the image":             {1, (*model).checkImage, 0},
		"set an allowlist":            {2, (*model).setAllowlist, 0},
		"block a bot":                 {1, (*model).blockBot, 0},
		"set a password":              {1, (*model).setPassword, 0},
		"set sign-in":                 {1, (*model).setSignIn, 0},
		"set a limit":                 {2, (*model).setLimit, 0},
		"add a path":                  {1, (*model).addPath, 0},
		"remove a path":               {1, (*model).removePath, 0},
		"open a port":                 {1, (*model).openPort, 0},
		"close a port":                {1, (*model).closePort, 0},
	}
}

func dataOperations() map[string]modelOperation {
	return map[string]modelOperation{
		"link":                             {2, (*model).link, 0},
		"link and crash":                   {1, (*model).linkAndCrash, 0},
		"unlink":                           {1, (*model).unlink, 0},
		"copy the URL":                     {2, (*model).copyURL, 0},
		"refer to the database":            {2, (*model).refer, 0},
		"set database variables":           {2, (*model).setDatabaseVariables, 0},
		"run locally":                      {1, (*model).runLocally, 0},
		"rotate":                           {2, (*model).rotate, onDatabase},
		"upgrade a database":               {2, (*model).upgrade, onDatabase},
		"fail over":                        {1, (*model).failOver, onDatabase | byNobody},
		"rename a database":                {1, (*model).rename, onDatabase},
		"tune a database":                  {1, (*model).tune, onDatabase},
		"reserve CPU for a database":       {1, (*model).reserveDatabaseCPU, onDatabase},
		"resize a database":                {1, (*model).resizeDatabase, onDatabase},
		"reset a database":                 {1, (*model).resetDatabase, onDatabase | guarded},
		"restore a database in place":      {1, (*model).restoreInPlace, onDatabase | guarded},
		"retry a restore in place":         {1, (*model).retryRestore, onDatabase | guarded},
		"restore a database and link it":   {1, (*model).restoreAndLink, 0},
		"restore a volume and attach it":   {1, (*model).restoreAndAttach, guarded},
		"restore a volume in place":        {1, (*model).restoreInPlace, guarded},
		"stop during a restore":            {1, (*model).stopDuringRestore, guarded},
		"stop a database during a restore": {1, (*model).stopDuringRestore, onDatabase | guarded},
		"cancel a restore":                 {1, (*model).cancelRestore, guarded},
		"import a volume":                  {1, (*model).importVolume, guarded},
		"move to another disk":             {1, (*model).moveToOtherDisk, byNobody},
		"use an offer":                     {1, (*model).useAnOffer, 0},
		"move two volumes":                 {1, (*model).moveTwoVolumes, byNobody},
		"download a volume":                {1, (*model).download, 0},
		"attach an old volume":             {1, (*model).attachOld, 0},
		"keep a file":                      {1, (*model).keepFile, offProject},
		"detach the volume":                {1, (*model).detach, 0},
		"destroy a volume":                 {2, (*model).destroyVolume, 0},
		"schedule backups":                 {1, (*model).scheduleBackups, 0},
		"write data":                       {1, (*model).writeData, byNobody},
	}
}

func projectOperations() map[string]modelOperation {
	return map[string]modelOperation{
		"apply":                   {5, (*model).applyEdits, onProject | editsFile | migrates},
		"apply and confirm":       {2, (*model).applyAndConfirm, onProject | editsFile | migrates},
		"apply with a setup job":  {1, (*model).applyWithSetup, onProject | migrates},
		"apply with a seed":       {1, (*model).applyWithSeed, onProject},
		"confirm a stale plan":    {1, (*model).confirmStalePlan, onProject | editsFile},
		"prune":                   {2, (*model).prune, onProject},
		"push a commit":           {4, (*model).pushCommit, onProject | editsFile | migrates | byNobody},
		"push a broken commit":    {1, (*model).pushBrokenCommit, onProject | byNobody},
		"approve the commit":      {2, (*model).approveCommit, onProject | editsFile | migrates},
		"review a project":        {1, (*model).reviewProject, onProject | editsFile},
		"share a variable":        {2, (*model).share, onProject},
		"clone":                   {1, (*model).clone, onProject | migrates},
		"promote a project":       {2, (*model).promoteProject, onProject | migrates},
		"protect or unprotect":    {2, (*model).protect, onProject | guarded},
		"rename a project":        {1, (*model).renameProject, onProject | guarded},
		"add a database":          {1, (*model).addDatabase, onProject},
		"add a worker":            {1, (*model).addWorker, onProject},
		"adopt or release an app": {1, (*model).adopt, 0},
		"recreate the project":    {2, (*model).recreateProject, onProject | migrates},
	}
}

func clusterOperations() map[string]modelOperation {
	return map[string]modelOperation{
		"grant roles":            {1, (*model).grantRoles, byNobody},
		"replace the bucket":     {1, (*model).replaceBucket, byNobody},
		"look around":            {1, (*model).lookAround, byNobody},
		"claim a project":        {1, (*model).claimProject, byNobody},
		"issue credentials":      {1, (*model).issueCredentials, byNobody},
		"remove a user":          {1, (*model).removeUser, byNobody},
		"change a setting":       {1, (*model).changeSetting, 0},
		"set a floating address": {1, (*model).setFloatingAddress, 0},
		"set channels":           {1, (*model).setChannels, 0},
		"await an alert":         {1, (*model).awaitAlert, byNobody},
		"set the backup time":    {1, (*model).setBackupTime, 0},
		"change a catalog":       {2, (*model).changeCatalog, 0},
		"label a build node":     {1, (*model).labelBuildNode, 0},
		"change the leader":      {1, (*model).changeLeader, byNobody},
		"add a bucket":           {1, (*model).addBucket, byNobody},
		"lose everything":        {1, (*model).recoverFromBucket, byNobody},
		"test a restore":         {1, (*model).testRestore, byNobody},
		"let days pass":          {1, (*model).passDays, byNobody},
	}
}
