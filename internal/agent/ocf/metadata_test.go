package ocf

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"srr/internal/agent"
	"srr/internal/service"
)

const testMetadata = `A word of the agent's log.
<?xml version="1.0" encoding="ISO-8859-1"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="thing">
<parameters>
<parameter name="device" required="1"><shortdesc>Disk & more</shortdesc><content type="string"/></parameter>
<parameter name="old" required="1"><deprecated/><content type="string"/></parameter>
<parameter name="port" required="1"><content type="integer" default="80"/></parameter>
<parameter name="wait"><content type="integer" default="10s"/></parameter>
<parameter name="force"><longdesc>May be "safe", too.</longdesc><content type="boolean"/></parameter>
<parameter name="mode"><content type="select"><option value="a"/><option value="b"/></content></parameter>
</parameters>
<actions>
<action name="start" timeout="2min"/>
<action name="monitor" role="Promoted" timeout="1" interval="1"/>
<action name="monitor" depth="10" timeout="2" interval="2"/>
<action name="monitor" depth="0" timeout="30s" interval="15"/>
</actions>
</resource-agent>`

const printMetadata = "cat <<'END'\n" + testMetadata + "\nEND"

func TestValidate(t *testing.T) {
	install(t, printMetadata)
	for given, want := range map[string]string{
		"device=x port=-1 wait=1m force=safe mode=a OCF_CHECK_LEVEL=10": "",

		"device=x force=true": "",
		"port=1":              `ocf:test:thing requires the parameter "device"`,
		"device=":             `ocf:test:thing requires the parameter "device"`,
		"device=x prot=1":     `ocf:test:thing has no parameter "prot"`,
		"device=x port=http":  `ocf:test:thing does not accept this value for "port"`,
		"device=x force=Yes":  `ocf:test:thing does not accept this value for "force"`,
		"device=x mode=c":     `ocf:test:thing does not accept this value for "mode"`,
	} {
		ps := Parameters{}
		for pair := range strings.FieldsSeq(given) {
			name, value, _ := strings.Cut(pair, "=")
			ps[name] = value
		}
		if err := Validate(t.Context(), testName, ps); (err != nil || want != "") && fmt.Sprint(err) != want {
			t.Errorf("%s: %v, want %q", given, err, want)
		}
	}
}

func TestAdvice(t *testing.T) {
	install(t, printMetadata)
	if a := Advice(testName, false); a.Timeout[service.Check] != fallbackTimeout || a.NoReload {
		t.Errorf("before the metadata is known: %+v", a)
	}
	_, err := Describe(t.Context(), testName)
	must(t, err)
	want := agent.Advice{CheckInterval: 15 * time.Second, NoReload: true, Timeout: [service.NumPrimitives]time.Duration{
		service.Start: 2 * time.Minute, service.Stop: defaultTimeout, service.Reload: defaultTimeout, service.Check: 30 * time.Second,
	}}
	if got := Advice(testName, false); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestMetadataIsReadOnceAndNotByRoot(t *testing.T) {
	install(t, `id -u >>"$OCF_ROOT/readers"; `+printMetadata)
	readers := filepath.Join(Root, "readers")
	must(t, errors.Join(os.WriteFile(readers, nil, 0o600), os.Chmod(readers, 0o666)))
	describe := func() []string {
		var all sync.WaitGroup
		for range 5 {
			all.Go(func() { _, _ = Describe(t.Context(), testName) })
		}
		all.Wait()
		text, _ := os.ReadFile(readers)
		return strings.Fields(string(text))
	}
	if users := describe(); len(users) != 1 || users[0] == "0" {
		t.Errorf("read by %v", users)
	}
	must(t, os.Chtimes(testName.Path(), time.Time{}, time.Now().Add(time.Hour)))
	if users := describe(); len(users) != 2 {
		t.Errorf("after an upgrade of the agent: read by %v", users)
	}
}

func TestBadMetadata(t *testing.T) {
	for script, want := range map[string]string{"yes": "longer than", "echo '<html/>'": "not the XML", "exit 3": "exit status 3"} {
		install(t, script)
		_, err := Describe(t.Context(), testName)
		if m, _ := errors.AsType[*ConfigError](err); m == nil || !strings.Contains(m.What, want) {
			t.Errorf("%s: %v, want %q", script, err, want)
		}
	}
	install(t, printMetadata)
	must(t, os.Chmod(testName.Path(), 0o777))
	if _, err := Describe(t.Context(), testName); !strings.Contains(fmt.Sprint(err), "writable by users other than root") {
		t.Errorf("an agent that everybody may change: %v", err)
	}
}

func TestMetadataThatHangs(t *testing.T) {
	install(t, "sleep 600")
	defer func(usual time.Duration) { describeTime = usual }(describeTime)
	describeTime = 100 * time.Millisecond
	_, err := Describe(t.Context(), testName)
	if _, unvalidated := errors.AsType[*agent.Unvalidated](err); !unvalidated {
		t.Error(err)
	}
}

func TestSpan(t *testing.T) {
	for text, want := range map[Span]time.Duration{
		"20": 20 * time.Second, " 2 MIN": 2 * time.Minute, "1ms": 100 * time.Millisecond, "4000000000h": 24 * time.Hour, "": 0, "-1": 0, "0": 0, "3x": 0,
	} {
		if got := text.Duration(); got != want {
			t.Errorf("%q is %v, want %v", text, got, want)
		}
	}
}

func FuzzParseMetadata(f *testing.F) {
	f.Add([]byte(testMetadata))
	f.Add([]byte(`<resource-agent><actions><action name="monitor" timeout="99999999d"/></actions></resource-agent>`))
	f.Fuzz(func(t *testing.T, text []byte) {
		m, err := parseMetadata(text)
		if err != nil {
			return
		}
		if d := m.Timeout("monitor"); d < 100*time.Millisecond || d > 24*time.Hour {
			t.Errorf("time-out %v", d)
		}
		for _, p := range m.Parameters {
			const value = "\x00hidden" // cannot occur in XML
			if m, _ := errors.AsType[*ConfigError](p.validate(testName, Parameters{p.Name: value})); m != nil && strings.Contains(m.What+m.Hint, value) {
				t.Errorf("%+v shows the value", m)
			}
		}
	})
}
