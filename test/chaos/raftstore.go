package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/storage"
	"domicile/internal/seal"
	"domicile/test/region"
)

// describeRaftStore returns a stopped node's term, its last vote, and a checksum of its log. The files cannot be compared instead,
// because a node encrypts the log again if an old release has not recorded its key.
func describeRaftStore(r *region.Region, node *region.Node) (string, error) {
	dir, err := os.MkdirTemp(node.Dir(), "copy-") // Opening a directory may repair it.
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	keyring, keyringErr := seal.LoadKeyring(r.PKIFile("keyring.json"))
	credentials, err := seal.LoadPeerCredentials(r.PKIFile(node.Name+".pem"), r.PKIFile(node.Name+".key"), r.PKIFile("ca.pem"))
	if err := errors.Join(keyringErr, err, os.CopyFS(dir, os.DirFS(node.DataDir()))); err != nil {
		return "", err
	}
	disk, err := storage.Open(storage.Config{
		Dir: dir, Keyring: keyring, Identity: credentials.Identity(), Logger: slog.New(slog.DiscardHandler),
		Stall: time.Hour, OnFailure: func(string, error) {}, Settings: storage.DefaultSettings(),
	})
	if err != nil {
		return "", err
	}
	defer disk.Close()
	term, termErr := disk.Stable.GetUint64([]byte("CurrentTerm"))
	voted, voteErr := disk.Stable.GetUint64([]byte("LastVoteTerm"))
	log, err := describeLog(disk.Logs)
	return fmt.Sprintf("term %d, last vote in term %d, %s", term, voted, log), errors.Join(termErr, voteErr, err)
}

func describeLog(logs raft.LogStore) (string, error) {
	first, firstErr := logs.FirstIndex()
	last, lastErr := logs.LastIndex()
	sum := sha256.New()
	err := errors.Join(firstErr, lastErr)
	for index := first; index <= last && err == nil; index++ {
		var entry raft.Log
		err = logs.GetLog(index, &entry)
		fmt.Fprintf(sum, "%d %d %x\n", entry.Term, entry.Type, entry.Data)
	}
	return fmt.Sprintf("entries %d to %d with checksum %.8x", first, last, sum.Sum(nil)), err
}
