package tlskeys

import (
	"bytes"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509/pkix"
	"encoding/binary"
	"errors"
	"hash"
	"slices"
	"unicode/utf16"
)

// This file derives encryption keys and MAC keys from the password of a key store or a private key. A derivation repeats a hash
// as often as the file specifies, so the number of iterations is limited here.

const (
	// maxIterations is the maximum number of hash iterations for deriving one key. Java has the same limit (PKCS12KeyStore).
	maxIterations = 5_000_000
	// maxIterationsPerFile limits the sum for one file. It allows three derivations: for the MAC, the certificates and one key.
	maxIterationsPerFile = 3 * maxIterations
)

var errTooManyIterations = errors.New("needs too many iterations to check its password: write it again with at most 5 million iterations each for the MAC, the certificates and a key, and 15 million in total")

// keyDeriver derives keys from passwords for one file, and counts the iterations to enforce maxIterationsPerFile.
type keyDeriver struct{ totalIterations int }

// addIterationsWithinLimit adds iterations to the file's total, or returns an error if that would exceed a limit.
func (d *keyDeriver) addIterationsWithinLimit(iterations int) error {
	if iterations < 1 {
		return ErrFormat
	}
	if iterations > maxIterations || d.totalIterations+iterations > maxIterationsPerFile {
		return errTooManyIterations
	}
	d.totalIterations += iterations
	return nil
}

// password is a password in both encodings that the algorithms use: as it was given, and in UTF-16.
type password struct {
	text string
	// utf16Bytes is big-endian UTF-16 with a terminating zero (RFC 7292, B.1).
	utf16Bytes []byte
}

func newPassword(text string) password {
	p := password{text: text}
	for _, unit := range utf16.Encode([]rune(text + "\x00")) {
		p.utf16Bytes = binary.BigEndian.AppendUint16(p.utf16Bytes, unit)
	}
	return p
}

// legacyKDFParams holds the parameters of the key derivations that predate PBKDF2.
type legacyKDFParams struct {
	Salt       []byte
	Iterations int
}

// Purposes for which derivePKCS12 derives bytes: the ID byte of RFC 7292.
const (
	purposeKey byte = iota + 1
	purposeIV
	purposeMAC
)

// derivePKCS12 derives size bytes from a password, with the algorithm of RFC 7292, appendix B.2.
func derivePKCS12(digest func() hash.Hash, purpose byte, p password, params legacyKDFParams, size int) []byte {
	h := digest()
	blockSize := h.BlockSize()
	input := slices.Concat(fillBlocks(params.Salt, blockSize), fillBlocks(p.utf16Bytes, blockSize))
	var out []byte
	for len(out) < size {
		sum := hashRepeatedly(h, slices.Concat(bytes.Repeat([]byte{purpose}, blockSize), input), params.Iterations)
		out = append(out, sum...)
		// Treat each block of the input as a big-endian number, and add the hash plus one to it.
		addend := fillBlocks(sum, blockSize)
		for number := range slices.Chunk(input, blockSize) {
			carry := 1
			for i := blockSize - 1; i >= 0; i-- {
				carry += int(number[i]) + int(addend[i])
				number[i], carry = byte(carry), carry>>8
			}
		}
	}
	return out[:size]
}

// fillBlocks repeats data until its length is a multiple of blockSize. For example, "abc" becomes "abca" for a block size of 4.
func fillBlocks(data []byte, blockSize int) []byte {
	out := make([]byte, (len(data)+blockSize-1)/blockSize*blockSize)
	for i := range out {
		out[i] = data[i%len(data)]
	}
	return out
}

// hashRepeatedly hashes data, then hashes the result, and so on, the given number of times. It overwrites data.
func hashRepeatedly(h hash.Hash, data []byte, times int) []byte {
	for range times {
		h.Reset()
		h.Write(data)
		data = h.Sum(data[:0])
	}
	return data
}

// pbkdf2Scheme holds the parameters of PBES2 and PBMAC1 (RFC 8018). Derivation is the algorithm that derives the key. CipherOrHMAC is
// the algorithm that uses the key: a cipher for PBES2, and an HMAC for PBMAC1.
type pbkdf2Scheme struct{ Derivation, CipherOrHMAC pkix.AlgorithmIdentifier }

const oidPBKDF2 = "1.2.840.113549.1.5.12"

// hmacDigestsByOID maps the OID of an HMAC to its hash function. The empty OID stands for the default.
var hmacDigestsByOID = map[string]func() hash.Hash{
	"":                    sha1.New,
	"1.2.840.113549.2.7":  sha1.New,
	"1.2.840.113549.2.8":  sha256.New224,
	"1.2.840.113549.2.9":  sha256.New,
	"1.2.840.113549.2.10": sha512.New384,
	"1.2.840.113549.2.11": sha512.New,
}

// keySizeFromParameters tells derivePBKDF2 to take the key size from the algorithm's parameters.
const keySizeFromParameters = 0

// derivePBKDF2 derives a key of the given size in bytes, which may be keySizeFromParameters.
func (d *keyDeriver) derivePBKDF2(algorithm pkix.AlgorithmIdentifier, p password, size int) ([]byte, error) {
	var parameters struct {
		Salt       []byte
		Iterations int
		Size       int                      `asn1:"optional"`
		HMAC       pkix.AlgorithmIdentifier `asn1:"optional"`
	}
	if algorithm.Algorithm.String() != oidPBKDF2 || !decodeASN1(algorithm.Parameters.FullBytes, &parameters) {
		return nil, unsupportedAlgorithmError(algorithm)
	}
	digest := hmacDigestsByOID[parameters.HMAC.Algorithm.String()]
	if digest == nil {
		return nil, unsupportedAlgorithmError(parameters.HMAC)
	}
	if size == keySizeFromParameters {
		// The file chooses the size here, so limit it: a short key could be guessed, and a long key multiplies the work.
		if size = parameters.Size; size < sha1.Size || size > sha512.Size {
			return nil, ErrFormat
		}
	}
	if err := d.addIterationsWithinLimit(parameters.Iterations); err != nil {
		return nil, err
	}
	return pbkdf2.Key(digest, p.text, parameters.Salt, parameters.Iterations, size)
}
