package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"srr/internal/api/client"
	"srr/internal/api/contexts"
	"srr/internal/identity"
)

// remote holds the address of a console to use instead of the local daemon, and the credentials for it.
type remote struct {
	server, ca, crl, cert, key string
	context                    string // name of a cluster in the clusters file, which supplies the above
	anyConsole                 bool   // the command means the same on every node
	on                         string // node to which the console or the daemon forwards requests
	as                         string // expected server identity, a certificate name or a router ID; "": the host in server
}

func (r *remote) add(f *pflag.FlagSet) {
	f.StringVar(&r.server, "server", "", "connect to a node's web console at `HOST:PORT` instead of the local daemon (default $SRR_SERVER)")
	f.StringVar(&r.context, "context", "", "connect to the cluster of this `NAME` in ~/.config/srr/clusters.yaml (default $SRR_CONTEXT)")
	f.StringVar(&r.ca, "ca", "", "`FILE` of the cluster's CA (default $SRR_CA or ~/.config/srr/ca.crt)")
	f.StringVar(&r.crl, "crl", "", "`FILE` of the CA's revocation list (default $SRR_CRL, or crl.pem beside the file of the CA)")
	f.StringVar(&r.cert, "cert", "", "`FILE` of your certificate (default $SRR_CERT or ~/.config/srr/user.crt)")
	f.StringVar(&r.key, "key", "", "`FILE` of its key (default $SRR_KEY, ~/.config/srr/user.key, or the file of the certificate)")
	f.StringVar(&r.on, "on", "", "send the command to this `NODE`, through a web console or, in a shared cluster, through the local daemon")
}

// checkOnPosition refuses --on before a command that has a flag of that name. Cobra would read "--on n1 fence" as
// "fence n1 --on", which powers n1 on.
func checkOnPosition(cmd *cobra.Command, args []string) error {
	hasOwnFlag := cmd.LocalNonPersistentFlags().Lookup("on") != nil
	before := args[:max(slices.Index(args, cmd.Name()), 0)]
	if hasOwnFlag && slices.Contains(before, "--on") {
		return fmt.Errorf("--on cannot send %s to another node: run the command there", cmd.Name())
	}
	return nil
}

// The annotations of commands; see the functions that set them.
const (
	offlineAnnotation     = "offline"
	standaloneAnnotation  = "standalone"
	clusterWideAnnotation = "cluster-wide"
)

// offline marks a command and its subcommands as needing no daemon.
func offline(c *cobra.Command) *cobra.Command {
	c.Annotations = map[string]string{offlineAnnotation: "yes"}
	return c
}

// standalone marks an offline command that concerns no cluster.
func standalone(c *cobra.Command) *cobra.Command {
	offline(c).Annotations[standaloneAnnotation] = "yes"
	return c
}

// clusterWide marks a query that any node can answer, so that a context may try its next console.
func clusterWide(commands ...*cobra.Command) []*cobra.Command {
	for _, c := range commands {
		if c.Annotations == nil {
			c.Annotations = map[string]string{}
		}
		c.Annotations[clusterWideAnnotation] = "yes"
	}
	return commands
}

// online exempts a subcommand from the offline mark of its parent.
func online(c *cobra.Command) *cobra.Command {
	c.Annotations = map[string]string{offlineAnnotation: "no"}
	return c
}

func isOffline(c *cobra.Command) bool {
	for ; c != nil; c = c.Parent() {
		if c.Annotations[offlineAnnotation] == "no" {
			return false
		}
		// Completion functions connect by themselves, after the line being completed has been parsed.
		if c.Annotations[offlineAnnotation] != "" || c.Name() == cobra.ShellCompRequestCmd {
			return true
		}
	}
	return false
}

// initClient creates the client, unless the command is offline.
func (a *app) initClient(cmd *cobra.Command) (err error) {
	if !isOffline(cmd) {
		a.remote.anyConsole = cmd.Annotations[clusterWideAnnotation] != ""
		a.client, err = a.connect()
		return err
	}
	if a.remote.context != "" {
		return a.usage(fmt.Errorf("%s works on local files and contacts no node: run it on the host concerned, without --context", cmd.CommandPath()))
	}
	if a.contextName() != "" && cmd.Annotations[standaloneAnnotation] == "" && cmd.Name() != cobra.ShellCompRequestCmd {
		return a.usage(fmt.Errorf("%s works on the files of this host, but SRR_CONTEXT selects the cluster %.80q: unset it", cmd.CommandPath(), a.contextName()))
	}
	if a.remote.server != "" || a.remote.on != "" {
		return a.usage(fmt.Errorf("%s works on local files and contacts no node: run it on the host concerned, without --server and --on", cmd.CommandPath()))
	}
	return nil
}

