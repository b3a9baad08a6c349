// Package seal protects secrets. It generates random values, IDs, keys, tokens and node certificates, and keeps secrets
// out of printed output. It also encrypts stored data so that the data can be decrypted only in the context in which it
// was sealed.
//
// The package never decides who may see a secret, never uses the network, and never writes files.
//
// Its main parts are:
//
//   - Secret hides a string from logs, errors and JSON. Sealed is its encrypted form, and is a separate type so that
//     the two cannot be confused.
//   - NewID, NewRequestID and RandomText are the product's only source of randomness.
//   - MintToken creates the tokens that Domicile issues. Only the result of HashToken is stored.
//   - Keyring holds a region's root keys. Seal and Open bind a secret to the record and field in which it is stored.
//   - Box encrypts messages (log entries, cookies) and streams (snapshots, backups) for a single purpose.
//   - NewAuthority and IssueNodeCertificate create the certificates of a region's nodes. LoadPeerCredentials uses them and rejects nodes of
//     other regions.
//
// DESIGN.md explains the formats, the invariants and the failure modes.
package seal
