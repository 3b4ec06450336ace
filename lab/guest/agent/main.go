// Command agent serves package guest from inside a guest, independently of its network: over a virtio-serial port, with
// HTTP/2 to multiplex the requests.
package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"os"
	"os/exec"
	"time"
)

func main() {
	log.SetPrefix("agent: ")
	port, err := os.OpenFile(os.Args[1], os.O_RDWR, 0)
	if err != nil {
		log.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /run", run)
	mux.HandleFunc("GET /time", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, time.Now().UnixNano()) })
	mux.Handle("/", srrd())
	server := http.Server{Handler: mux, Protocols: new(http.Protocols)}
	server.Protocols.SetUnencryptedHTTP2(true)
	lines := make(listener, 1)
	lines <- serialConn{port}
	log.Fatal(server.Serve(lines))
}

// run executes the command in the request's arguments, with the body as its input. It responds with the output; status
// 422 means that the command failed.
func run(w http.ResponseWriter, r *http.Request) {
	argv := r.URL.Query()["arg"]
	cmd := exec.CommandContext(r.Context(), argv[0], argv[1:]...)
	var out, errs bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = r.Body, &out, &errs
	cmd.WaitDelay = time.Second // a daemon that it has started keeps its output open
	if err := cmd.Run(); err != nil && (cmd.ProcessState == nil || !cmd.ProcessState.Success()) {
		w.WriteHeader(http.StatusUnprocessableEntity)
		fmt.Fprintf(w, "%v: %s", err, errs.Bytes())
	}
	_, _ = out.WriteTo(w)
}

// srrd proxies requests to the API of srrd.
func srrd() http.Handler {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", "/run/srr/srrd.sock")
	}
	return &httputil.ReverseProxy{
		ErrorLog:  log.New(io.Discard, "", 0), // the client gets the error
		Rewrite:   func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", "srrd" },
		Transport: &http.Transport{DialContext: dial, DisableCompression: true}, FlushInterval: -1,
	}
}

// serialConn adapts the serial port to net.Conn.
type serialConn struct{ *os.File }

func (serialConn) LocalAddr() net.Addr  { return &net.UnixAddr{Name: "guest"} }
func (serialConn) RemoteAddr() net.Addr { return &net.UnixAddr{Name: "lab"} }

// Close ends the agent: init starts it anew, for the next connection.
func (serialConn) Close() error {
	os.Exit(0)
	return nil
}

// listener hands out the only connection there is.
type listener chan net.Conn

func (l listener) Accept() (net.Conn, error) { return <-l, nil }
func (l listener) Close() error              { return nil }
func (l listener) Addr() net.Addr            { return &net.UnixAddr{Name: "guest"} }
