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

// encrypted is a private key (EncryptedPrivateKeyInfo), or a part of a PKCS #12 file.
type encrypted struct {
	Algorithm pkix.AlgorithmIdentifier
	Data      []byte
}

// method is a cipher with the size of its key.
type method struct {
	keySize int
	decrypt func(key, iv, data []byte) ([]byte, error)
}

const oidPBES2 = "1.2.840.113549.1.5.13"

// Most of these algorithms are weak, and are supported only for decryption. Users still have such files: older versions of
// keytool and OpenSSL write them, and older versions of Java can read an encrypted PEM key only with these algorithms. The maps
// are keyed by the algorithm's OID.
var (
	pbes2Methods = map[string]method{
		"2.16.840.1.101.3.4.1.2":  {16, cbc(aes.NewCipher)},
		"2.16.840.1.101.3.4.1.22": {24, cbc(aes.NewCipher)},
		"2.16.840.1.101.3.4.1.42": {32, cbc(aes.NewCipher)},
		"1.2.840.113549.3.7":      {24, cbc(des.NewTripleDESCipher)},
	}
	pkcs12Methods = map[string]method{
		"1.2.840.113549.1.12.1.1": {16, decryptRC4},
		"1.2.840.113549.1.12.1.2": {5, decryptRC4},
		"1.2.840.113549.1.12.1.3": {24, cbc(des.NewTripleDESCipher)},
		"1.2.840.113549.1.12.1.5": {16, cbc(newRC2)},
		"1.2.840.113549.1.12.1.6": {5, cbc(newRC2)},
	}
	// pbes1Digests are the hash functions of the PBES1 schemes, which encrypt with DES.
	pbes1Digests = map[string]func() hash.Hash{"1.2.840.113549.1.5.3": md5.New, "1.2.840.113549.1.5.10": sha1.New}
)

func unsupported(algorithm pkix.AlgorithmIdentifier) error {
	return fmt.Errorf("is protected with an algorithm that is not supported (%s): write it again with the defaults of OpenSSL 3 or keytool",
		words.CutEnd(algorithm.Algorithm.String(), 40))
}

// decrypt returns the plaintext, which must be a DER sequence. Any other plaintext means that the password is wrong.
func (d *derivations) decrypt(e encrypted, p password) ([]byte, error) {
	decrypt := d.decryptSalted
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

func (d *derivations) decryptPBES2(e encrypted, p password) ([]byte, error) {
	var scheme pbkdf2Scheme
	if !decode(e.Algorithm.Parameters.FullBytes, &scheme) {
		return nil, ErrFormat
	}
	m, known := pbes2Methods[scheme.Use.Algorithm.String()]
	if !known {
		return nil, unsupported(scheme.Use)
	}
	key, err := d.derivePBKDF2(scheme.Derivation, p, m.keySize)
	if err != nil {
		return nil, err
	}
	return m.decrypt(key, scheme.Use.Parameters.Bytes, e.Data)
}

// decryptSalted decrypts with the algorithms of RFC 7292, appendix C, and RFC 8018, section 6.1.
func (d *derivations) decryptSalted(e encrypted, p password) ([]byte, error) {
	m, ofPKCS12 := pkcs12Methods[e.Algorithm.Algorithm.String()]
	digest := pbes1Digests[e.Algorithm.Algorithm.String()]
	var s salted
	if !ofPKCS12 && digest == nil || !decode(e.Algorithm.Parameters.FullBytes, &s) {
		return nil, unsupported(e.Algorithm)
	}
	if err := d.spend(s.Iterations); err != nil {
		return nil, err
	}
	if ofPKCS12 {
		return m.decrypt(derivePKCS12(sha1.New, forKey, p, s, m.keySize), derivePKCS12(sha1.New, forIV, p, s, des.BlockSize), e.Data)
	}
	both := iterate(digest(), slices.Concat([]byte(p.text), s.Salt), s.Iterations)
	return cbc(des.NewCipher)(both[:8], both[8:16], e.Data)
}

// cbc decrypts with a block cipher, and removes the padding.
func cbc(newCipher func(key []byte) (cipher.Block, error)) func(key, iv, data []byte) ([]byte, error) {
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
