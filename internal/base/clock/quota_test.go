package clock

import (
	"testing"
	"time"
)

// TestQuota: events beyond the limit are refused and counted.
func TestQuota(t *testing.T) {
	var q Quota
	now, told := time.Date(2026, 11, 26, 12, 0, 0, 0, time.UTC), 0
	for range 1000 {
		if ok, _ := q.Take(now); ok {
			told++
		}
	}
	ok, missed := q.Take(now.Add(QuotaWindow))
	if told != QuotaMax || !ok || missed != 1000-QuotaMax {
		t.Errorf("%d told, then %v with %d left out", told, ok, missed)
	}
}
