//go:build lab

package strict

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/lab/labtest"
)

const (
	bmcAddress  = "10.71.9.10" // of the client node
	bmcPassword = "s3cr3t-of-bmc"
)

// bmcFiles are the files of a simulated BMC, and of the agent that uses it. DIR stands for their directory.
var bmcFiles = map[string]string{
	"lan.conf": `name "bmc"
set_working_mc 0x20
startlan 1
  addr ` + bmcAddress + ` 623
  priv_limit admin
  allowed_auths_admin md5
  guid a123456789abcdefa123456789abcdef
endlan
chassis_control "DIR/chassis"
user 2 true "srr" "` + bmcPassword + `" admin 10 md5
`,
	"commands": "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02\nmc_enable 0x20\n",
	// ipmi_sim calls this with "get power" or "set power 0|1". The test switches the node, and then updates the state.
	"chassis": `#!/bin/sh
case "$1 $2" in
"get power") echo "power:$(cat DIR/state)" ;;
"set power") echo "$3" >DIR/wanted; while [ "$3" = 0 ] && [ "$(cat DIR/state)" != 0 ]; do sleep 0.01; done ;;
esac
`,
	"state": "1", "wanted": "1", "mode": "",
	"options": "ip=" + bmcAddress + "\nusername=srr\npassword=" + bmcPassword + "\nauth=md5\npower_wait=0\nipmitool_path=DIR/ipmitool\n",
	// These two run the real programs, and note the arguments of ipmitool and the time of each proof.
	"ipmitool": "#!/bin/sh\necho \"$*\" >>DIR/arguments\nexec /usr/bin/ipmitool \"$@\"\n",
	"fence_ipmilan": `#!/bin/sh
input=$(cat)
case "$(cat DIR/mode) ${input##*action=}" in
"hang off") exec sleep 600 ;;
"idle off") exit 0 ;;
"fail "*) echo "login with $IPMITOOL_PASSWORD failed"; exit 1 ;;
esac
echo "$input" | /usr/sbin/fence_ipmilan
code=$?
[ $code != 2 ] || cat /proc/uptime >>DIR/proofs
exit $code
`,
}

// bmc is OpenIPMI's simulator, wired to the power of the first server.
type bmc struct{ dir string }

func newBMC(t *testing.T) *bmc {
	b := &bmc{t.TempDir()}
	for name, text := range bmcFiles {
		labtest.Must(t, b.write(name, strings.ReplaceAll(text, "DIR", b.dir)))
	}
	return b
}

func (b *bmc) path(name string) string { return filepath.Join(b.dir, name) }

func (b *bmc) write(name, text string) error {
	if err := os.WriteFile(b.path(name+".new"), []byte(text), 0o700); err != nil {
		return err
	}
	return os.Rename(b.path(name+".new"), b.path(name))
}

// read returns "" for a file that does not exist yet.
func (b *bmc) read(name string) string {
	text, _ := os.ReadFile(b.path(name))
	return strings.TrimSpace(string(text))
}

// section is the value of the key fencing.
func (b *bmc) section() string {
	return fmt.Sprintf("[{node: %s, agent: %q, options-file: %q}]", first, b.path("fence_ipmilan"), b.path("options"))
}

func (b *bmc) start(f *fixture) {
	_, err := f.Lab.Start("cl", "bmc", "ipmi_sim", "-n", "-c", b.path("lan.conf"), "-f", b.path("commands"), "-s", b.dir)
	f.Must(err)
	done := make(chan struct{})
	f.Cleanup(func() { <-done })
	go func() {
		defer close(done)
		for ; f.Ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
			wanted := b.read("wanted")
			if wanted == "" || wanted == b.read("state") {
				continue
			}
			if err := map[string]func(string) error{"0": f.powerOff, "1": f.powerOn}[wanted](first); err != nil {
				f.Error(err)
			}
			if err := b.write("state", wanted); err != nil {
				f.Error(err)
			}
		}
	}()
}
