package pacemaker

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"
)

func TestFilesAsSaved(t *testing.T) {
	text := string(cib{resources: dummy("a", params("fake=é"))}.source().Data)
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(`<?xml version="1.0" encoding="UTF-16"?>` + text)) {
		wide = binary.LittleEndian.AppendUint16(wide, unit)
	}
	corosync := replaced(example(t, "corosync.conf"), "\n", "\r\n")
	for name, text := range map[string]string{
		"BOM and CRLF":       "\ufeff<?xml version=\"1.0\"?>\n<!-- saved -->" + strings.ReplaceAll(text, "\n", "\r\n"),
		"only configuration": strings.TrimSuffix(strings.TrimPrefix(text, "<cib>"), "</cib>"),
		"no nodes":           strings.Replace(text, `<node id="1" uname="db1"/><node id="2" uname="db2"/>`, "", 1),
		"UTF-16":             string(wide),
		"Latin-1":            `<?xml version="1.0" encoding="ISO-8859-1"?>` + strings.ReplaceAll(text, "é", "\xe9"),
	} {
		t.Run(name, func(t *testing.T) {
			expect(t, []Source{{"cib.xml", []byte(text)}, corosync}, `fake: "é"`, "db2: 192.0.2.2")
		})
	}
}

func TestBadInput(t *testing.T) {
	corosync, good := example(t, "corosync.conf"), cib{resources: dummy("a")}.source()
	with := func(text string) []Source { return []Source{{"cib.xml", []byte(text)}, corosync} }
	var doubling, many strings.Builder
	for i := range 40 {
		fmt.Fprintf(&doubling, `<rule id="r%d"><rule id-ref="r%[2]d"/><rule id-ref="r%[2]d"/></rule>`, i, i+1)
	}
	var all []string
	for i := range 1000 {
		all = append(all, fmt.Sprint("r", i))
		many.WriteString(dummy(all[i]))
	}
	for want, sources := range map[string][]Source{
		"cib.xml: neither XML":                           with(""),
		"cib.xml: larger than 32 MiB":                    with("<" + strings.Repeat(" ", maxSize)),
		"cib.xml:65: elements are nested":                with(strings.Repeat("<cib>\n", 100_000)),
		"cib.xml:2: damaged XML: unexpected EOF":         with("<cib>\n<configuration"),
		"cib.xml:2: damaged XML: invalid character":      with("<cib>\n<nvpair value=\"a&" + password + "\"/>"),
		"cib.xml:1: a DOCTYPE":                           with(`<!DOCTYPE cib [<!ENTITY a "b">]><cib/>`),
		"cib.xml:1: a second root":                       with("<cib/><cib/>"),
		"<resources> is neither a whole CIB":             with("<resources/>"),
		"drbdadm dump-xml > drbd.xml":                    with("resource r0 {\n}"),
		"cib.xml:4: the id a is also used in line 3":     with(string(cib{resources: dummy("a") + dummy("a")}.source().Data)),
		"form a cycle":                                   with(`<configuration><rule id="r"><rule id-ref="r"/></rule></configuration>`),
		"expands to more than":                           with("<configuration>" + doubling.String() + "</configuration>"),
		"too many combinations":                          with(string(cib{resources: many.String(), constraints: "<rsc_order>" + set("", all...) + set("", all...) + "</rsc_order>"}.source().Data)),
		"add --peers db1=ADDRESS,db2=ADDRESS":            {good},
		"none of the files is a CIB":                     {corosync},
		"is a file of the same kind":                     {good, good},
		"corosync.conf:12: node db3 is not in the CIB":   {good, replaced(corosync, "db2", "db3")},
		"corosync.conf:19: the section is not closed":    {good, replaced(corosync, "two_node: 1\n}", "")},
		"srrd would not accept the nodes or their fence": {good, replaced(corosync, "192.0.2.2", "192.0.2.1")},
	} {
		_, err := Import(t.Context(), Options{Sources: sources})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), password) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}
