package cluster

import (
	"iter"
	"net/url"
	"strings"
	"time"
)

// ArchiveID names an archive, and its folder wherever backups lie. It is random.
type ArchiveID string

var archiveIDRE = Pattern(`^[0-9a-f]{16}$`)

// Validate reports why id cannot name an archive.
func (id ArchiveID) Validate() error {
	if !archiveIDRE().MatchString(string(id)) {
		return Invalid("data_backup", "archive ID %s is not valid", quote(string(id)))
	}
	return nil
}

// BackupsKept is the time for which backups are kept, also after their volume or app was destroyed.
const BackupsKept = 7 * 24 * time.Hour

// Archive stands for the backups of a volume or a service. The state does not list them: the names
// of their files do (server/archive).
type Archive struct {
	ID     ArchiveID  `json:"id"`
	App    AppName    `json:"app"`
	Volume VolumeName `json:"volume"`
	// Service is nil if the backups hold plain files.
	Service   *Service  `json:"service,omitempty"`
	Scheduled bool      `json:"scheduled"`
	CreatedAt time.Time `json:"created_at"`
	// EndedAt is set when the volume or its app is destroyed.
	EndedAt time.Time `json:"ended_at,omitzero"`
	// Rehearsal is the last one; nil before the first.
	Rehearsal *Rehearsal `json:"rehearsal,omitempty"`
	// Proven is the time of the newest full backup that a rehearsal restored. Only older ones expire.
	Proven time.Time `json:"proven,omitzero"`
	// Inherited is nil unless the archive came with a restore from the bucket. Only that restore writes it.
	Inherited *Inheritance `json:"-" cbor:"inherited,omitempty"`
}

// Inheritance marks an archive as another cluster's, which may still run: it is read, and never changed.
type Inheritance struct {
	// Volume is the one that the archive backed up at the restore; "" if the archive had ended before.
	Volume VolumeID `json:"volume,omitempty"`
	// Scheduled is the setting that the volume's next archive gets.
	Scheduled bool `json:"scheduled,omitempty"`
	// Wait is how long a leader waits for a host that has the volume, before it restores the volume from the archive.
	Wait time.Duration `json:"wait_ns,omitempty"`
}

// Rehearsal is the result of restoring the newest backup for a test.
type Rehearsal struct {
	At     time.Time     `json:"at"`
	Took   time.Duration `json:"took_ns"`
	Failed bool          `json:"failed,omitempty"`
	// Result says in one line what was found, or what failed.
	Result string `json:"result"`
}

// BackupSettings hold for all archives.
type BackupSettings struct {
	// Key is an identity of age, to which all backups are encrypted. It never changes.
	Key Secret `json:"key"`
	// Bucket gets a copy of each backup; nil if only servers do.
	Bucket       *Bucket `json:"bucket,omitempty"`
	BucketSecret Secret  `json:"bucket_secret"`
	// RestoredAt is when the cluster was last restored from a backup; zero if never. Only a restore writes it. It
	// keeps the cluster's scheduled backups apart from those of its original.
	RestoredAt time.Time `json:"restored_at,omitzero"`
}

// Bucket is a place in S3-compatible storage.
type Bucket struct {
	// URL is https://HOST/BUCKET, with or without /FOLDER.
	URL    string `json:"url"`
	Region string `json:"region,omitempty"`
	KeyID  string `json:"key_id"`
	// CA (PEM) signs the server's certificate; "" means the system's authorities.
	CA string `json:"ca,omitempty"`
}

var (
	bucketPathRE = Pattern(`^/[a-z0-9][a-z0-9.-]{1,61}[a-z0-9](/[A-Za-z0-9_-][A-Za-z0-9._-]*)*/?$`)
	bucketWordRE = Pattern(`^[!-~]{0,200}$`)
)

// Parts returns the bucket's server, its name, and the folder in it. An error says why b is not valid.
func (b *Bucket) Parts() (server *url.URL, name, folder string, err error) {
	bad := Invalid("bucket", "the bucket is not valid").WithHint("name it like this: paas backup storage set https://s3.example.com/BUCKET --key-id ID")
	u, err := url.Parse(b.URL)
	switch {
	case err != nil || len(b.URL) > 500 || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "":
		return nil, "", "", bad.Because("its URL has to begin with https:// or http:// and the storage's host")
	case u.User != nil || u.RawQuery != "" || u.Fragment != "" || !bucketPathRE().MatchString(u.Path):
		return nil, "", "", bad.Because("its URL has to hold the host, the bucket's name, perhaps a folder, and nothing else")
	case b.KeyID == "" || !bucketWordRE().MatchString(b.KeyID):
		return nil, "", "", bad.Because("the ID of its access key is missing, or is not one word")
	case !bucketWordRE().MatchString(b.Region):
		return nil, "", "", bad.Because("its region is not one word")
	case len(b.CA) > maxDrainCA:
		return nil, "", "", bad.Because("its certificate authority is larger than 256 KiB")
	}
	name, folder, _ = strings.Cut(strings.Trim(u.Path, "/"), "/")
	return u, name, folder, nil
}

// Archives yields all archives.
func (s *State) Archives() iter.Seq[*Archive] { return s.archives.all() }

// Archive returns an archive; nil if there is none with that ID.
func (s *State) Archive(id ArchiveID) *Archive {
	a, _ := s.archives.get(id)
	return a
}

// ArchiveOf returns the archive that takes new backups of a volume; nil if there is none.
func (s *State) ArchiveOf(app AppName, volume VolumeName) *Archive {
	for a := range s.Archives() {
		if a.App == app && a.Volume == volume && a.EndedAt.IsZero() {
			return a
		}
	}
	return nil
}

// BackupSettings returns nil until the first backup or bucket needs them.
func (s *State) BackupSettings() *BackupSettings { return s.backups }

// PutBackupSettings replaces the settings.
func (d *Draft) PutBackupSettings(b *BackupSettings) { d.s.backups = b }

// PutArchive stores a.
func (d *Draft) PutArchive(a Archive) { d.s.archives = d.s.archives.set(a.ID, &a) }

// RemoveArchive drops the record of an archive.
func (d *Draft) RemoveArchive(id ArchiveID) { d.s.archives = d.s.archives.del(id) }
