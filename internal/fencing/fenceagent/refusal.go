package fenceagent

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// RefuseOption returns why an options file of this device cannot hold an option; "" if it can. The reason never quotes
// the value.
func (d Device) RefuseOption(name, value string) string {
	key := option{name: name}.key()
	switch {
	case !optionName.MatchString(name):
		return "it is not the name of an option"
	case !utf8.ValidString(value) || strings.ContainsFunc(value, unicode.IsControl):
		return "its value has a control character"
	case value != strings.TrimRightFunc(value, unicode.IsSpace):
		return "its value ends in a space"
	case usesIPMITool(d.Program()) && exposesPassword[key]:
		return "it would put the password on the command line of ipmitool"
	}
	return forbidden[key]
}
