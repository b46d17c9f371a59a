package cluster

// AlertRedundancyLost fires when the cluster would no longer survive a kind of loss that is in Settings.Survived.
const AlertRedundancyLost AlertName = "redundancy-lost"

// LossKind is the unit that fails as a whole.
type LossKind string

// The kinds of losses.
const (
	LossNode LossKind = "node"
	LossZone LossKind = "zone"
)

// LossKinds returns all kinds, the smallest first.
func LossKinds() []LossKind { return []LossKind{LossNode, LossZone} }

// ActionBackupKeyRead is the action of the event that records a read of the backup key.
const ActionBackupKeyRead = "backup.revealed"

// KeyStatus tells whether a user has ever read the backup key.
type KeyStatus string

// The values of KeyStatus.
const (
	KeyUnknown KeyStatus = ""
	KeyUnread  KeyStatus = "unread"
	KeyRead    KeyStatus = "read"
)

// BackupKeyStatus returns Settings.BackupKey. For a key from before LevelRedundancy it relies on the events, and returns
// KeyUnknown if a read may have been dropped from them.
func (s *State) BackupKeyStatus() KeyStatus {
	if s.settings.BackupKey != KeyUnknown {
		return s.settings.BackupKey
	}
	events := 0
	for e := range s.EventsSince(0) {
		events++
		if e.Action == ActionBackupKeyRead {
			return KeyRead
		}
	}
	if events >= KeptEvents {
		return KeyUnknown
	}
	return KeyUnread
}
