"""Checks that the cache of primes and password hashes in share-crypto.c doesn't change the behavior under test."""

import os
import pathlib

import lab


class SharingTest(lab.LabTest):
    def setUp(self):
        self.estate = self.lab.estate("hsm2m")
        self.shared = pathlib.Path(self.estate.path("shared"))
        self.shared.mkdir()
        self.env = {"LOCALHSM_TEST_CRYPTO": str(self.shared)}

    def test_four_cached_primes_yield_six_distinct_rsa_keys(self):
        moduli = set()
        for number in range(6):
            pair = self.estate.ask("key", "generate-asymmetric-pair", "rsa", "--public-label", f"public{number}",
                                   "--private-label", f"private{number}", "--modulus-size-bits", "2048",
                                   "--public-exponent", "65537", as_user=lab.ALICE, env=self.env)
            moduli.add(int(pair["public_key"]["attributes"]["modulus"], 16))
        primes = [int(os.readlink(link), 16) for link in self.shared.glob("primes-1024-*")]
        self.assertEqual((len(moduli), len(primes)), (6, 4))
        self.assertEqual(moduli, {first * second for first in primes for second in primes if first < second})

    def test_cached_hash_does_not_accept_a_wrong_password(self):
        for _ in range(2):
            self.estate.ask("key", "list", as_user=lab.ALICE, env=self.env)
        self.assertEqual(len(list(self.shared.glob("hash-*"))), 1)
        refused = self.estate.cli("key", "list", as_user=lab.ALICE, env={**self.env, "CLOUDHSM_PIN": "alice:Another-1"})
        self.assertEqual(refused.status, 1, str(refused))


if __name__ == "__main__":
    lab.main()
