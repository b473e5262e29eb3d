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

const (
	// maxIterations is the most hash iterations that deriving one key from a password may take. Java has the same limit
	// (PKCS12KeyStore).
	maxIterations = 5_000_000
	// maxIterationsPerFile limits the sum for one file. It allows three derivations: for the MAC, the certificates and one key.
	maxIterationsPerFile = 3 * maxIterations
)

var errIterations = errors.New("needs too many iterations to check its password: write it again with at most 5 million for each part, and 15 million in all")

// derivations derives keys from passwords, and limits that work for one file.
type derivations struct{ iterations int }

// spend adds iterations to the file's total, or returns an error if that would exceed a limit.
func (d *derivations) spend(iterations int) error {
	if iterations < 1 {
		return ErrFormat
	}
	if iterations > maxIterations || d.iterations+iterations > maxIterationsPerFile {
		return errIterations
	}
	d.iterations += iterations
	return nil
}

// password is a password in both encodings that the algorithms use: as it was given, and in UTF-16.
type password struct {
	text string
	// wide is UTF-16 with a zero at the end (RFC 7292, B.1).
	wide []byte
}

func newPassword(text string) password {
	p := password{text: text}
	for _, unit := range utf16.Encode([]rune(text + "\x00")) {
		p.wide = binary.BigEndian.AppendUint16(p.wide, unit)
	}
	return p
}

// salted holds the parameters of the key derivations that predate PBKDF2.
type salted struct {
	Salt       []byte
	Iterations int
}

// Purposes for which derivePKCS12 derives bytes: the ID byte of RFC 7292.
const (
	forKey byte = iota + 1
	forIV
	forMAC
)

// derivePKCS12 is the function of RFC 7292, B.2.
func derivePKCS12(digest func() hash.Hash, purpose byte, p password, s salted, size int) []byte {
	h := digest()
	block := h.BlockSize()
	input := slices.Concat(fillBlocks(s.Salt, block), fillBlocks(p.wide, block))
	var out []byte
	for len(out) < size {
		sum := iterate(h, slices.Concat(bytes.Repeat([]byte{purpose}, block), input), s.Iterations)
		out = append(out, sum...)
		// Treat each block of the input as a big-endian number, and add the hash plus one to it.
		addend := fillBlocks(sum, block)
		for number := range slices.Chunk(input, block) {
			carry := 1
			for i := block - 1; i >= 0; i-- {
				carry += int(number[i]) + int(addend[i])
				number[i], carry = byte(carry), carry>>8
			}
		}
	}
	return out[:size]
}

// fillBlocks repeats data up to the next multiple of block.
func fillBlocks(data []byte, block int) []byte {
	out := make([]byte, (len(data)+block-1)/block*block)
	for i := range out {
		out[i] = data[i%len(data)]
	}
	return out
}

// iterate hashes data, and then each result. It overwrites data.
func iterate(h hash.Hash, data []byte, times int) []byte {
	for range times {
		h.Reset()
		h.Write(data)
		data = h.Sum(data[:0])
	}
	return data
}

// pbkdf2Scheme holds the parameters of PBES2 and PBMAC1 (RFC 8018).
type pbkdf2Scheme struct{ Derivation, Use pkix.AlgorithmIdentifier }

const oidPBKDF2 = "1.2.840.113549.1.5.12"

// hmacs maps the OID of an HMAC to its hash function. The empty OID stands for the default.
var hmacs = map[string]func() hash.Hash{
	"":                    sha1.New,
	"1.2.840.113549.2.7":  sha1.New,
	"1.2.840.113549.2.8":  sha256.New224,
	"1.2.840.113549.2.9":  sha256.New,
	"1.2.840.113549.2.10": sha512.New384,
	"1.2.840.113549.2.11": sha512.New,
}

// derivePBKDF2 derives a key of the given size. If size is zero, it uses the size in the algorithm's parameters.
func (d *derivations) derivePBKDF2(algorithm pkix.AlgorithmIdentifier, p password, size int) ([]byte, error) {
	var parameters struct {
		Salt       []byte
		Iterations int
		Size       int                      `asn1:"optional"`
		HMAC       pkix.AlgorithmIdentifier `asn1:"optional"`
	}
	if algorithm.Algorithm.String() != oidPBKDF2 || !decode(algorithm.Parameters.FullBytes, &parameters) {
		return nil, unsupported(algorithm)
	}
	digest := hmacs[parameters.HMAC.Algorithm.String()]
	if digest == nil {
		return nil, unsupported(parameters.HMAC)
	}
	if size == 0 {
		// The file chooses the size here, so limit it: a short key could be guessed, and a long key multiplies the work.
		if size = parameters.Size; size < sha1.Size || size > sha512.Size {
			return nil, ErrFormat
		}
	}
	if err := d.spend(parameters.Iterations); err != nil {
		return nil, err
	}
	return pbkdf2.Key(digest, p.text, parameters.Salt, parameters.Iterations, size)
}
