package cluster

import (
	"iter"
	"net/url"
	"strings"
	"time"

	"paas/cluster/radix"
)

// ArchiveID is the random ID of an archive. It also names the archive's directory in backup storage.
type ArchiveID string

var archiveIDRE = Pattern(`^[0-9a-f]{16}$`)

// Validate checks that id is well formed.
func (id ArchiveID) Validate() error {
	if !archiveIDRE().MatchString(string(id)) {
		return Invalid("data_backup", "archive ID %s is not valid", Quote(string(id)))
	}
	return nil
}

// BackupsKept is the retention period of backups. It also applies after their volume or app is destroyed.
const BackupsKept = 7 * 24 * time.Hour

// Archive is the set of backups of a volume or a service. The state does not list the backups; their file names do (see
// server/data/archive).
type Archive struct {
	ID     ArchiveID  `json:"id"`
	App    AppName    `json:"app"`
	Volume VolumeName `json:"volume"`
	// Owner is like Volume.Owner.
	Owner AppID `json:"-" cbor:"owner,omitempty"`
	// Service is nil if the backups hold plain files.
	Service   *Service  `json:"service,omitempty"`
	Scheduled bool      `json:"scheduled"`
	CreatedAt time.Time `json:"created_at"`
	// EndedAt is set when the volume or its app is destroyed, or the archive gets a successor.
	EndedAt time.Time `json:"ended_at,omitzero"`
	// Replaced is set if it ended with a restore in place. The next archive of the volume was created at EndedAt.
	Replaced bool `json:"replaced,omitempty"`
	// KeptIn is the volume that kept the replaced data, from LevelOrigins on.
	KeptIn VolumeID `json:"-" cbor:"kept_in,omitempty"`
	// Undecided is set if no user has turned the schedule on or off, so that a bucket turns it on.
	Undecided bool `json:"-" cbor:"undecided,omitempty"`
	// Successor is the archive that continues this one, which ended because its backups were dated in the future.
	Successor ArchiveID `json:"successor,omitempty"`
	// Origin is the backup that a restore in place has put into the volume, or nil. A recovery uses it while the archive
	// has no backup of its own. A zero moment means the latest data.
	Origin *BackupPoint `json:"-" cbor:"origin,omitempty"`
	// Rehearsal is the latest restore test, or nil before the first.
	Rehearsal *Rehearsal `json:"rehearsal,omitempty"`
	// VerifiedAt is the time of the newest full backup that passed a restore test. Only older backups expire.
	VerifiedAt time.Time `json:"proven,omitzero"`
	// DamagedPacks names the packs that had no intact copy after the latest restore test, so that no leader reuses them.
	// Spaces separate the names, because clients may compare archives with ==.
	DamagedPacks string `json:"-" cbor:"damaged_packs,omitempty"`
	// Inherited is nil unless the archive came with a restore from the bucket. Only that restore writes it.
	Inherited *Inheritance `json:"-" cbor:"inherited,omitempty"`
}

// BackupPoint identifies the data of an archive at one moment.
type BackupPoint struct {
	Archive ArchiveID `json:"archive"`
	Moment  time.Time `json:"moment"`
}

// Inheritance marks an archive as read-only because it belongs to another cluster, which may still be running.
type Inheritance struct {
	// Volume is the archive's volume at the time of the restore, or "" if the archive had already ended.
	Volume VolumeID `json:"volume,omitempty"`
	// Scheduled is the setting that the volume's next archive gets.
	Scheduled bool `json:"scheduled,omitempty"`
	// Wait is the time that the leader waits for a host with the volume before it restores the volume from the archive.
	Wait time.Duration `json:"wait_ns,omitempty"`
}

// Rehearsal is the result of a restore test of the newest backup.
type Rehearsal struct {
	At     time.Time     `json:"at"`
	Took   time.Duration `json:"took_ns"`
	Failed bool          `json:"failed,omitempty"`
	// OnlyCopies is set if nothing but the check of the copies has failed, so that no trial restore is needed to clear that.
	OnlyCopies bool `json:"-" cbor:"only_copies,omitempty"`
	// Result describes the restored data or the failure, in one line.
	Result string `json:"result"`
}

// BackupSettings apply to all archives.
type BackupSettings struct {
	// Key is the age identity to which all backups are encrypted. It never changes.
	Key Secret `json:"key"`
	// Bucket gets a copy of each backup; nil if only servers do.
	Bucket       *Bucket `json:"bucket,omitempty"`
	BucketSecret Secret  `json:"bucket_secret"`
	// RestoredAt is the time of the cluster's last restore from a backup, or zero. Only a restore writes it. It keeps
	// the cluster's scheduled backups apart from the original cluster's.
	RestoredAt time.Time `json:"restored_at,omitzero"`
	// Test is set if that restore was a test, whose cluster only reads the bucket. Only a restore writes it.
	Test bool `json:"-" cbor:"test,omitempty"`
	// Former lists the earlier buckets from which backups still have to be copied.
	Former []FormerBucket `json:"-" cbor:"former,omitempty"`
}

