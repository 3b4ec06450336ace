// Package longlock has a mutex that may be held while its holder waits for a timer or the network.
package longlock

import "sync"

// Mutex is a sync.Mutex whose waiters block on a channel. The virtual clock of testing/synctest stands still while a
// goroutine waits for a sync.Mutex, so its holder would wait for ever. The zero value is unlocked.
type Mutex struct {
	once sync.Once
	held chan struct{}
}

// Lock waits for the mutex.
func (m *Mutex) Lock() { m.token() <- struct{}{} }

// TryLock takes the mutex if it is free.
func (m *Mutex) TryLock() bool {
	select {
	case m.token() <- struct{}{}:
		return true
	default:
		return false
	}
}

func (m *Mutex) token() chan struct{} {
	m.once.Do(func() { m.held = make(chan struct{}, 1) })
	return m.held
}

// Unlock releases the mutex, which must be locked.
func (m *Mutex) Unlock() {
	select {
	case <-m.token():
	default:
		panic("longlock: unlock of an unlocked mutex")
	}
}
