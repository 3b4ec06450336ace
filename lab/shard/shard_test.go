package shard

import (
	"fmt"
	"testing"
)

func TestEachCaseIsInOneShard(t *testing.T) {
	const count = 8
	for index := range 3 * count {
		shards := 0
		for number := 1; number <= count; number++ {
			var s Shard
			if err := s.Set(fmt.Sprintf("%d/%d", number, count)); err != nil {
				t.Fatal(err)
			}
			if s.Has(index) {
				shards++
			}
		}
		if shards != 1 {
			t.Errorf("case %d is in %d shards", index, shards)
		}
	}
}

func TestBadShards(t *testing.T) {
	for _, text := range []string{"", "3", "0/8", "9/8", "1/0", "-1/8", "1/8/2", "a/b"} {
		if err := new(Shard).Set(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}
