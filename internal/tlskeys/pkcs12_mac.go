package tlskeys

import (
	"crypto/hmac"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509/pkix"
	"hash"
)

// pkcs12MAC is the message authentication code of a PKCS #12 file (MacData in RFC 7292). Its key is derived from the password,
// so a mismatch means a wrong password or a modified file.
type pkcs12MAC struct {
	Digest struct {
		Algorithm pkix.AlgorithmIdentifier
		Value     []byte
	}
	Salt       []byte
	Iterations int `asn1:"optional,default:1"`
}

// oidPBMAC1 identifies the newer kind of MAC, whose key is derived with PBKDF2 (RFC 9579).
const oidPBMAC1 = "1.2.840.113549.1.5.14"

// macDigestsByOID has the hash functions for the original kind of MAC (RFC 7292).
var macDigestsByOID = map[string]func() hash.Hash{
	"1.3.14.3.2.26":          sha1.New,
	"2.16.840.1.101.3.4.2.4": sha256.New224,
	"2.16.840.1.101.3.4.2.1": sha256.New,
	"2.16.840.1.101.3.4.2.2": sha512.New384,
	"2.16.840.1.101.3.4.2.3": sha512.New,
}

// verifyMAC checks the MAC of a file, if it has one. With an empty password a mismatch is no error, because Java skips the check
// in that case.
func (r *pkcs12Reader) verifyMAC(mac pkcs12MAC, authenticatedData []byte) error {
	if len(mac.Digest.Algorithm.Algorithm) == 0 {
		return nil
	}
	matches, err := r.macMatches(mac, authenticatedData, r.password)
	switch {
	case err != nil || matches:
		return err
	case r.password.text != "":
		return ErrPassword
	}
	// No password was given, and the MAC does not match. Normally an empty password is encoded as a terminating zero, but some
	// programs encode it as no bytes at all. Use that encoding to decrypt the file's contents.
	r.password = password{}
	return nil
}

func (d *keyDeriver) macMatches(mac pkcs12MAC, authenticatedData []byte, p password) (bool, error) {
	digest, key, err := d.deriveMACKey(mac, p)
	if err != nil {
		return false, err
	}
	sum := hmac.New(digest, key)
	sum.Write(authenticatedData)
	return hmac.Equal(sum.Sum(nil), mac.Digest.Value), nil
}

func (d *keyDeriver) deriveMACKey(mac pkcs12MAC, p password) (digest func() hash.Hash, key []byte, err error) {
	algorithm := mac.Digest.Algorithm
	if digest = macDigestsByOID[algorithm.Algorithm.String()]; digest != nil {
		if err := d.addIterationsWithinLimit(mac.Iterations); err != nil {
			return nil, nil, err
		}
		return digest, derivePKCS12(digest, purposeMAC, p, legacyKDFParams{mac.Salt, mac.Iterations}, digest().Size()), nil
	}
	var scheme pbkdf2Scheme
	if algorithm.Algorithm.String() != oidPBMAC1 || !decodeASN1(algorithm.Parameters.FullBytes, &scheme) {
		return nil, nil, unsupportedAlgorithmError(algorithm)
	}
	if digest = hmacDigestsByOID[scheme.CipherOrHMAC.Algorithm.String()]; digest == nil {
		return nil, nil, unsupportedAlgorithmError(scheme.CipherOrHMAC)
	}
	key, err = d.derivePBKDF2(scheme.Derivation, p, keySizeFromParameters)
	return digest, key, err
}
