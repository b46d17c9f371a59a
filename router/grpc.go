package router

import (
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

const grpcType = "application/grpc"

// isGRPCType reports whether a content type marks a gRPC call, which goes to replicas over HTTP/2. gRPC-Web is excluded
// because it is designed for HTTP/1.
func isGRPCType(contentType string) bool {
	rest, ok := strings.CutPrefix(contentType, grpcType)
	return ok && (rest == "" || rest[0] == '+' || rest[0] == ';')
}

// callDeadline returns the deadline of a gRPC call that began at start with the grpc-timeout v, or the zero time if it
// has none.
func callDeadline(v string, start time.Time) time.Time {
	if len(v) < 2 || len(v) > 9 { // the protocol allows 8 digits and a unit
		return time.Time{}
	}
	n, err := strconv.ParseUint(v[:len(v)-1], 10, 32)
	unit := map[byte]time.Duration{'H': time.Hour, 'M': time.Minute, 'S': time.Second,
		'm': time.Millisecond, 'u': time.Microsecond, 'n': time.Nanosecond}[v[len(v)-1]]
	if err != nil || unit == 0 || n > uint64(math.MaxInt64/unit) {
		return time.Time{}
	}
	return start.Add(time.Duration(n) * unit)
}

// Codes of gRPC, see google.golang.org/grpc/codes.
const (
	grpcDeadlineExceeded = 4
	grpcUnimplemented    = 12
	grpcInternal         = 13
	grpcUnavailable      = 14
)

// grpcCode maps an HTTP status to a gRPC code. Only "unavailable" invites clients to retry.
func grpcCode(status int) int {
	switch status {
	case http.StatusGatewayTimeout, http.StatusRequestTimeout:
		return grpcDeadlineExceeded
	case http.StatusNotFound:
		return grpcUnimplemented
	case http.StatusBadGateway, http.StatusServiceUnavailable:
		return grpcUnavailable
	}
	return grpcInternal
}

// grpcStatus returns the gRPC trailers for a failure.
func grpcStatus(f failure) http.Header {
	return http.Header{
		"Grpc-Status":  {strconv.Itoa(grpcCode(f.status))},
		"Grpc-Message": {url.PathEscape(f.code + ": " + f.detail())},
	}
}
