package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"srr/internal/status/simulation"
	"srr/sim"
)

var errSeeds = errors.New("an invariant was violated")

func simulate() *cobra.Command {
	b := sim.Batch{Display: simulation.Display, Audit: true}
	var seed uint64
	var file string
	cmd := &cobra.Command{
		Use:   "sim",
		Short: "Run simulated clusters with random faults",
		Long: `sim runs whole clusters in virtual time, with the same decision logic as the daemon. It
injects faults into routers, links, machines, disks, clocks and services, and issues
operator commands. It checks safety invariants throughout, and checks that the cluster
recovers after the faults are repaired. Each seed gives one reproducible run. A failing
run is reduced to the shortest schedule that still fails.`,
		Example: `  srrd sim --seeds 2000
  srrd sim --seed 33
  srrd sim --seed 33 --trace
  srrd sim --seeds 2000 --digest`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			b.Out = cmd.OutOrStdout()
			ok := false
			switch {
			case file != "":
				text, err := os.ReadFile(file)
				if err != nil {
					return err
				}
				if ok, err = b.Replay(cmd.Context(), string(text)); err != nil {
					return fmt.Errorf("%s: %w", file, err)
				}
			case cmd.Flags().Changed("seed") && !b.Digest:
				ok = b.One(cmd.Context(), seed)
			default:
				if cmd.Flags().Changed("seed") {
					b.From, b.Seeds = seed, 1
				}
				ok = b.Run(cmd.Context())
			}
			if !ok {
				return errSeeds
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.Uint64Var(&seed, "seed", 0, "run only this seed")
	f.StringVar(&file, "script", "", "run this script instead: commands, each preceded by its time as @DURATION")
	f.Uint64Var(&b.Seeds, "seeds", 100, "how many seeds to run")
	f.Uint64Var(&b.From, "from", 0, "the first seed")
	f.BoolVar(&b.UntilFailed, "until-failure", false, "stop at the first failing seed, and print only its number")
	f.IntVar(&b.Jobs, "jobs", 1, "number of parallel runs")
	f.BoolVar(&b.Trace, "trace", false, "print every event")
	f.BoolVar(&b.Digest, "digest", false, "print only a hash of each seed's events, to compare two versions")
	for _, other := range []string{"script", "trace", "until-failure"} {
		cmd.MarkFlagsMutuallyExclusive("digest", other)
	}
	return cmd
}

// simulationHelper is the hidden subcommand that runs what-if simulations.
func simulationHelper() *cobra.Command {
	return &cobra.Command{
		Use: simulation.Command, Hidden: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return simulation.Serve(cmd.InOrStdin(), cmd.OutOrStdout())
		},
	}
}
