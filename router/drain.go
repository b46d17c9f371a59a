package router

import (
	"net/http"
	"time"
)

var failDrain = failure{status: http.StatusBadGateway, code: "H-drain", title: "The request was interrupted",
	text:   "A deployment or a restart stopped the replica before it had finished this request. Try again.",
	advice: "Allow more time with [deploy] drain in paas.toml; see", run: "paas help drain time"}

// cutByDrain reports whether the replica, whose connection has ended, was stopped at the end of its drain time.
func (ex *exchange) cutByDrain() bool { return ex.up != nil && ex.up.Drained(time.Now()) }

// noteTruncation records why a response ends early. Only the log can tell, because the client has its status already.
func (ex *exchange) noteTruncation(why cause) {
	if why == notEnded && !ex.asksForStream() && ex.cutByDrain() {
		ex.failed = failDrain.code
	}
}
