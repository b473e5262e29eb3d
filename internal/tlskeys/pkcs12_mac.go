package tlskeys

import (
	"crypto/hmac"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509/pkix"
	"hash"
)

// pkcs12MAC protects a file against changes (MacData).
type pkcs12MAC struct {
	Digest struct {
		Algorithm pkix.AlgorithmIdentifier
		Value     []byte
	}
	Salt       []byte
	Iterations int `asn1:"optional,default:1"`
}

// oidPBMAC1 is the newer kind of MAC (RFC 9579).
const oidPBMAC1 = "1.2.840.113549.1.5.14"

var digests = map[string]func() hash.Hash{
	"1.3.14.3.2.26":          sha1.New,
	"2.16.840.1.101.3.4.2.4": sha256.New224,
	"2.16.840.1.101.3.4.2.1": sha256.New,
	"2.16.840.1.101.3.4.2.2": sha512.New384,
	"2.16.840.1.101.3.4.2.3": sha512.New,
}

// verify checks the MAC of a file, if it has one. With an empty password a mismatch is no error, because Java skips the check
// in that case.
func (r *pkcs12Reader) verify(mac pkcs12MAC, signed []byte) error {
	if len(mac.Digest.Algorithm.Algorithm) == 0 {
		return nil
	}
	matches, err := r.matches(mac, signed, r.password)
	switch {
	case err != nil || matches:
		return err
	case r.password.text != "":
		return ErrPassword
	}
	// The MAC does not match the empty password. Some programs encode that password without the terminating zero, so decrypt
	// the file's contents with that encoding.
	r.password = password{}
	return nil
}

func (d *derivations) matches(mac pkcs12MAC, signed []byte, p password) (bool, error) {
	digest, key, err := d.macKey(mac, p)
	if err != nil {
		return false, err
	}
	sum := hmac.New(digest, key)
	sum.Write(signed)
	return hmac.Equal(sum.Sum(nil), mac.Digest.Value), nil
}

func (d *derivations) macKey(mac pkcs12MAC, p password) (digest func() hash.Hash, key []byte, err error) {
	algorithm := mac.Digest.Algorithm
	if digest = digests[algorithm.Algorithm.String()]; digest != nil {
		if err := d.spend(mac.Iterations); err != nil {
			return nil, nil, err
		}
		return digest, derivePKCS12(digest, forMAC, p, salted{mac.Salt, mac.Iterations}, digest().Size()), nil
	}
	var scheme pbkdf2Scheme
	if algorithm.Algorithm.String() != oidPBMAC1 || !decode(algorithm.Parameters.FullBytes, &scheme) {
		return nil, nil, unsupported(algorithm)
	}
	if digest = hmacs[scheme.Use.Algorithm.String()]; digest == nil {
		return nil, nil, unsupported(scheme.Use)
	}
	key, err = d.derivePBKDF2(scheme.Derivation, p, 0)
	return digest, key, err
}
