// This program encrypts and decrypts with AES-GCM through github.com/miekg/pkcs11.
// It reads the library path from $MODULE and the PIN from $PIN.
package main

import (
	"bytes"
	"fmt"
	"log"
	"os"

	"github.com/miekg/pkcs11"
)

const ivBytes, tagBits = 12, 128

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func mechanism(number uint, parameter interface{}) []*pkcs11.Mechanism {
	return []*pkcs11.Mechanism{pkcs11.NewMechanism(number, parameter)}
}

func main() {
	hsm := pkcs11.New(os.Getenv("MODULE"))
	if hsm == nil {
		log.Fatal("cannot load MODULE")
	}
	check(hsm.Initialize())
	slots, err := hsm.GetSlotList(true)
	check(err)
	session, err := hsm.OpenSession(slots[0], pkcs11.CKF_SERIAL_SESSION|pkcs11.CKF_RW_SESSION)
	check(err)
	check(hsm.Login(session, pkcs11.CKU_USER, os.Getenv("PIN")))
	key, err := hsm.GenerateKey(session, mechanism(pkcs11.CKM_AES_KEY_GEN, nil), []*pkcs11.Attribute{
		pkcs11.NewAttribute(pkcs11.CKA_VALUE_LEN, 32),
		pkcs11.NewAttribute(pkcs11.CKA_ENCRYPT, true),
		pkcs11.NewAttribute(pkcs11.CKA_DECRYPT, true),
	})
	check(err)

	header := []byte("header")
	sealing := pkcs11.NewGCMParams(make([]byte, ivBytes), header, tagBits)
	defer sealing.Free()
	check(hsm.EncryptInit(session, mechanism(pkcs11.CKM_AES_GCM, sealing), key))
	sealed, err := hsm.Encrypt(session, []byte("there and back"))
	check(err)
	if bytes.Equal(sealing.IV(), make([]byte, ivBytes)) {
		log.Fatal("the HSM wrote no IV")
	}

	opening := pkcs11.NewGCMParams(sealing.IV(), header, tagBits)
	defer opening.Free()
	check(hsm.DecryptInit(session, mechanism(pkcs11.CKM_AES_GCM, opening), key))
	plain, err := hsm.Decrypt(session, sealed)
	check(err)
	fmt.Printf("%s\n", plain)
	check(hsm.Finalize())
}
