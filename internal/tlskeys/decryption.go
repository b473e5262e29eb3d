package tlskeys

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"
	"crypto/md5"
	"crypto/rc4"
	"crypto/sha1"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"hash"
	"slices"

	"github.com/sluice-kafka/sluice/internal/words"
)

// This file decrypts password-protected private keys, and the encrypted parts of PKCS #12 files. It supports three families of
// algorithms: PBES2 and the older PBES1 (both in RFC 8018), and the algorithms of PKCS #12 itself (RFC 7292). Keys are
// derived from the password by keyDeriver, which limits the CPU time that this takes.

// encryptedData is an encrypted private key (EncryptedPrivateKeyInfo), or an encrypted part of a PKCS #12 file.
type encryptedData struct {
	Algorithm pkix.AlgorithmIdentifier
	Data      []byte
}

// cipherSpec is a cipher's decryption function and the size of its key in bytes.
type cipherSpec struct {
	keySize int
	decrypt func(key, iv, data []byte) ([]byte, error)
}

const oidPBES2 = "1.2.840.113549.1.5.13"

// Most of these algorithms are weak, and are supported only for decryption. Users still have such files: older versions of
// keytool and OpenSSL write them, and older versions of Java can read an encrypted PEM key only with these algorithms. The maps
// are keyed by the algorithm's OID.
var (
	pbes2Ciphers = map[string]cipherSpec{
		"2.16.840.1.101.3.4.1.2":  {16, cbcDecrypter(aes.NewCipher)},
		"2.16.840.1.101.3.4.1.22": {24, cbcDecrypter(aes.NewCipher)},
		"2.16.840.1.101.3.4.1.42": {32, cbcDecrypter(aes.NewCipher)},
		"1.2.840.113549.3.7":      {24, cbcDecrypter(des.NewTripleDESCipher)},
	}
	pkcs12Ciphers = map[string]cipherSpec{
		"1.2.840.113549.1.12.1.1": {16, decryptRC4},
		"1.2.840.113549.1.12.1.2": {5, decryptRC4},
		"1.2.840.113549.1.12.1.3": {24, cbcDecrypter(des.NewTripleDESCipher)},
		"1.2.840.113549.1.12.1.5": {16, cbcDecrypter(newRC2)},
		"1.2.840.113549.1.12.1.6": {5, cbcDecrypter(newRC2)},
	}
	// pbes1Digests are the hash functions of the PBES1 schemes, which encrypt with DES.
	pbes1Digests = map[string]func() hash.Hash{"1.2.840.113549.1.5.3": md5.New, "1.2.840.113549.1.5.10": sha1.New}
)

func unsupportedAlgorithmError(algorithm pkix.AlgorithmIdentifier) error {
	return fmt.Errorf("is protected with an algorithm that is not supported (%s): write it again with the defaults of OpenSSL 3 or keytool",
		words.CutEnd(algorithm.Algorithm.String(), 40))
}

// decrypt returns the plaintext, which must be a DER sequence. Any other plaintext means that the password is wrong.
func (d *keyDeriver) decrypt(e encryptedData, p password) ([]byte, error) {
	decrypt := d.decryptLegacy
	if e.Algorithm.Algorithm.String() == oidPBES2 {
		decrypt = d.decryptPBES2
	}
	der, err := decrypt(e, p)
	if err != nil {
		return nil, err
	}
	if rest, err := asn1.Unmarshal(der, new([]asn1.RawValue)); err != nil || len(rest) > 0 {
		return nil, ErrPassword
	}
	return der, nil
}

func (d *keyDeriver) decryptPBES2(e encryptedData, p password) ([]byte, error) {
	var scheme pbkdf2Scheme
	if !decodeASN1(e.Algorithm.Parameters.FullBytes, &scheme) {
		return nil, ErrFormat
	}
	spec, known := pbes2Ciphers[scheme.CipherOrHMAC.Algorithm.String()]
	if !known {
		return nil, unsupportedAlgorithmError(scheme.CipherOrHMAC)
	}
	key, err := d.derivePBKDF2(scheme.Derivation, p, spec.keySize)
	if err != nil {
		return nil, err
	}
	return spec.decrypt(key, scheme.CipherOrHMAC.Parameters.Bytes, e.Data)
}

// decryptLegacy decrypts with the algorithms that predate PBES2: those of PKCS #12 (RFC 7292, appendix C) and PBES1 (RFC 8018,
// section 6.1).
func (d *keyDeriver) decryptLegacy(e encryptedData, p password) ([]byte, error) {
	spec, isPKCS12Cipher := pkcs12Ciphers[e.Algorithm.Algorithm.String()]
	digest := pbes1Digests[e.Algorithm.Algorithm.String()]
	var params legacyKDFParams
	if !isPKCS12Cipher && digest == nil || !decodeASN1(e.Algorithm.Parameters.FullBytes, &params) {
		return nil, unsupportedAlgorithmError(e.Algorithm)
	}
	if err := d.addIterationsWithinLimit(params.Iterations); err != nil {
		return nil, err
	}
	if isPKCS12Cipher {
		return spec.decrypt(derivePKCS12(sha1.New, purposeKey, p, params, spec.keySize),
			derivePKCS12(sha1.New, purposeIV, p, params, des.BlockSize), e.Data)
	}
	keyAndIV := hashRepeatedly(digest(), slices.Concat([]byte(p.text), params.Salt), params.Iterations)
	return cbcDecrypter(des.NewCipher)(keyAndIV[:8], keyAndIV[8:16], e.Data)
}

// cbcDecrypter returns a function that decrypts with a block cipher in CBC mode, and removes the padding.
func cbcDecrypter(newCipher func(key []byte) (cipher.Block, error)) func(key, iv, data []byte) ([]byte, error) {
	return func(key, iv, data []byte) ([]byte, error) {
		block, err := newCipher(key)
		if err != nil {
			return nil, err
		}
		if len(iv) != block.BlockSize() || len(data) == 0 || len(data)%block.BlockSize() != 0 {
			return nil, ErrFormat
		}
		out := make([]byte, len(data))
		cipher.NewCBCDecrypter(block, iv).CryptBlocks(out, data)
		padding := out[len(out)-1]
		out, padded := bytes.CutSuffix(out, bytes.Repeat([]byte{padding}, int(padding)))
		if !padded || padding == 0 {
			return nil, ErrPassword
		}
		return out, nil
	}
}

func decryptRC4(key, _, data []byte) ([]byte, error) {
	stream, err := rc4.NewCipher(key)
	if err != nil {
		return nil, err
	}
	out := make([]byte, len(data))
	stream.XORKeyStream(out, data)
	return out, nil
}
