package region

import (
	"encoding/binary"
	"fmt"
	"net"
	"syscall"
)

// These values are from Linux's netlink(7) and sock_diag(7).
const (
	familyNetlink    = 16
	protocolSockDiag = 4
	typeDiagByFamily = 20
	flagRequest      = 1

	headerSize  = 16
	requestSize = headerSize + 56
	inodeOffset = headerSize + 68
)

// findSocketName returns the name of the socket that connects two local IPv4 addresses, in the form "socket:[inode]". It asks
// the kernel for that one socket. Reading /proc/net/tcp takes so long on a busy machine that the nodes' calls would time
// out, and their retries would add even more connections to look up.
func findSocketName(from, to net.Addr) (string, error) {
	source, destination := from.(*net.TCPAddr), to.(*net.TCPAddr)
	request := make([]byte, requestSize)
	binary.NativeEndian.PutUint32(request, requestSize)
	binary.NativeEndian.PutUint16(request[4:], typeDiagByFamily)
	binary.NativeEndian.PutUint16(request[6:], flagRequest)
	query := request[headerSize:] // struct inet_diag_req_v2
	query[0], query[1] = syscall.AF_INET, syscall.IPPROTO_TCP
	binary.NativeEndian.PutUint32(query[4:], ^uint32(0)) // any state
	binary.BigEndian.PutUint16(query[8:], uint16(source.Port))
	binary.BigEndian.PutUint16(query[10:], uint16(destination.Port))
	copy(query[12:], source.IP.To4())
	copy(query[28:], destination.IP.To4())
	binary.NativeEndian.PutUint64(query[48:], ^uint64(0)) // any cookie

	kernel, err := syscall.Socket(familyNetlink, syscall.SOCK_DGRAM, protocolSockDiag)
	if err != nil {
		return "", err
	}
	defer syscall.Close(kernel)
	if _, err := syscall.Write(kernel, request); err != nil {
		return "", err
	}
	response := make([]byte, 1024)
	if _, err := syscall.Read(kernel, response); err != nil {
		return "", err
	}
	inode := binary.NativeEndian.Uint32(response[inodeOffset:])
	if binary.NativeEndian.Uint16(response[4:]) != typeDiagByFamily || inode == 0 { // a closed socket has no inode
		return "", fmt.Errorf("no socket connects %s to %s", from, to)
	}
	return fmt.Sprintf("socket:[%d]", inode), nil
}
