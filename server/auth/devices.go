package auth

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"sync"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
)

const (
	// A user has deviceLife to approve a login. The CLI, which polls every second, then has tokenWait to exchange its
	// one-time token.
	deviceLife, tokenWait = 10 * time.Minute, time.Minute
	// maxDevices limits pending logins, which need no authentication to start. The oldest is evicted first.
	maxDevices = 1000
)

// codeLetters omits vowels, so that codes form no words, and letters that look alike.
const codeLetters = "BCDFGHJKLMNPQRSTVWXZ"

// deviceService holds the CLI logins that await a user's approval. They are kept in the leader's memory, so the CLI
// must start over after a change of leader.
type deviceService struct {
	*tokenService
	mu  sync.Mutex
	all map[string]*device // by code; guarded by mu
}

type device struct {
	api.Device
	secret [sha256.Size]byte // hash of the secret
	until  time.Time
	token  cluster.Redacted // "" until a user approves
}

func (d *deviceService) StartDevice(ctx context.Context, in api.StartDevice) (*api.StartedDevice, error) {
	if err := checkTokenName(in.Name); err != nil {
		return nil, err
	}
	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // it never fails
	text, now := base64.RawURLEncoding.EncodeToString(secret), time.Now().UTC()
	x := &device{Device: api.Device{Name: in.Name, Source: rest.Address(ctx),
		StartAt: now}, secret: sha256.Sum256([]byte(text)), until: now.Add(deviceLife)}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.evict(now)
	code := deviceCode()
	for d.all[code] != nil {
		code = deviceCode()
	}
	d.all[code] = x
	return &api.StartedDevice{Secret: cluster.Redacted(text), Code: code, URL: d.DashboardURL() + "/device?code=" + code,
		ExpiresAt: x.until}, nil
}

// deviceCode returns eight random letters, such as "BCDF-GHJK".
func deviceCode() string {
	raw := make([]byte, 8)
	_, _ = rand.Read(raw) // it never fails
	code := make([]byte, 0, 9)
	for i, b := range raw {
		if i == 4 {
			code = append(code, '-')
		}
		code = append(code, codeLetters[int(b)%len(codeLetters)])
	}
	return string(code)
}

// evict removes expired logins, and the oldest login if the table is full. The caller holds mu.
func (d *deviceService) evict(now time.Time) {
	oldest := ""
	for code, x := range d.all {
		if now.After(x.until) {
			delete(d.all, code)
		} else if oldest == "" || x.until.Before(d.all[oldest].until) {
			oldest = code
		}
	}
	if len(d.all) >= maxDevices {
		delete(d.all, oldest)
	}
}

// pending returns the login with the given code if it still awaits approval. The caller holds mu.
func (d *deviceService) pending(code string) (*device, error) {
	x := d.all[code]
	if x == nil || x.token != "" || time.Now().After(x.until) {
		return nil, cluster.NotFound("device", "no CLI login is pending for this code").
			Because("the code has already been used or has expired").
			WithFix("start the login again", "paas login URL")
	}
	return x, nil
}

func (d *deviceService) Device(_ context.Context, code string) (*api.Device, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	x, err := d.pending(code)
	if err != nil {
		return nil, err
	}
	shown := x.Device
	return &shown, nil
}

func (d *deviceService) AllowDevice(ctx context.Context, code string) error {
	if _, err := d.Device(ctx, code); err != nil {
		return err
	}
	link, err := d.createOneTimeForCaller(ctx, tokenWait)
	if err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	x, err := d.pending(code)
	if err != nil {
		return err // another user approved first; the unused token expires
	}
	x.token, x.until = cluster.Redacted(link.Text), time.Now().Add(tokenWait)
	return nil
}

func (d *deviceService) DeviceToken(_ context.Context, in api.DeviceSecret) (*api.DeviceToken, error) {
	hash := sha256.Sum256([]byte(in.Secret.Reveal()))
	d.mu.Lock()
	defer d.mu.Unlock()
	for code, x := range d.all {
		if subtle.ConstantTimeCompare(hash[:], x.secret[:]) != 1 || time.Now().After(x.until) {
			continue
		}
		if x.token == "" {
			return nil, cluster.Conflict(api.CodeNotAllowedYet, "the login is waiting for approval")
		}
		delete(d.all, code)
		return &api.DeviceToken{Token: x.token}, nil
	}
	return nil, cluster.NotFound("device", "the login has expired").
		Because("it was not approved in time, or the leader changed").WithFix("start it again", "paas login URL")
}
