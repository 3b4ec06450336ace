package sharedconfig

import (
	"errors"
	"maps"
	"slices"
	"time"

	"srr/internal/sharedconfig/authority"
	"srr/internal/sharedconfig/history"
)

// Root describes the first revision of a history.
type Root struct {
	Cluster, Author, User, Summary string
	Trust                          *history.Trust
	Documents                      map[string]string
}

// sign needs the key of the CA in the PKI directory.
func (o *Root) sign(pki string) (Batch, error) {
	if err := o.Trust.Check(); err != nil {
		return Batch{}, err
	}
	s, err := history.Sign(history.Revision{
		Cluster: o.Cluster, Number: 1, Author: o.Author, User: o.User, Time: time.Now().UTC(), Summary: o.Summary, Trust: o.Trust, Documents: hashes(o.Documents),
	}, func(message []byte) ([]byte, error) { return authority.SignRoot(pki, message) })
	return Batch{[]history.Signed{s}, slices.Sorted(maps.Values(o.Documents))}, err
}

func hashes(docs map[string]string) map[string]history.ID {
	ids := make(map[string]history.ID, len(docs))
	for name, text := range docs {
		ids[name] = history.Hash(text)
	}
	return ids
}

var errHasHistory = errors.New("this node already has the history of a shared cluster")

// Begin starts a history on a running server that has the CA. Run then sends it to the members.
func (r *Replica) Begin(o Root) error {
	if r.View().Head() != nil {
		return errHasHistory
	}
	b, err := o.sign(r.opt.PKI)
	if err == nil {
		_, err = r.accept(b, proposed)
	}
	return err
}

// Create starts a history in a PKI directory that has the CA, while no srrd uses it.
func Create(pki string, o Root) error {
	s := newStore(pki)
	if _, err := s.load(); err != nil || s.last > 0 {
		return errors.Join(errHasHistory, err)
	}
	b, err := o.sign(pki)
	if err == nil {
		err = s.append(b, b.Revisions[0].ID())
	}
	if err != nil {
		return err
	}
	return authority.Install(pki, CAs(o.Trust), Pins(o.Trust, nil))
}

// ReadArchive verifies the chain of a backup, and returns its state at a head. It trusts the root.
func ReadArchive(b Batch, head history.ID) (*history.Trust, map[string]string, error) {
	log, _, err := (&history.Log{}).Add(b.Revisions, func(history.Signed) bool { return true })
	if err != nil {
		return nil, nil, err
	}
	e := log.Entry(head)
	if e == nil {
		return nil, nil, errors.New("its latest revision is missing")
	}
	v := &View{Log: log, texts: map[history.ID]string{}}
	for _, text := range b.Texts {
		v.texts[history.Hash(text)] = text
	}
	docs, err := v.DocumentsAt(e)
	return log.Trust(e), docs, err
}

// ReadTrust returns the trust in the stored history of a PKI directory.
func ReadTrust(pki string) (*history.Trust, error) {
	log, err := ReadLog(pki)
	if err != nil {
		return nil, err
	}
	return log.Trust(log.Head()), nil
}

// ReadLog returns the stored history of a PKI directory.
func ReadLog(pki string) (*history.Log, error) {
	s := newStore(pki)
	batches, err := s.load()
	anchor, _ := readAnchor(pki)             // it is optional
	log, _ := s.replay(batches, anchor.Root) // what a damaged file had may have been stored again
	if log.Head() == nil || log.Entry(s.lastHead) == nil {
		return nil, errors.Join(errors.New("this node has no intact history of a shared cluster"), err)
	}
	return log, nil
}
