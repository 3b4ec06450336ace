package leases

import (
	"maps"
	"slices"
)

// undefined stands for the content of a block that the disk has grown by, until it is written. The replicas have
// different negative numbers there, or zeros.
const undefined = -1

// contents is the reference model of the disk. Writes are identified by their numbers.
type contents struct {
	epoch    uint64               // of the serving primary
	began    [blocks]int          // the content with which that primary began
	last     [blocks]int          // the newest acknowledged write
	possible [blocks]map[int]bool // the writes that the next primary may find
	oldest   [blocks]int          // the oldest write with which the primary could have begun
	zeroings map[int]bool         // the writes that leave zeros

	flushes, salvages, takes int
}

func newContents(size int) contents {
	c := contents{zeroings: map[int]bool{0: true}}
	for b := range blocks {
		if b >= size {
			c.last[b] = undefined
		}
		c.possible[b] = map[int]bool{c.last[b]: true}
	}
	return c
}

// explains reports whether a block can have that content after a write.
func (c *contents) explains(id, content int) bool {
	return id == content || content == 0 && c.zeroings[id] || content <= 0 && id == undefined
}

// begin records the content that a new primary finds in a block, and reports whether that is possible.
func (c *contents) begin(b, content int) bool {
	ids := slices.DeleteFunc(slices.Sorted(maps.Keys(c.possible[b])), func(id int) bool { return !c.explains(id, content) })
	if len(ids) == 0 {
		return false
	}
	c.possible[b], c.began[b], c.last[b] = map[int]bool{ids[0]: true}, ids[len(ids)-1], ids[0]
	return true
}

// forget rules out the contents from before a durable write.
func (c *contents) forget(b, id int) {
	maps.DeleteFunc(c.possible[b], func(old int, _ bool) bool { return old < id })
}

// lost reports whether the current primary began without a write that a former one acknowledges as durable.
func (c *contents) lost(b, id int) bool {
	return id > 0 && id > c.began[b] && !(c.zeroings[id] && c.zeroings[c.began[b]])
}
