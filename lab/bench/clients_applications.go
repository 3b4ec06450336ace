package bench

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"regexp"
	"time"

	"srr/lab/applications"
	"srr/lab/manual"
)

// application is the service of a tutorial, under systemd. It starts on n1, and goes through its steps in turn.
type application struct {
	page, file string // the tutorial, and its file with the definition
	service    applications.Service
	port       uint16
	protocol   protocol
	steps      []step
}

// step is a row of the table. Its scripts run on the node that the service leaves.
type step struct {
	row      string
	from, to string
	fault    string // "": a power loss
	repair   string
}

var nginx = application{
	page: "docs/tutorial-lan.md", file: "/root/web.yaml", port: 80,
	service: applications.Service{Prepare: `systemctl disable --now nginx
		echo "served by $(hostname)" >/var/www/html/index.html
		sed -i 's|^\tlocation / {|& if (-f /run/broken) { return 502; }|' /etc/nginx/sites-available/default`},
	protocol: protocol{quick: "GET / HTTP/1.1\r\nHost: shop\r\n\r\n"},
	steps: []step{
		{rowCrash, "n1", "n1", "systemctl kill --signal KILL nginx", ""},
		{"nginx: planned move", "n1", "n2", "srrctl move web n2", ""},
		{rowCheck, "n2", "n1", "touch /run/broken", "rm /run/broken; srrctl clear web"},
		{"nginx: power loss", "n1", "n2", "", ""},
	},
}

var postgres = application{
	page: "docs/postgresql.md", file: "/root/pg.yaml", port: 5432,
	service: applications.Service{Witness: true, Prepare: `pg_conftool 15 main set listen_addresses '*'
		echo 'host all all 192.0.2.0/24 trust' >>/etc/postgresql/15/main/pg_hba.conf
		echo manual >/etc/postgresql/15/main/start.conf
		[ -d /shared/pg ] || cp -a /var/lib/postgresql /shared/pg
		rm -r /var/lib/postgresql/15
		printf '[Mount]\nWhat=%s\nWhere=/var/lib/postgresql\nOptions=bind\n' "$(realpath /shared/pg)" \
			>/etc/systemd/system/var-lib-postgresql.mount
		systemctl disable --now postgresql@15-main`},
	protocol: protocol{
		login: pgMessage("", "\x00\x03\x00\x00user\x00postgres\x00"),
		// A new large object is a write that needs no table.
		quick:   pgMessage("Q", "select lo_create(0), 'served by ' || pg_read_file('/proc/sys/kernel/hostname')"),
		endless: pgMessage("Q", "select pg_sleep(3600)"),
	},
	steps: []step{
		{"PostgreSQL: planned move", "n1", "n2", "srrctl move pg n2", ""},
		{rowDatabase, "n2", "n1", "", ""},
	},
}

// pgMessage frames a string in PostgreSQL's protocol 3.0.
func pgMessage(kind, text string) string {
	return string(binary.BigEndian.AppendUint32([]byte(kind), uint32(4+len(text)+1))) + text + "\x00"
}

// A shared directory replaces the mirror, whose block device would need a kernel for each server.
const sharedDirectory = "unit: var-lib-postgresql.mount\n    exclusion: strict"

var (
	mirrorKey    = regexp.MustCompile(`mirror: \{.*\}`)
	tutorialAddr = netip.MustParseAddr("192.0.2.80")
	tutorialNode = regexp.MustCompile(`\bdb([12])\b`)
)

func measureApplications(ctx context.Context, o PageOptions) (string, error) {
	var all []series
	for _, a := range []application{nginx, postgres} {
		s := series{trials: o.trials(5), parallel: 1}
		s.trial = func(ctx context.Context) ([]waits, error) { return a.trial(ctx, o) }
		for _, step := range a.steps {
			s.rows = append(s.rows, step.row)
		}
		all = append(all, s)
	}
	return measureClients(ctx, o.Log, all)
}

// definition returns that of the tutorial, for the servers n1 and n2.
func (a application) definition() (string, error) {
	sections, err := manual.Read(a.page)
	if err != nil {
		return "", err
	}
	for _, section := range sections {
		for _, s := range section.Steps {
			if s.File == a.file {
				return mirrorKey.ReplaceAllString(tutorialNode.ReplaceAllString(s.Text, "n$1"), sharedDirectory), nil
			}
		}
	}
	return "", fmt.Errorf("%s does not write %s", a.page, a.file)
}

func (a application) trial(ctx context.Context, o PageOptions) (results []waits, err error) {
	a.service.Definition, err = a.definition()
	if err != nil {
		return nil, err
	}
	logs := filepath.Join(pageLogs, filepath.Base(a.file)+time.Now().Format("-150405"))
	pair := applications.NewPair(applications.Options{System: o.System, Programs: filepath.Dir(o.SRRD), Logs: logs})
	defer func() { err = errors.Join(err, pair.Close()) }()
	if err := pair.Start(ctx, initTolerance, a.service); err != nil {
		return nil, err
	}
	client := tcpClient{a.protocol, pair.ClientNamespace(), netip.AddrPortFrom(tutorialAddr, a.port)}
	if client.servedBy(ctx, "n1").IsZero() {
		return nil, errors.New("the service does not start")
	}
	if err := pair.Run(ctx, "n2", "srrctl undrain"); err != nil {
		return nil, err
	}
	for _, s := range a.steps {
		w, err := s.measure(ctx, pair, client)
		if err != nil {
			return results, err
		}
		results = append(results, w)
	}
	return results, nil
}

func (s step) measure(ctx context.Context, pair applications.Pair, client tcpClient) (waits, error) {
	if err := pair.Settle(ctx); err != nil {
		return nil, err
	}
	f := fault{from: s.from, to: s.to, within: 2 * time.Second} // the interval of nginx's check
	f.inject = func() error {
		if s.fault == "" {
			return pair.CutPower(ctx, s.from)
		}
		return pair.Run(ctx, s.from, s.fault)
	}
	w, err := client.measure(ctx, f)
	if err != nil {
		return nil, err
	}
	return w, pair.Run(ctx, s.from, s.repair)
}
