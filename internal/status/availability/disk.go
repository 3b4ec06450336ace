package availability

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/base/atomicfile"
)

const (
	suffix = ".json"
	// maxFile limits the bytes read from one day's file.
	maxFile = 4 << 20
	// maxDays is how many files are kept: a year's, plus some created by a wrong clock.
	maxDays = 400
	// periodsFile has the periods of all services, in at most maxPeriodsFile bytes.
	periodsFile    = "periods.json"
	maxPeriodsFile = 32 << 20
)

// disk stores each day in a file named after its date.
type disk struct{ root *os.Root }

func openDisk(dir string) (*disk, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("open the sums of availability: %w", err)
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, fmt.Errorf("open the sums of availability: %w", err)
	}
	return &disk{root}, nil
}

// write replaces a day.
func (d *disk) write(day string, sums map[string]*Sum) error {
	b, err := json.Marshal(sums)
	if err == nil {
		err = atomicfile.WriteFile(d.root, day+suffix, b, 0o600)
	}
	if err != nil {
		return fmt.Errorf("write the availability of %s: %w", day, err)
	}
	return nil
}

// read returns the sums of a day, which are empty if it has no file.
func (d *disk) read(day string) (map[string]*Sum, error) {
	f, err := d.root.Open(day + suffix)
	if errors.Is(err, fs.ErrNotExist) {
		return map[string]*Sum{}, nil
	}
	if err != nil {
		return map[string]*Sum{}, fmt.Errorf("read the availability of %s: %w", day, err)
	}
	defer f.Close()
	var sums map[string]*Sum
	if err := json.NewDecoder(io.LimitReader(f, maxFile)).Decode(&sums); err != nil {
		return map[string]*Sum{}, fmt.Errorf("read the availability of %s: %w", day, err)
	}
	for name, s := range sums {
		if !s.plausible() {
			delete(sums, name)
		}
	}
	return sums, nil
}

// plausible reports whether the sums are non-negative and total at most a year. A day can exceed 24 hours if the clock
// is set back, or if a host without a hardware clock boots into the same date each time.
func (s *Sum) plausible() bool {
	const year = 366 * 24 * 3600
	all := 0.0
	if s == nil {
		return false
	}
	for _, v := range s {
		if v < 0 {
			return false
		}
		all += v
	}
	return all <= year
}

// days lists the days that have a file.
func (d *disk) days() ([]string, error) {
	f, err := d.root.Open(".")
	if err != nil {
		return nil, fmt.Errorf("list the sums of availability: %w", err)
	}
	defer f.Close()
	entries, err := f.ReadDir(-1)
	if err != nil {
		return nil, fmt.Errorf("list the sums of availability: %w", err)
	}
	var out []string
	for _, e := range entries {
		day, ok := strings.CutSuffix(e.Name(), suffix)
		if _, err := time.Parse(layout, day); ok && err == nil && e.Type().IsRegular() {
			out = append(out, day)
		}
	}
	return out, nil
}

// prune removes the oldest days by count rather than by age, since a briefly wrong clock would otherwise erase a
// year.
func (d *disk) prune(days []string) error {
	slices.Sort(days)
	var errs []error
	for _, day := range days[:max(len(days)-maxDays, 0)] {
		errs = append(errs, d.root.Remove(day+suffix))
	}
	return errors.Join(errs...)
}

func (d *disk) writePeriods(periods map[string][]api.Period) error {
	b, err := json.Marshal(periods)
	if err == nil {
		err = atomicfile.WriteFile(d.root, periodsFile, b, 0o600)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", periodsFile, err)
	}
	return nil
}

// readPeriods returns an empty map if the file is missing or damaged.
func (d *disk) readPeriods() (map[string][]api.Period, error) {
	var periods map[string][]api.Period
	f, err := d.root.Open(periodsFile)
	if err == nil {
		defer f.Close()
		err = json.NewDecoder(io.LimitReader(f, maxPeriodsFile)).Decode(&periods)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return map[string][]api.Period{}, fmt.Errorf("read %s: %w", periodsFile, err)
	}
	if periods == nil {
		periods = map[string][]api.Period{}
	}
	return periods, nil
}
