package crm

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/pflag"
)

// FeatureSet is the feature set of Pacemaker 2.1.5, whose tools are emulated.
const FeatureSet = "3.16.2"

// File is the variable that names the file with the Cluster.
const File = "SRR_CRM"

// tools are symbolic links to srrd. Those without a function fail, so that a Pacemaker that is still installed is never
// queried.
var tools = map[string]func(*call) error{
	"crm_attribute": (*call).attribute, "crm_master": (*call).attribute, "attrd_updater": (*call).updater,
	"crm_mon": (*call).monitor, "crm_node": (*call).nodeName, "pacemakerd": (*call).version,
	"crm_resource": nil, "crm_failcount": nil, "cibadmin": nil,
}

// Install creates the links in a directory.
func Install(dir string) error {
	program, err := os.Executable()
	if err == nil {
		err = errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700))
	}
	for name := range tools {
		err = cmp.Or(err, os.Symlink(program, filepath.Join(dir, name)))
	}
	if err != nil {
		return fmt.Errorf("make the substitutes for Pacemaker's tools: %w", err)
	}
	return nil
}

// Write saves the cluster for the tools. It is atomic, in case the writer is killed.
func (c *Cluster) Write(path string) error {
	b, err := json.Marshal(c)
	if err != nil {
		return err
	}
	next := fmt.Sprintf("%s.%d", path, os.Getpid())
	if err := os.WriteFile(next, b, 0o600); err != nil {
		return err
	}
	return os.Rename(next, path)
}

// Read loads the cluster as the tools have modified it.
func Read(path string) (*Cluster, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	c := new(Cluster)
	return c, json.Unmarshal(b, c)
}

// Exit codes of Pacemaker's tools.
const (
	exitUnimplemented = 3
	exitUsage         = 64
	exitNoSuch        = 105
)

var errNoSuch = errors.New("no such attribute")

// Main runs a tool, if the program was called as one, and returns its exit code.
func Main(args []string, out, errs io.Writer) (code int, is bool) {
	name := filepath.Base(args[0])
	run, is := tools[name]
	if !is {
		return 0, false
	}
	if run == nil {
		fmt.Fprintf(errs, "%s: SRR has no substitute for this tool of Pacemaker\n", name)
		return exitUnimplemented, true
	}
	c, err := Read(os.Getenv(File))
	if err == nil {
		err = run(&call{c, name, args[1:], out})
	}
	if err == nil {
		return 0, true
	}
	fmt.Fprintf(errs, "%s: %v\n", name, err)
	if errors.Is(err, errNoSuch) {
		return exitNoSuch, true
	}
	return exitUsage, true
}

// call is one invocation of a tool.
type call struct {
	*Cluster
	tool string
	args []string
	out  io.Writer
}

// attributeOp is the operation that a tool performs on an attribute.
type attributeOp struct {
	node, name, value string
	reboot            bool // the attribute expires with the node's incarnation
	remove            bool
}

func (c *call) flags(o *attributeOp) *pflag.FlagSet {
	f := pflag.NewFlagSet(c.tool, pflag.ContinueOnError)
	f.SetOutput(io.Discard)
	f.StringVarP(&o.node, "node", "N", "", "")
	f.StringVarP(&o.name, "name", "n", "", "")
	f.BoolVarP(&o.remove, "delete", "D", false, "")
	return f
}

