package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"srr/internal/base/routerid"
	"srr/internal/config/wizard"
	"srr/internal/identity"
)

// frrSetup configures the FRR of this host for srrd. It only adds missing settings, so it is idempotent and preserves
// the operator's configuration.
type frrSetup struct {
	link, area string
	only       bool         // init ends after the setup
	address    netip.Prefix // the first address of the link
	routerID   string       // required by the flag or the node's certificate; may be empty

	daemons string // path of the file that enables FRR's daemons
	run     func(argv ...string) (string, error)
	out     io.Writer
}

// frrFlags adds the flags for the FRR setup to init.
func frrFlags(cmd *cobra.Command) *frrSetup {
	s := &frrSetup{daemons: "/etc/frr/daemons"}
	cmd.Flags().StringVar(&s.link, "ospf-interface", "", "set up FRR first, with OSPF on this interface; adds only what is missing")
	cmd.Flags().StringVar(&s.area, "ospf-area", "", "OSPF area of that interface (default 0)")
	cmd.Flags().BoolVar(&s.only, "frr-only", false, "with --ospf-interface: write no configuration, as before init --shared or srrctl join")
	return s
}

// runIfRequested sets up FRR if the flags request it. It validates its input before it changes anything.
func (s *frrSetup) runIfRequested(ctx context.Context, o wizard.Options, out io.Writer) (err error) {
	switch {
	case s.link == "" && s.area != "":
		return errors.New("--ospf-area requires --ospf-interface")
	case s.link == "" && s.only:
		return errors.New("--frr-only requires --ospf-interface")
	case s.link == "":
		return nil
	case o.VTY != "" || o.OSPFAPI != "":
		return errors.New("--ospf-interface sets up the distribution's FRR, and cannot be combined with --vty or --ospf-api")
	case !isArea(cmp.Or(s.area, "0")):
		return fmt.Errorf("%q is not an OSPF area, such as 0 or 0.0.0.1", s.area)
	}
	if _, err := os.Lstat(o.File); err == nil && !o.Force && !s.only {
		return fmt.Errorf("write %s: it exists already; --force replaces it", o.File)
	}
	s.address, err = firstAddress(s.link)
	if err != nil {
		return err
	}
	s.routerID, err = requiredID(o.RouterID)
	if err != nil {
		return err
	}
	s.out, s.run = out, func(argv ...string) (string, error) {
		output, err := exec.CommandContext(ctx, argv[0], argv[1:]...).CombinedOutput()
		if err != nil {
			err = fmt.Errorf("run %s: %w: %s", strings.Join(argv, " "), err, bytes.TrimSpace(output))
		}
		return string(output), err
	}
	if err := s.startDaemons(); err != nil {
		return err
	}
	return s.configure()
}

func isArea(text string) bool {
	if a, err := netip.ParseAddr(text); err == nil {
		return a.Is4()
	}
	_, err := strconv.ParseUint(text, 10, 32)
	return err == nil
}

// firstAddress returns the first IPv4 address of an interface. It also ensures that the name is a single vtysh token,
// because the kernel allows no other names.
func firstAddress(name string) (netip.Prefix, error) {
	link, err := net.InterfaceByName(name)
	if err != nil {
		return netip.Prefix{}, fmt.Errorf("there is no interface %q here; `ip -br address` lists them", name)
	}
	all, err := link.Addrs()
	if err != nil {
		return netip.Prefix{}, fmt.Errorf("read the addresses of %s: %w", name, err)
	}
	for _, a := range all {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().Is4() && !p.Addr().IsLoopback() {
			return p, nil
		}
	}
	return netip.Prefix{}, fmt.Errorf("interface %s has no IPv4 address that a router could reach", name)
}

// requiredID returns the router ID of the flag, or else that of the node's certificate, or else "".
func requiredID(flag string) (string, error) {
	if flag != "" {
		id, err := routerid.Parse(flag)
		return id.String(), err
	}
	_, node, err := identity.LocalNode(identity.DefaultDir)
	if err != nil || node.RouterID == 0 {
		return "", err
	}
	return node.RouterID.String(), nil
}

var (
	daemonOn     = regexp.MustCompile(`(?m)^(\w+d)=["']?yes`)
	ospfdOptions = regexp.MustCompile(`(?m)^ospfd_options=(?:"([^"]*)"|'([^']*)')?`)
)

// startDaemons enables ospfd with its API. An FRR that is already in use is not restarted: that would remove the host's
// routes and lose unsaved configuration.
func (s *frrSetup) startDaemons() error {
	file, err := os.ReadFile(s.daemons)
	if err != nil {
		return fmt.Errorf("set up FRR, whose package must be installed: %w", err)
	}
	text, changes, err := withOSPFd(string(file))
	if err != nil {
		return fmt.Errorf("change %s: %w", s.daemons, err)
	}
	if len(changes) == 0 {
		return nil
	}
	// It is written in place, so that it keeps its owner and mode.
	if err := os.WriteFile(s.daemons, []byte(text), 0o640); err != nil {
		return err
	}
	fmt.Fprintf(s.out, "Changed %s: %s.\n", s.daemons, strings.Join(changes, ", "))
	if on := daemonOn.FindSubmatch(file); on != nil {
		return fmt.Errorf("FRR is in use on this host (%s), and a restart interrupts it: at a suitable time, run `systemctl restart frr`, and then repeat this command", on[1])
	}
	for _, verb := range []string{"enable", "restart"} {
		if _, err := s.run("systemctl", verb, "frr"); err != nil {
			return err
		}
	}
	fmt.Fprintln(s.out, "Enabled and restarted frr.")
	return nil
}

