package rest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"paas/internal/testutil/await"
)

func TestAStalledUploadEndsWithItsConnection(t *testing.T) {
	for name, responds := range map[string]bool{"before the response": false, "during the response": true} {
		t.Run(name, func(t *testing.T) {
			stalled := make(chan struct{}, 1)
			server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				_, _ = r.Body.Read(make([]byte, 1))
				if responds {
					_, _ = w.Write([]byte("progress"))
					_ = http.NewResponseController(w).Flush()
				} else {
					stalled <- struct{}{}
				}
				<-r.Context().Done()
			}))
			server.EnableHTTP2 = true
			server.StartTLS()
			defer server.Close()
			c, err := NewClient(ClientConfig{URL: server.URL, TLS: server.Client().Transport.(*http.Transport).TLSClientConfig})
			if err != nil {
				t.Fatal(err)
			}
			source, w := io.Pipe()
			defer w.Close()
			go func() { _, _ = w.Write([]byte("x")) }()
			result := make(chan error, 1)
			go func() {
				result <- c.CopyTo(t.Context(), Request{Method: http.MethodPost, Path: "/"}.WithUpload("text/plain", source), signalWriter(stalled))
			}()
			await.Receive(t, "the upload stalls", stalled)
			server.CloseClientConnections()
			if await.Receive(t, "the request ends", result) == nil {
				t.Error("the request has succeeded")
			}
		})
	}
}

// signalWriter sends a value for each write.
type signalWriter chan<- struct{}

func (w signalWriter) Write(p []byte) (int, error) {
	w <- struct{}{}
	return len(p), nil
}