// attribute is crm_attribute, and crm_master, which is the same with --promotion.
func (c *call) attribute() error {
	var o attributeOp
	var quiet bool
	f := c.flags(&o)
	f.StringVarP(&o.value, "update", "v", "", "")
	f.BoolVarP(&quiet, "quiet", "q", false, "")
	f.BoolVarP(&quiet, "Quiet", "Q", false, "")
	f.BoolP("query", "G", false, "")
	f.StringP("set-name", "s", "", "")
	section, lifetime, otherwise := f.StringP("type", "t", "", ""), f.StringP("lifetime", "l", "", ""), f.StringP("default", "d", "", "")
	resource := f.StringP("promotion", "p", "", "")
	f.Lookup("promotion").NoOptDefVal = c.Resource
	if err := f.Parse(c.args); err != nil {
		return err
	}
	if c.tool == "crm_master" || f.Changed("promotion") {
		o.name, *lifetime = scoreName(cmp.Or(*resource, c.Resource)), cmp.Or(*lifetime, "reboot")
	}
	place := cmp.Or(*section, *lifetime)
	o.reboot = place == "reboot" || place == "status"
	if place != "" && place != "crm_config" {
		o.node = cmp.Or(o.node, c.Self)
	}
	if o.remove || f.Changed("update") {
		return c.write(&o)
	}
	value := cmp.Or(c.read(&o), *otherwise)
	switch {
	case value == "":
		return errNoSuch
	case quiet:
		fmt.Fprintln(c.out, value)
	default:
		fmt.Fprintf(c.out, "scope=%s  name=%s value=%s\n", cmp.Or(place, "crm_config"), o.name, value)
	}
	return nil
}

// updater is attrd_updater.
func (c *call) updater() error {
	o := attributeOp{reboot: true}
	f := c.flags(&o)
	f.StringVarP(&o.value, "update", "U", "", "")
	f.StringVarP(&o.value, "value", "v", "", "")
	f.StringP("delay", "d", "", "")
	f.BoolP("private", "p", false, "")
	f.BoolP("quiet", "q", false, "")
	query := f.BoolP("query", "Q", false, "")
	if err := f.Parse(c.args); err != nil {
		return err
	}
	o.node = cmp.Or(o.node, c.Self)
	if !*query {
		return c.write(&o)
	}
	if c.read(&o) == "" {
		return errNoSuch
	}
	fmt.Fprintf(c.out, "name=%q host=%q value=%q\n", o.name, o.node, c.read(&o))
	return nil
}

// key returns the attribute that an operation refers to. An offline node has no attributes with lifetime "reboot".
func (c *call) key(o *attributeOp) (a Attribute, there bool) {
	n := c.node(o.node)
	a = Attribute{Node: cmp.Or(n.Name, o.node), Name: o.name}
	if o.reboot {
		a.Life = n.Life
	}
	return a, !o.reboot || a.Life != 0
}

func (c *call) read(o *attributeOp) string {
	if a, there := c.key(o); there {
		return c.Attributes.get(a)
	}
	return ""
}

func (c *call) write(o *attributeOp) error {
	a, there := c.key(o)
	if !there {
		return nil
	}
	if !o.remove {
		a.Value = o.value
	}
	if err := c.Attributes.set(a, time.Now()); err != nil {
		return err
	}
	return c.Write(os.Getenv(File))
}

// monitor emulates the XML output of crm_mon, as far as agents grep it. Names need no escaping.
func (c *call) monitor() error {
	fmt.Fprintln(c.out, "<pacemaker-result>\n  <nodes>")
	for _, n := range c.Nodes {
		fmt.Fprintf(c.out, "    <node name=%q id=%[1]q online=\"%t\" standby=\"false\" type=\"member\"/>\n", n.Name, n.Online)
	}
	fmt.Fprintln(c.out, "  </nodes>\n  <resources>")
	for _, n := range c.Nodes {
		if role := map[bool]string{true: "Promoted", false: "Unpromoted"}[n.Promoted]; n.Online {
			fmt.Fprintf(c.out, `    <resource id=%q resource_agent="ocf" role=%q active="true" orphaned="false" blocked="false" managed="true" failed="false" nodes_running_on="1">`+
				"\n      <node name=%q id=%[3]q cached=\"true\"/>\n    </resource>\n", c.Resource, role, n.Name)
		}
	}
	fmt.Fprintln(c.out, "  </resources>\n</pacemaker-result>")
	return nil
}

// nodeName is crm_node.
func (c *call) nodeName() error {
	if len(c.args) != 1 || c.args[0] != "-n" && c.args[0] != "--name" {
		return errors.New("only --name is known")
	}
	fmt.Fprintln(c.out, c.Self)
	return nil
}

// version is pacemakerd: without it, agents use the host name as the node name.
func (c *call) version() error {
	fmt.Fprintln(c.out, "Pacemaker 2.1.5")
	return nil
}
