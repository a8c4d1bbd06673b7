#!/usr/bin/env python3
"""Loads each key file named on the command line and signs with it. Prints the total CPU time in seconds."""

import ctypes
import sys
import time

LOAD_CONFIG = 0x40


def main(paths):
    crypto = ctypes.CDLL("libcrypto.so.3")

    def call(name, *args):
        function = getattr(crypto, name)
        function.restype = ctypes.c_void_p if name.endswith(("_new", "PrivateKey")) else ctypes.c_int
        result = function(*args)
        if not result or result < 0:
            raise SystemExit(f"{name} has failed")
        return ctypes.c_void_p(result)

    def sign(path):
        key = call("PEM_read_PrivateKey", file := ctypes.c_void_p(libc.fopen(path.encode(), b"r")), None, None, None)
        libc.fclose(file)
        context = call("EVP_MD_CTX_new")
        call("EVP_DigestSignInit_ex", context, None, b"SHA256", None, None, key, None)
        call("EVP_DigestSign", context, ctypes.create_string_buffer(80), ctypes.byref(ctypes.c_size_t(80)), b"m",
             ctypes.c_size_t(1))

    libc = ctypes.CDLL(None)
    libc.fopen.restype = ctypes.c_void_p
    call("OPENSSL_init_crypto", ctypes.c_uint64(LOAD_CONFIG), None)
    sign(paths[0])  # Sign once before timing starts, because the first use logs in.
    before = time.process_time()
    for path in paths:
        sign(path)
    print(time.process_time() - before)


if __name__ == "__main__":
    main(sys.argv[1:])
