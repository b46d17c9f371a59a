package outgoing

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"strconv"
	"time"
)

// Sign sets the Paas-Signature header, which authenticates a request and its time. The value is "t=UNIX-TIME,v1=HEX",
// where HEX is the HMAC-SHA256 of the time, a dot, and the body as sent. Sign does nothing if key is empty.
func Sign(h http.Header, key string, now time.Time, body []byte) {
	if key == "" {
		return
	}
	at := strconv.FormatInt(now.Unix(), 10)
	mac := hmac.New(sha256.New, []byte(key))
	mac.Write([]byte(at + "."))
	mac.Write(body)
	h.Set("Paas-Signature", "t="+at+",v1="+hex.EncodeToString(mac.Sum(nil)))
}
