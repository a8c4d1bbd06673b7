"""A PKCS #11 test application that reads one command per line and prints one line in response.

usage: application.py MODULE

Commands:
    make LABEL     Creates a token key, and prints "made".
    count LABEL    Prints the number of keys that have the label.
    borrow LABEL   Counts the keys in a new session, which relies on the first session's login.
    name LABEL     Prints the current label of the key that the first 'name LABEL' command found.
    end FUNCTION   Ends the login with the function, and logs in again. Prints both return codes.

If a call fails, the program prints "refused", the function name, and the return code. Unless the failed command was
'borrow', the next command opens a new session and logs in again. The library is initialized only once.
"""

import os
import sys

import cryptoki as ck

AES_KEY_GEN = 0x1080
found = {}


def log_in(module):
    module.ask("C_CloseAllSessions", module.slots()[0])
    session = module.open()
    session.login(os.environ["CLOUDHSM_PIN"])
    return session


def end_login(module, session, function):
    code = module.ask(function, module.slots()[0]) if function == "C_CloseAllSessions" else session.ask(function)
    pin = os.environ["CLOUDHSM_PIN"].encode()
    return f"{code:#x}, then C_Login {module.open().ask('C_Login', 1, pin, len(pin)):#x}"


def answer(module, session, verb, label):
    if verb == "count":
        return len(session.find({ck.LABEL: label}))
    if verb == "borrow":
        own = module.open()
        try:
            return len(own.find({ck.LABEL: label}))
        finally:
            own.ask("C_CloseSession")
    if verb == "name":
        key, = found.get(label) or found.setdefault(label, session.find({ck.LABEL: label}))
        return session.get(key, ck.LABEL).decode()
    session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 16, ck.TOKEN: True, ck.LABEL: label})
    return "made"


def main():
    module, session, is_initialized = ck.Module(sys.argv[1]), None, False
    for line in sys.stdin:
        try:
            if not is_initialized:
                module.call("C_Initialize", None)
                is_initialized = True
            session = session or log_in(module)
            if line.startswith("end"):
                print(end_login(module, session, line.split()[1]), flush=True)
                session = None
                continue
            print(answer(module, session, *line.split()), flush=True)
        except ck.Refused as refusal:
            session = session if line.startswith("borrow") else None
            print("refused", refusal, flush=True)


if __name__ == "__main__":
    main()
