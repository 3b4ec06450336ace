package keepalived

import (
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

// maxScript is how much of a script is read.
const maxScript = 256 << 10

var (
	systemProgram = whole(`(/usr)?/s?bin/[^/]+`)
	scriptName    = whole(`.*\.(sh|bash|py|pl)`)
	stopsDaemon   = regexp.MustCompile(`\b(stop|restart|kill|killall|pkill)\b`)
	// startsDaemon finds a line that runs a program in the background, or one of the usual daemons by itself.
	startsDaemon = regexp.MustCompile(`[^&]&\s*$|\b(nohup|setsid)\b|/etc/init\.d/\S+\s+(re)?start\b|(^|;|\|\||&&|\bthen)\s*(\S*/)?(nginx|haproxy)\s*($|;|-[cfD]\b)`)
	// usesHome finds ~/, and the usual programs that look for their credentials there also without HOME.
	usesHome = regexp.MustCompile(`(^|[\s=])~/|(^|[\s(/|;&\x60])(aws|az|gcloud|oci|openstack|psql)\s`)
)

const homeIsRoot = "seems to need files in /root, and checks run with HOME=/: set HOME=/root for it"

// examine scans the scripts that a command names for dependencies on keepalived. Its notes never quote them.
func (c *cluster) examine(cmd *command, isCheck bool) {
	if len(cmd.user) == 0 {
		c.Add(Changed, Place{File: cmd.File}, "scripts without a user run as root; keepalived used the user keepalived_script if it existed")
	}
	// A command with a user of its own gets no HOME.
	homeless := isCheck && !cmd.changesUser()
	if homeless && usesHome.MatchString(strings.Join(cmd.words, " ")) {
		c.Add(Changed, cmd.Place, "the command %s", homeIsRoot)
	}
	for k, word := range cmd.words {
		if cmd.main == "" || !path.IsAbs(word) || !scriptName.MatchString(word) && (k > 0 || systemProgram.MatchString(word)) {
			continue
		}
		text, err := c.readScript(cmd.main, word)
		switch {
		case err != nil && isCheck:
			c.Add(Changed, cmd.Place, "the script was not read, because it is not among the copied files: if it triggers a failover by stopping keepalived, it must exit with 1 instead")
		case err == nil && !strings.HasPrefix(text, "\x7fELF"):
			if k == 0 && !strings.HasPrefix(text, "#!") {
				c.Add(Changed, cmd.Place, "the script does not begin with #!, so srrd cannot run it: add #!/bin/sh as its first line")
			}
			if homeless && usesHome.MatchString(text) && !strings.Contains(text, "HOME=") {
				c.Add(Changed, cmd.Place, "the script %s", homeIsRoot)
			}
			c.examineText(cmd.Place, text, isCheck)
		}
	}
}

// readScript reads a node's script. If the configuration was copied from the node, it reads from that copy.
func (c *cluster) readScript(main, name string) (string, error) {
	if !isUnder(home, main) {
		rest, _ := strings.CutPrefix(path.Clean(name), home)
		name = filepath.Join(filepath.Dir(main), rest)
	}
	text, err := c.disk.Read(name, maxScript)
	return string(text), err
}

func (c *cluster) examineText(at Place, text string, isCheck bool) {
	number := 0
	for line := range strings.Lines(text) {
		number++
		line, _, _ = strings.Cut(" "+strings.TrimSpace(line), " #")
		switch names := namesKeepalived(line); {
		case names && stopsDaemon.MatchString(line):
			c.Add(Changed, at, "line %d of the script stops keepalived, which no longer moves the address: a check has to exit with 1 instead, and a notify script to run srrctl move SERVICE NODE", number)
		case names && !message.MatchString(line):
			c.Add(Changed, at, "line %d of the script names keepalived, which no longer runs: make sure that the script neither needs nor starts it", number)
		case isCheck && startsDaemon.MatchString(line):
			c.Add(Changed, at, "line %d of the script seems to start a daemon, and srrd kills what a check leaves running: start it with systemctl", number)
		}
	}
}

var (
	ownFile = regexp.MustCompile(`/etc/keepalived/|keepalived[\w.-]*\.log`)
	message = regexp.MustCompile(`^\s*(echo|logger|printf)\s[^;|&$]*$`)
)

// namesKeepalived does not count the directory of its scripts, or a log file.
func namesKeepalived(line string) bool {
	return strings.Contains(ownFile.ReplaceAllString(line, "/"), "keepalived")
}