// connect returns a client of the local daemon or of the selected console.
func (a *app) connect() (*client.Client, error) {
	r := a.remote
	if a.socket != "" && r.server != "" {
		return nil, a.usage(errors.New("give either --socket or --server, not both"))
	}
	if err := a.checkNode(r.on); err != nil {
		return nil, err
	}
	if name := a.contextName(); name != "" {
		return a.connectContext(name)
	}
	r.server = a.server()
	if r.server == "" {
		if !hasDaemon {
			return nil, a.usage(errors.New("srrd runs only on Linux: select a cluster with --context NAME or --server HOST:PORT"))
		}
		return client.On(a.network(), a.socketPath()).Via(r.on), nil
	}
	return a.connectRemote(r)
}

// server returns the address of the selected console, or "" for the local daemon.
func (a *app) server() string {
	if a.remote.server == "" && a.socket == "" {
		return a.Getenv("SRR_SERVER")
	}
	return a.remote.server
}

// nodePattern matches the node names that are safe in a request path.
var nodePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)

func (a *app) checkNode(word string) error {
	if word != "" && !nodePattern.MatchString(word) {
		return a.usage(fmt.Errorf("--on %.80q: want the name or the router ID of a node", word))
	}
	return nil
}

func (a *app) connectRemote(r remote) (*client.Client, error) {
	address := strings.TrimSuffix(strings.TrimPrefix(r.server, "https://"), "/")
	if err := identity.CheckServer(address); err != nil {
		return nil, a.usage(fmt.Errorf("%w: want https://HOST:PORT, such as https://n1.example.org:8443", err))
	}
	if err := a.findFiles(&r); err != nil {
		return nil, err
	}
	switch {
	case r.ca == "":
		return nil, a.usage(errors.New("--server needs --ca FILE, $SRR_CA or ~/.config/srr/ca.crt: ca.crt of the cluster, from /etc/srr/pki of a node"))
	case r.cert == "":
		return nil, a.usage(errors.New("--server needs --cert FILE, $SRR_CERT or ~/.config/srr/user.crt; to get a certificate, run on a server that has the CA: srrctl ca issue user NAME --role ROLE --pem FILE"))
	}
	user, err := contexts.Files{CA: r.ca, CRL: r.crl, Cert: r.cert, Key: r.key}.Read(a.Now())
	if err != nil {
		return nil, err
	}
	if c := user.Certificate.Leaf; identity.ExpiresSoon(c, a.Now()) {
		a.printError("your certificate expires at %s; get a new one on a server that has the CA, with srrctl ca issue user NAME", c.NotAfter.In(a.Zone).Format(time.DateTime))
	}
	config, err := user.TLS(cmp.Or(r.as, contexts.Host(address)))
	if err != nil {
		return nil, err
	}
	return client.Remote(address, r.on, config), nil
}

// findFiles fills in the files that no flag names, from the environment or else from the user's configuration
// directory. Without a key file, the key is read from the certificate's file.
func (a *app) findFiles(r *remote) error {
	r.ca = cmp.Or(r.ca, a.Getenv("SRR_CA"), a.userFile("ca.crt"))
	if a.contextName() == "" { // otherwise the variable may belong to another cluster
		r.crl = cmp.Or(r.crl, a.Getenv("SRR_CRL"))
	}
	r.crl = cmp.Or(r.crl, siblingFile(r.ca, identity.FileCRLs))
	switch env := a.Getenv("SRR_CERT"); {
	case r.cert != "":
	case env != "":
		r.cert, r.key = env, cmp.Or(r.key, a.Getenv("SRR_KEY"))
	default:
		r.cert, r.key = a.userFile("user.crt"), cmp.Or(r.key, a.Getenv("SRR_KEY"), a.userFile("user.key"))
	}
	r.key = cmp.Or(r.key, r.cert)
	for _, f := range []*string{&r.ca, &r.crl, &r.cert, &r.key} {
		if *f == "" {
			continue
		}
		var err error
		*f, err = filepath.Abs(*f)
		if err != nil {
			return err
		}
	}
	return nil
}

// siblingFile returns the path of name in the directory of path, or "" if it does not exist.
func siblingFile(path, name string) string {
	other := filepath.Join(filepath.Dir(path), name)
	if _, err := os.Stat(other); path == "" || err != nil {
		return ""
	}
	return other
}

// userFile returns the path of name in the user's configuration directory, or "" if it does not exist.
func (a *app) userFile(name string) string {
	dir := a.userDir()
	path := filepath.Join(dir, name)
	if _, err := os.Stat(path); dir == "" || err != nil {
		return ""
	}
	return path
}

// userDir returns the user's configuration directory, or "" for a user without a home.
func (a *app) userDir() string {
	if dir := a.Getenv("XDG_CONFIG_HOME"); dir != "" {
		return filepath.Join(dir, "srr")
	}
	if home := cmp.Or(a.Getenv("HOME"), a.Getenv("USERPROFILE")); home != "" {
		return filepath.Join(home, ".config", "srr")
	}
	return ""
}
