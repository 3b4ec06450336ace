package journey

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/lab/manual"
	"srr/lab/poll"
)

// nas is the guest that exports the witness file, and the name of that voter. It does not run SRR.
const nas = "nas"

// The scripts that set up the storage witness.
const (
	nasVoter    = nas + "=/mnt/witness/shop"
	exportShare = `echo manual >/etc/postgresql/15/main/start.conf; systemctl stop postgresql@15-main
mkfs.ext4 -q /dev/vdb
mkdir /srv/witness
echo '/dev/vdb /srv/witness ext4 defaults 0 0' >>/etc/fstab
echo '/srv/witness 192.0.2.0/24(rw,sync,no_root_squash,no_subtree_check,mountpoint)' >>/etc/exports
mount /srv/witness
systemctl enable --now nfs-server
sync`
	// A slow guest may need longer for the mount at boot than systemd allows by default.
	mountShare = `mkdir /mnt/witness
echo '` + nas + `:/srv/witness /mnt/witness nfs vers=4.2,hard,x-systemd.mount-timeout=infinity 0 0' >>/etc/fstab
mount /mnt/witness`
)

// pageVoter is the storage witness of the PostgreSQL tutorial.
const pageVoter = "lun=/dev/vdc"

// storageWitness is the cluster of the PostgreSQL tutorial with a file on an NFS server in place of the witness host.
type storageWitness struct {
	*postgres
	// addHost has the tutorial's steps that add the witness host.
	addHost []manual.Step
}

// StorageWitness builds that cluster, and lets each of its parts fail while a client writes. Beyond the checks of
// [Postgres], it fails if a fault that needs no failover ends the client's session.
func StorageWitness(ctx context.Context, o Options) error {
	w := &storageWitness{postgres: new(postgres)}
	sections, err := w.readSetup(o.Page)
	if err == nil {
		err = o.setTakeover(sections)
	}
	if err != nil {
		return err
	}
	w.site, err = newSite(ctx, o, topology("storage-witness", servers, witnesses, nas))
	if err != nil {
		return err
	}
	w.tolerance = restartTolerance
	return w.conclude(ctx, func(ctx context.Context) error { return w.run(ctx, sections) })
}

// readSetup returns the setup of the tutorial with the storage witness, and keeps the steps for the witness host in addHost.
func (w *storageWitness) readSetup(page string) ([]manual.Section, error) {
	sections, err := manual.Read(page)
	if err == nil {
		err = errors.Join(unmatched(sections, w.hooks()), unmatched(sections, map[string]hook{hostSection: {}}))
	}
	if err != nil {
		return nil, err
	}
	w.addHost = sections[slices.IndexFunc(sections, titled(hostSection))].Steps
	add := &sections[slices.IndexFunc(sections, titled(storageSection))].Steps[0]
	add.Text = strings.Replace(add.Text, pageVoter, nasVoter, 1)
	sections = sections[:1+slices.IndexFunc(sections, titled(lastSetup))]
	sections = slices.DeleteFunc(sections, titled(hostSection))
	return sections, setTolerance(sections, restartTolerance)
}

func (w *storageWitness) hooks() map[string]hook {
	return map[string]hook{
		storageSection:    {before: w.shareStorage, after: w.votes},
		"Stop PostgreSQL": {after: w.observe},
		lastSetup:         {after: w.write},
	}
}

func (w *storageWitness) shareStorage(ctx context.Context) error {
	return inOrder(ctx, w.on(nas, exportShare), w.onServers(mountShare))
}

// votes waits until both servers use the storage.
func (w *storageWitness) votes(ctx context.Context) error {
	return w.paired(servers)(ctx)
}

func (w *storageWitness) run(ctx context.Context, sections []manual.Section) error {
	if err := w.follow(ctx, sections, w.hooks()); err != nil {
		return err
	}
	for _, s := range w.stages() {
		if err := w.phase(ctx, s.title, s.tasks...); err != nil {
			return err
		}
	}
	return nil
}

// stages begin and end with a protected database. db1 would win a tie, so db2 is the holder in the partition.
func (w *storageWitness) stages() []stage {
	return []stage{
		{"Power cut of the holder", []task{w.failOver("db1", "db2"), w.servedBy("db2"), w.switchOn("db1"), w.recovered("db2")}},
		{"Power cut of the standby", w.undisturbed("db2",
			w.switchOff("db1"), w.alone("db2"), w.servedBy("db2"), w.switchOn("db1"))},
		{"Power cut of the NAS", w.undisturbed("db2",
			w.switchOff(nas), w.reportedDown, w.servedBy("db2"), w.switchOn(nas))},
		{"Partition between the servers", w.undisturbed("db2",
			w.partitioned("db2", []string{"db1"}, w.forALease(w.alone("db2")), w.servedBy("db2")))},
		{"Partition of the holder from the standby and the NAS", []task{
			w.isolated("db2", []string{"db1", nas}, w.alone("db1"), w.servedBy("db1")), w.recovered("db1"),
		}},
		{"Stall of the NAS, with a restart of srrd on each server", w.undisturbed("db1",
			w.on(nas, "fsfreeze --freeze /srv/witness"),
			w.forALease(w.reportedDown, w.restart("db2"), w.restart("db1"), w.reportedDown), w.servedBy("db1"),
			w.on(nas, "fsfreeze --unfreeze /srv/witness"))},
		{"Exchange for a witness host, and back", w.undisturbed("db1",
			w.joinHost, w.on("db1", "srrctl quorum replace "+nas+" "+witness), w.hostsVote, w.green, w.servedBy("db1"),
			w.on("db2", "srrctl quorum replace "+witness+" "+nasVoter))},
	}
}

