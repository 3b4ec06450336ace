package manual

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// plainSwitch hides that a value is boolean from pflag's help, which would append "[=true|false]" to its name.
type plainSwitch struct{ pflag.Value }

func listSwitchesPlainly(c *cobra.Command) {
	hide := func(f *pflag.Flag) {
		if _, isHidden := f.Value.(plainSwitch); !isHidden && f.Value.Type() == "bool" {
			f.Value = plainSwitch{f.Value}
		}
	}
	c.LocalFlags().VisitAll(hide)
	c.InheritedFlags().VisitAll(hide)
}

// PlainSwitches makes the help of all commands list a boolean flag by its name alone.
func PlainSwitches(root *cobra.Command) {
	write := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		listSwitchesPlainly(c)
		write(c, args)
	})
}
