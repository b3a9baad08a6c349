package provider

import "sync"

// documentQueue holds fetched documents until they are written to the ledger. It keeps only the newest copy of each
// document, which the node's cache holds anyway. It is safe for concurrent use.
type documentQueue struct {
	added chan struct{} // signaled after each addition; nil if nobody waits for additions

	mu        sync.Mutex
	documents map[documentKey]rawDocument // guarded by mu
}

func (q *documentQueue) add(key documentKey, doc rawDocument) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.documents == nil {
		q.documents = make(map[documentKey]rawDocument)
	}
	if !doc.fetched.Before(q.documents[key].fetched) {
		q.documents[key] = doc
	}
	select {
	case q.added <- struct{}{}:
	default:
	}
}

// take empties the queue and returns its documents.
func (q *documentQueue) take() map[documentKey]rawDocument {
	q.mu.Lock()
	defer q.mu.Unlock()
	documents := q.documents
	q.documents = nil
	return documents
}