// withOSPFd returns FRR's daemons file with the settings that srrd needs, and a description of each change. bfdd is
// enabled only together with ospfd, because srrd works without it.
func withOSPFd(text string) (_ string, changes []string, _ error) {
	on := map[string]bool{}
	for _, m := range daemonOn.FindAllStringSubmatch(text, -1) {
		on[m[1]] = true
	}
	for _, name := range []string{"ospfd", "bfdd"} {
		if !on["ospfd"] && !on[name] {
			text, changes = assign(text, name, "yes"), append(changes, name+"=yes")
		}
	}
	options := "-A 127.0.0.1"
	for _, m := range ospfdOptions.FindAllStringSubmatch(text, -1) { // the last one counts
		options = m[1] + m[2]
		if m[0] == "ospfd_options=" || strings.ContainsAny(m[2], "\"$`\\") || strings.ContainsAny(m[1], "\\\n") {
			return "", nil, errors.New("ospfd_options is not a plain quoted string: rewrite it as one that includes -a")
		}
	}
	if words := strings.Fields(options); !slices.Contains(words, "-a") && !slices.Contains(words, "--apiserver") {
		text, changes = assign(text, "ospfd_options", `"`+options+` -a"`), append(changes, "-a in ospfd_options")
	}
	return text, changes, nil
}

// assign sets a variable in a shell script, and preserves a trailing comment.
func assign(text, name, value string) string {
	old := regexp.MustCompile(`(?m)^` + name + `=(?:"[^"]*"|'[^']*'|\S*)`)
	if !old.MatchString(text) {
		return strings.TrimSuffix(text, "\n") + "\n" + name + "=" + value + "\n"
	}
	return old.ReplaceAllLiteralString(text, name+"="+value)
}

// ospfdState is the state of ospfd before the setup.
type ospfdState struct {
	RouterID   string `json:"routerId"`
	Opaque     bool   `json:"opaqueCapable"` // where it is the default, the configuration does not show it
	Interfaces map[string]struct {
		Enabled bool `json:"ospfEnabled"`
	} `json:"interfaces"`
	section string // the lines below `router ospf`
}

func (s *frrSetup) readState() (has ospfdState, err error) {
	running, err := s.run("vtysh", "-d", "ospfd", "-c", "show running-config")
	if err != nil {
		return has, fmt.Errorf("%w; `systemctl restart frr` starts ospfd", err)
	}
	_, section, configured := strings.Cut(running, "\nrouter ospf\n")
	if !configured {
		return has, nil
	}
	has.section, _, _ = strings.Cut("\n"+section, "\nexit")
	for _, command := range []string{"show ip ospf json", "show ip ospf interface json"} {
		output, err := s.run("vtysh", "-c", command)
		if err == nil {
			err = json.Unmarshal([]byte(output), &has)
		}
		if err != nil {
			return has, fmt.Errorf("ask ospfd to %s: %w", command, err)
		}
	}
	return has, nil
}

// missing returns the configuration lines that ospfd lacks. An existing router ID or interface area is preserved.
func (s *frrSetup) missing(has ospfdState) (lines []string, err error) {
	if has.RouterID == "0.0.0.0" {
		has.RouterID = ""
	}
	id := cmp.Or(has.RouterID, s.routerID, s.address.Addr().String())
	if s.routerID != "" && s.routerID != id {
		return nil, fmt.Errorf("ospfd has the router ID %s, but this node's is %s; ospfd's was not changed", id, s.routerID)
	}
	if !strings.Contains(has.section, "\n ospf router-id ") {
		lines = append(lines, "ospf router-id "+id)
	}
	if !has.Opaque {
		lines = append(lines, "capability opaque")
	}
	area, joins := cmp.Or(s.area, "0"), !has.Interfaces[s.link].Enabled
	if joins && strings.Contains(has.section, "\n network ") { // ospfd rejects a mix of `network` and `ip ospf area`
		lines, joins = append(lines, fmt.Sprintf("network %s area %s", s.address.Masked(), area)), false
	}
	if len(lines) > 0 {
		lines = append(append([]string{"router ospf"}, lines...), "exit")
	}
	if joins {
		lines = append(lines, "interface "+s.link, "ip ospf area "+area, "exit")
	}
	return lines, nil
}

// configure enters the missing lines through vtysh, and saves the configuration.
func (s *frrSetup) configure() error {
	has, err := s.readState()
	if err != nil {
		return err
	}
	lines, err := s.missing(has)
	if err != nil {
		return err
	}
	if len(lines) == 0 {
		fmt.Fprintln(s.out, "The configuration of ospfd is complete and was not changed.")
		return nil
	}
	lines = slices.Concat([]string{"configure terminal"}, lines, []string{"end", "write memory"})
	argv := []string{"vtysh"}
	for _, line := range lines {
		argv = append(argv, "-c", line)
	}
	if _, err := s.run(argv...); err != nil {
		return err
	}
	fmt.Fprintf(s.out, "Entered in vtysh:\n  %s\n", strings.Join(lines, "\n  "))
	return nil
}
