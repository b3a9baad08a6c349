package ui

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"hash/crc32"
	"io"
)

// The functions in this file check that an image is complete. They avoid decoding it, because even a small file can
// expand to 16 million pixels.

// pngChannels is the number of samples in a pixel, by color type.
var pngChannels = map[byte]int{0: 1, 2: 3, 3: 1, 4: 2, 6: 4}

// isCompletePNG reports whether all chunks of a PNG are intact and contain enough data for all pixels. ReadLogo has
// already checked the header.
func isCompletePNG(logo Logo) bool {
	const signature, framing = 8, 12 // sizes in bytes; framing is a chunk's length, type and checksum fields (4 bytes each)
	var compressed bytes.Buffer
	bits := 0 // bits per pixel
	for rest := logo.Body[signature:]; len(rest) >= framing; {
		length := binary.BigEndian.Uint32(rest)
		if length > uint32(len(rest)-framing) ||
			crc32.ChecksumIEEE(rest[4:8+length]) != binary.BigEndian.Uint32(rest[8+length:]) {
			return false
		}
		switch kind, data := string(rest[4:8]), rest[8:8+length]; {
		case kind == "IHDR" && len(data) > 9:
			bits = int(data[8]) * pngChannels[data[9]]
		case kind == "IDAT":
			compressed.Write(data)
		case kind == "IEND":
			pixels, err := zlib.NewReader(&compressed)
			if err != nil {
				return false
			}
			size, err := io.Copy(io.Discard, pixels)
			return err == nil && size >= int64(logo.Height*(1+(logo.Width*bits+7)/8))
		}
		rest = rest[framing+length:]
	}
	return false
}

// isCompleteJPEG reports whether a JPEG has at least one scan, followed by the end-of-image marker (ITU-T T.81, annex
// B).
func isCompleteJPEG(file []byte) bool {
	const firstRestart, startOfImage, endOfImage, startOfScan = 0xd0, 0xd8, 0xd9, 0xda
	scanned := false
	for i := 0; i+1 < len(file); {
		switch marker := file[i+1]; {
		case file[i] != 0xff, marker == 0, marker == 0xff, marker >= firstRestart && marker <= startOfImage:
			i++ // scan data, padding, or a marker without a segment
		case marker == endOfImage:
			return scanned
		case i+4 > len(file):
			return false
		default:
			scanned = scanned || marker == startOfScan
			i += 2 + int(binary.BigEndian.Uint16(file[i+2:]))
		}
	}
	return false
}
