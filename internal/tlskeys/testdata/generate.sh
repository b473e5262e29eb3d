#!/usr/bin/env bash
# Writes the files of this folder with OpenSSL 3 and keytool. Their keys protect nothing.
set -euo pipefail
cd "$(dirname "$0")"
rm -f ./*.pem ./*.key ./*.p12 ./*.jks ./*.jceks
new=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 36500)
"${new[@]}" -subj /CN=ca -keyout ca.key -out ca.pem
"${new[@]}" -subj /CN=other -keyout other.key -out other.pem
"${new[@]}" -subj /CN=client -keyout client.key -out client.pem -CA ca.pem -CAkey ca.key

encrypt() { openssl pkcs8 -topk8 -provider default -provider legacy -in client.key -passout pass:of-the-key -out "encrypted-$1.key" "${@:2}"; }
encrypt aes
encrypt aes-sha1 -v2 aes128 -v2prf hmacWithSHA1
encrypt des3-sha512 -v2 des3 -v2prf hmacWithSHA512
for algorithm in PBE-SHA1-3DES PBE-SHA1-RC4-128 PBE-SHA1-RC4-40 PBE-SHA1-RC2-128 PBE-MD5-DES PBE-SHA1-DES; do
  encrypt "${algorithm,,}" -v1 "$algorithm"
done
openssl pkcs8 -topk8 -scrypt -in client.key -passout pass:of-the-key -out scrypt.key
openssl ec -aes128 -in client.key -passout pass:of-the-key -out traditional.key

export12() { openssl pkcs12 -export -in client.pem -inkey client.key -certfile ca.pem -name client -passout "pass:$2" -out "$1.p12" "${@:3}"; }
export12 openssl letmein
export12 openssl-legacy letmein -legacy
export12 openssl-sha384 letmein -macalg sha384
export12 openssl-open '' -certpbe NONE -keypbe NONE -nomac
export12 openssl-empty '' -legacy
export12 openssl-umlaut 'für€' -legacy
openssl pkcs12 -export -in other.pem -inkey other.key -name other -passout pass:letmein -out other.p12

tool() { keytool -J-XX:TieredStopAtLevel=1 -noprompt "$@"; }
copy() { tool -importkeystore -srcstorepass letmein -deststorepass letmein -srckeystore "$1" -destkeystore "$2" "${@:3}"; }
trust() { tool -importcert -alias ca -file ca.pem -storepass letmein -keystore "$@"; }
trust trust.jks -storetype JKS
trust trust.jceks -storetype JCEKS
copy openssl.p12 both.jks -deststoretype JKS -srcalias client -destkeypass of-the-key
trust both.jks
LC_ALL=C.UTF-8 tool -importcert -alias ca -file ca.pem -storepass 'pass€word' -keystore trust-euro.jks -storetype JKS
LC_ALL=C.UTF-8 copy openssl.p12 key-euro.jks -deststoretype JKS -srcalias client -destkeypass 'pass€word'
copy openssl.p12 both.p12
trust both.p12
copy both.p12 two-keys.p12 -J-Dkeystore.pkcs12.legacy
copy other.p12 two-keys.p12 -J-Dkeystore.pkcs12.legacy
rm ca.key other.key other.p12
