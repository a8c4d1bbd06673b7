"""application.py MODULE: an application of PKCS #11 that answers each line of its input with a line.

    make LABEL     makes a token key: "made"
    count LABEL    the number of keys with that label

A refusal gives "refused", the function and its code. The next line then gets a new session and a new login, but the
library is not initialized again.
"""

import os
import sys

import cryptoki as ck

AES_KEY_GEN = 0x1080


def log_in(module):
    module.ask("C_CloseAllSessions", module.slots()[0])
    session = module.open()
    session.login(os.environ["CLOUDHSM_PIN"])
    return session


def answer(session, verb, label):
    if verb == "count":
        return len(session.find({ck.LABEL: label}))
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
            print(answer(session, *line.split()), flush=True)
        except ck.Refused as refusal:
            session = None
            print("refused", refusal, flush=True)


if __name__ == "__main__":
    main()