// FormerBucket is a bucket that was replaced or removed. It may have the only copy of a backup, so paas still reads it.
type FormerBucket struct {
	Bucket Bucket    `json:"bucket"`
	Secret Secret    `json:"secret"`
	Since  time.Time `json:"since"`
}

// Bucket is a location in S3-compatible storage.
type Bucket struct {
	// URL is https://HOST/BUCKET, with or without /FOLDER.
	URL    string `json:"url"`
	Region string `json:"region,omitempty"`
	KeyID  string `json:"key_id"`
	// CA is the PEM certificate that signs the server's certificate. If empty, the system's roots are used.
	CA string `json:"ca,omitempty"`
}

var (
	bucketPathRE = Pattern(`^/[a-z0-9][a-z0-9.-]{1,61}[a-z0-9](/[A-Za-z0-9_-][A-Za-z0-9._-]*)*/?$`)
	bucketWordRE = Pattern(`^[!-~]{0,200}$`)
)

// Parts validates b and returns its server, bucket name and folder.
func (b *Bucket) Parts() (server *url.URL, name, folder string, err error) {
	bad := Invalid("bucket", "the bucket is not valid").
		WithFix("for example", "paas backup storage set https://s3.example.com/BUCKET --key-id ID")
	u, err := url.Parse(b.URL)
	switch {
	case err != nil || len(b.URL) > 500 || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "":
		return nil, "", "", bad.Because("the URL must start with https:// or http:// and a host")
	case u.User != nil || u.RawQuery != "" || u.Fragment != "" || !bucketPathRE().MatchString(u.Path):
		return nil, "", "", bad.Because("the URL must contain only a host, a bucket name and an optional prefix")
	case b.KeyID == "" || !bucketWordRE().MatchString(b.KeyID):
		return nil, "", "", bad.Because("the access key ID is missing or contains spaces")
	case !bucketWordRE().MatchString(b.Region):
		return nil, "", "", bad.Because("the region must be a single word")
	case len(b.CA) > maxDrainCA:
		return nil, "", "", bad.Because("the CA certificate is larger than 256 KiB")
	}
	name, folder, _ = strings.Cut(strings.Trim(u.Path, "/"), "/")
	return u, name, folder, nil
}

// Archives yields all archives.
func (s *State) Archives() iter.Seq[*Archive] { return radix.Values(s.archives) }

// Archive returns an archive; nil if there is none with that ID.
func (s *State) Archive(id ArchiveID) *Archive {
	a, _ := radix.Get(s.archives, id)
	return a
}

// ArchiveOf returns the archive that receives a volume's new backups, or nil.
func (s *State) ArchiveOf(app AppName, volume VolumeName) *Archive {
	for a := range s.Archives() {
		if a.App == app && a.Volume == volume && a.EndedAt.IsZero() {
			return a
		}
	}
	return nil
}

// ArchiveBefore returns the archive that x has succeeded in a restore in place, or nil.
func (s *State) ArchiveBefore(x *Archive) *Archive {
	for a := range s.Archives() {
		if a.Replaced && a.ID != x.ID && a.App == x.App && a.Volume == x.Volume && a.EndedAt.Equal(x.CreatedAt) {
			return a
		}
	}
	return nil
}

// ArchiveNeeded reports whether an archive that follows x has no verified backup yet, so that x must not expire.
func (s *State) ArchiveNeeded(x *Archive) bool {
	for next := range s.Archives() {
		if next.VerifiedAt.IsZero() && (next.ID == x.Successor || next.Origin != nil && next.Origin.Archive == x.ID ||
			x.Replaced && next.App == x.App && s.ArchiveBefore(next) == x) {
			return true
		}
	}
	return false
}

// BackupSettings returns nil until the first backup or bucket needs them.
func (s *State) BackupSettings() *BackupSettings { return s.backups }

// PutBackupSettings replaces the settings.
func (d *Draft) PutBackupSettings(b *BackupSettings) { d.s.backups = b }

// PutArchive stores a.
func (d *Draft) PutArchive(a Archive) { radix.Set(&d.s.archives, a.ID, &a) }

// RemoveArchive drops the record of an archive.
func (d *Draft) RemoveArchive(id ArchiveID) { radix.Delete(&d.s.archives, id) }
