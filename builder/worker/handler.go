package worker

import (
	"errors"
	"io"
	"net/http"
	"strconv"
)

// PathPrefix begins the paths of Handler.
const PathPrefix = "/builds/"

// Handler serves the requests of a Client. The caller must admit only servers.
func (w *Worker) Handler() http.Handler {
	mux := http.NewServeMux()
	for method, serve := range map[string]func(http.ResponseWriter, *http.Request, string) error{
		http.MethodPut: w.serveStart, http.MethodGet: w.serveFollow, http.MethodPost: w.serveAnswer,
		http.MethodDelete: func(_ http.ResponseWriter, r *http.Request, id string) error { return w.Remove(r.Context(), id) },
	} {
		mux.HandleFunc(method+" "+PathPrefix+"{id}", func(out http.ResponseWriter, r *http.Request) {
			if err := serve(out, r, r.PathValue("id")); errors.Is(err, ErrUnknown) {
				out.WriteHeader(http.StatusGone)
			} else if err != nil {
				http.Error(out, err.Error(), http.StatusInternalServerError)
			}
		})
	}
	return mux
}

func (w *Worker) serveStart(_ http.ResponseWriter, r *http.Request, id string) error {
	var order Order
	in := newDecoder(r.Body)
	if err := in.Decode(&order); err != nil {
		return err
	}
	return w.Start(r.Context(), id, order, io.MultiReader(in.Buffered(), r.Body))
}

func (w *Worker) serveFollow(out http.ResponseWriter, r *http.Request, id string) error {
	from, err := strconv.Atoi(r.FormValue("from"))
	if err != nil {
		return err
	}
	begun := false
	err = w.Follow(r.Context(), id, from, func(e Event) error {
		data, err := Encode(e)
		begun = true
		if err == nil {
			_, err = out.Write(data)
		}
		if err == nil && e.Pulse {
			err = http.NewResponseController(out).Flush()
		}
		return err
	})
	if begun { // a client that has not received the End asks again
		return nil
	}
	return err
}

func (w *Worker) serveAnswer(_ http.ResponseWriter, r *http.Request, id string) error {
	var a Answer
	if err := newDecoder(r.Body).Decode(&a); err != nil {
		return err
	}
	return w.Answer(r.Context(), id, a)
}
