package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"srr/internal/base/version"
	"srr/internal/cli/manual"
)

const rootLong = `srrctl shows and controls a cluster of srrd daemons through the daemon of this
node. It must run as root or as the daemon's own user.

With --server and a client certificate, it connects to a node's web console instead,
from any machine and as any user. "This node" then means that node, or the node to
which --on forwards the command. --context selects a console and the certificates
by the name of a cluster; see "srrctl contexts --help".

Exit codes:
  0  success
  1  failure
  2  usage error
  3  the daemon, or the node that --on names, is unreachable
  4  refused by a rule or for lack of permission; the reason and a remedy are
     printed
  5  "status --exit-code", "doctor", "survives", "quorum" or "fence" found a problem,
     "mirror verify --wait" left differences, "mirror grow" is incomplete,
     "node remove" cannot proceed, a reachable server cannot apply a shared change,
     or a --timeout expired

Environment:
  SRR_SOCKET  the daemon's socket, unless --socket is given
  SRR_SERVER  the web console to connect to, unless --server or --socket is given
  SRR_CONTEXT the cluster to connect to, unless --context or --socket is given;
              it excludes the two variables above
  SRR_CLUSTERS
              the file of the contexts, instead of ~/.config/srr/clusters.yaml
  SRR_CA, SRR_CRL, SRR_CERT, SRR_KEY
              TLS files for that connection, unless --ca, --crl, --cert, --key are given
  EDITOR      the editor of "config edit"
  NO_COLOR    if set, print without colors`

const rootExample = `  srrctl status                       what is wrong, and what runs where
  srrctl explain web                  why web is where it is
  srrctl move web n2 --until 8h       run web on n2 until this evening
  srrctl drain && apt upgrade         first move all services away, and wait for that
  srrctl events --since 1h -o json    what happened in the last hour
  srrctl services -o json | jq -r '.[].name'
  srrctl --server n1.example.org:8443 --on n2 drain
                                      drain n2, from anywhere, by the console of n1`

// The groups of commands in the help.
const (
	groupInspect = "look"
	groupService = "service"
	groupDisk    = "disk"
	groupNode    = "node"
	groupShared  = "shared"
	groupCluster = "cluster"
	groupOther   = "other"
)

func (a *app) root() *cobra.Command {
	root := &cobra.Command{
		Use:               "srrctl",
		Short:             "Show and control an SRR cluster",
		Long:              rootLong,
		Example:           rootExample,
		Version:           version.Version(),
		PersistentPreRunE: a.begin,
		SilenceErrors:     true,
		SilenceUsage:      true,
	}
	root.PersistentFlags().StringVar(&a.socket, "socket", "", "the daemon's socket `PATH` (default $SRR_SOCKET or /run/srr/srrd.sock)")
	a.remote.add(root.PersistentFlags())
	_ = root.RegisterFlagCompletionFunc("context", a.completeContexts)
	_ = root.RegisterFlagCompletionFunc("on", a.completeNodes)
	root.PersistentFlags().VarP(&a.format, "output", "o", "output `FORMAT`: table or json")
	root.CompletionOptions.DisableDefaultCmd = true
	root.AddGroup(
		&cobra.Group{ID: groupInspect, Title: "Look:"},
		&cobra.Group{ID: groupService, Title: "Services and groups:"},
		&cobra.Group{ID: groupDisk, Title: "Mirrored disks:"},
		&cobra.Group{ID: groupNode, Title: "This node:"},
		&cobra.Group{ID: groupShared, Title: "Shared cluster:"},
		&cobra.Group{ID: groupCluster, Title: "Certificates and access:"},
		&cobra.Group{ID: groupOther, Title: "Other:"},
	)
	add := func(group string, commands ...*cobra.Command) {
		for _, c := range commands {
			c.GroupID = group
			c.DisableFlagsInUseLine = true
			root.AddCommand(c)
		}
	}
	add(groupInspect, clusterWide(a.status(), a.nodes(), a.services(), a.groups(), a.show(), a.explain(), a.whatIf(), a.survives(), a.watch())...)
	add(groupInspect, a.events(), a.availability(), a.output(), a.lsdb(), a.doctor())
	add(groupInspect, clusterWide(a.quorum())...)
	for _, c := range a.declared("") {
		add(c.GroupID, c)
	}
	add(groupService, a.configure())
	add(groupDisk, clusterWide(a.mirror())...)
	add(groupDisk, a.follower())
	add(groupShared, a.config(), a.node(), a.cluster())
	add(groupCluster, a.authority(), a.token(), a.join(), a.login(), a.contexts())
	add(groupOther, a.completion(), a.versionCommand(), a.support(), a.genDocs())
	root.SetHelpCommandGroupID(groupOther)
	manual.Page(root, 1)
	manual.StrictHelp(root)
	shortenHelp(root)
	manual.PlainSwitches(root)
	_ = root.RegisterFlagCompletionFunc("output", cobra.FixedCompletions([]string{"table", "json"}, cobra.ShellCompDirectiveNoFileComp))
	return root
}

// args requires one argument per name; a name in brackets is optional.
func args(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, given []string) error {
		for i, n := range names {
			if i >= len(given) && !strings.HasPrefix(n, "[") {
				return fmt.Errorf("%s needs %s: %s", cmd.Name(), n, cmd.UseLine())
			}
		}
		repeats := len(names) > 0 && strings.HasSuffix(names[len(names)-1], "...]")
		if len(given) > len(names) && !repeats {
			return fmt.Errorf("%s does not take %q: %s", cmd.Name(), given[len(names)], cmd.UseLine())
		}
		return nil
	}
}

// subcommand is args for a command that only groups others. Arguments after an unknown subcommand are ignored.
func subcommand(cmd *cobra.Command, given []string) error {
	return args("COMMAND")(cmd, given[:min(len(given), 1)])
}

// format is the output format.
type format string

const (
	formatTable format = "table"
	formatJSON  format = "json"
)

var _ pflag.Value = (*format)(nil)

func (f *format) String() string { return string(*f) }
func (f *format) Type() string   { return "FORMAT" }

func (f *format) Set(s string) error {
	if v := format(s); v == formatTable || v == formatJSON {
		*f = v
		return nil
	}
	return errors.New("want table or json")
}