// recovered waits until the standby could take over again.
func (w *storageWitness) recovered(holder string) task {
	return func(ctx context.Context) error { return inOrder(ctx, w.paired(servers), w.green, w.servedBy(holder)) }
}

// undisturbed adds the recovery to the tasks of a fault, and the check that the client has kept its session.
func (w *storageWitness) undisturbed(holder string, tasks ...task) []task {
	note := func(context.Context) error {
		_, w.failures, _ = w.writer.progress()
		return nil
	}
	check := func(context.Context) error {
		if _, failures, last := w.writer.progress(); failures != w.failures {
			return fmt.Errorf("the client was interrupted: %w", last)
		}
		return nil
	}
	return slices.Concat([]task{note}, tasks, []task{w.recovered(holder), check})
}

// forALease runs tasks, and lasts until a lease that was not renewed meanwhile would have expired.
func (w *storageWitness) forALease(tasks ...task) task {
	return func(ctx context.Context) error {
		end := time.Now().Add(w.lease())
		if err := inOrder(ctx, tasks...); err != nil {
			return err
		}
		return poll.Sleep(ctx, time.Until(end))
	}
}

func (w *storageWitness) switchOff(name string) task {
	return func(context.Context) error { return w.guests[name].PowerOff() }
}

func (w *storageWitness) switchOn(name string) task {
	return func(ctx context.Context) error { return w.powerOn(ctx, name) }
}

// failOver cuts the power of the holder, and prints when the standby reports that it has the lease.
func (w *storageWitness) failOver(holder, standby string) task {
	return func(ctx context.Context) error {
		if err := w.guests[holder].PowerOff(); err != nil {
			return err
		}
		cut := time.Now()
		err := w.awaitSnapshot(ctx, standby, func(s *api.Snapshot) error {
			if !slices.ContainsFunc(s.Quorum.Leases, func(l api.Lease) bool { return l.Holder == standby }) {
				return fmt.Errorf("it holds no lease: %+v", s.Quorum.Leases)
			}
			return nil
		})
		if err != nil {
			return err
		}
		took := time.Since(cut).Seconds()
		fmt.Fprintf(w.Out, "        %s had the lease %.1f s after the power cut: %.2f leases\n", standby, took, took/w.lease().Seconds())
		return nil
	}
}

// reportedDown waits until both servers report the fault of the storage witness, and promise no failover.
func (w *storageWitness) reportedDown(ctx context.Context) error {
	for _, name := range servers {
		err := w.awaitSnapshot(ctx, name, func(s *api.Snapshot) error {
			if v := storageVoter(s); v == nil || v.Fault == "" {
				return errors.New("the storage witness has no fault")
			}
			if slices.ContainsFunc(s.Services, func(svc api.Service) bool { return svc.Protected.Yes() }) {
				return errors.New("a service is shown as protected without the storage witness")
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return w.await(ctx, "db1", "srrctl status", "/mnt/witness/shop")
}

// restart restarts srrd, and waits until the server has a quorum again.
func (w *storageWitness) restart(name string) task {
	return func(ctx context.Context) error {
		if err := w.on(name, "systemctl restart srrd")(ctx); err != nil {
			return err
		}
		return w.awaitSnapshot(ctx, name, func(s *api.Snapshot) error {
			if !s.Quorum.Reached {
				return errors.New("it has no quorum")
			}
			return nil
		})
	}
}

func (w *storageWitness) joinHost(ctx context.Context) error {
	for _, step := range w.addHost {
		step.Text = strings.Replace(step.Text, " --wait", "", 1) // It votes only when it has replaced the storage.
		if err := w.step(ctx, step); err != nil {
			return err
		}
	}
	return w.await(ctx, "db1", "srrctl quorum", "3 of 3 voters answer")
}

// hostsVote waits until no server counts the storage witness as a voter.
func (w *storageWitness) hostsVote(ctx context.Context) error {
	for _, name := range servers {
		err := w.awaitSnapshot(ctx, name, func(s *api.Snapshot) error {
			if storageVoter(s) != nil || len(s.Quorum.Voters) != 3 {
				return fmt.Errorf("the voters are %+v, want three hosts", s.Quorum.Voters)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
