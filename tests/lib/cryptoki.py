"""A ctypes binding for PKCS #11, with modules, sessions, templates, and mechanisms.

Constants come from PKCS #11 2.40. Values of 0x80000000 and above come from CloudHSM's vendor header.
"""

import ctypes

import sanitizers

sanitizers.load_runtime()

ULONG = ctypes.c_ulong

# Return codes, without the CKR_ prefix.
OK, HOST_MEMORY, FUNCTION_FAILED, ARGUMENTS_BAD = 0x0, 0x2, 0x6, 0x7
ATTRIBUTE_READ_ONLY, ATTRIBUTE_SENSITIVE, ATTRIBUTE_TYPE_INVALID, ATTRIBUTE_VALUE_INVALID = 0x10, 0x11, 0x12, 0x13
ACTION_PROHIBITED, DATA_LEN_RANGE, DEVICE_ERROR = 0x1b, 0x21, 0x30
ENCRYPTED_DATA_INVALID, ENCRYPTED_DATA_LEN_RANGE = 0x40, 0x41
FUNCTION_NOT_SUPPORTED, KEY_HANDLE_INVALID, KEY_SIZE_RANGE, KEY_TYPE_INCONSISTENT = 0x54, 0x60, 0x62, 0x63
KEY_FUNCTION_NOT_PERMITTED, KEY_NOT_WRAPPABLE, KEY_UNEXTRACTABLE = 0x68, 0x69, 0x6a
MECHANISM_INVALID, MECHANISM_PARAM_INVALID, OBJECT_HANDLE_INVALID = 0x70, 0x71, 0x82
OPERATION_ACTIVE, OPERATION_NOT_INITIALIZED, PIN_INCORRECT = 0x90, 0x91, 0xa0
SESSION_COUNT, SESSION_HANDLE_INVALID, SESSION_PARALLEL_NOT_SUPPORTED, SESSION_READ_ONLY = 0xb1, 0xb3, 0xb4, 0xb5
SIGNATURE_INVALID, SIGNATURE_LEN_RANGE, TEMPLATE_INCOMPLETE, TEMPLATE_INCONSISTENT = 0xc0, 0xc1, 0xd0, 0xd1
UNWRAPPING_KEY_HANDLE_INVALID, USER_ALREADY_LOGGED_IN, USER_NOT_LOGGED_IN, USER_TYPE_INVALID = 0xf0, 0x100, 0x101, 0x103
WRAPPED_KEY_INVALID, WRAPPING_KEY_HANDLE_INVALID, WRAPPING_KEY_TYPE_INCONSISTENT = 0x110, 0x113, 0x115
BUFFER_TOO_SMALL, CRYPTOKI_NOT_INITIALIZED, CRYPTOKI_ALREADY_INITIALIZED = 0x150, 0x190, 0x191

# Attribute types and values, without their CKA_, CKO_, and CKK_ prefixes.
CLASS, TOKEN, PRIVATE, LABEL, VALUE, KEY_TYPE, ID, SENSITIVE = 0x0, 0x1, 0x2, 0x3, 0x11, 0x100, 0x102, 0x103
ENCRYPT, DECRYPT, WRAP, UNWRAP, SIGN, VERIFY, DERIVE = 0x104, 0x105, 0x106, 0x107, 0x108, 0x10a, 0x10c
MODULUS, MODULUS_BITS, PUBLIC_EXPONENT, PRIVATE_EXPONENT, VALUE_LEN = 0x120, 0x121, 0x122, 0x123, 0x161
EXTRACTABLE, LOCAL, MODIFIABLE, EC_PARAMS, EC_POINT = 0x162, 0x163, 0x170, 0x180, 0x181

PUBLIC_KEY, PRIVATE_KEY, SECRET_KEY = 2, 3, 4
RSA, EC, GENERIC_SECRET, DES3, AES = 0x0, 0x3, 0x10, 0x15, 0x1f

RW_SESSION, SERIAL_SESSION, USER = 2, 4, 1
UNAVAILABLE = ULONG(-1).value


class Attribute(ctypes.Structure):
    _fields_ = [("type", ULONG), ("value", ctypes.c_void_p), ("len", ULONG)]


class Mechanism(ctypes.Structure):
    """A CK_MECHANISM. The parameter is bytes, a ctypes structure, or None, and is kept alive by this object."""
    _fields_ = [("type", ULONG), ("parameter", ctypes.c_void_p), ("len", ULONG)]

    def __init__(self, number, parameter=None):
        if isinstance(parameter, bytes):
            parameter = ctypes.create_string_buffer(parameter, len(parameter))
        self.kept = parameter
        super().__init__(number, ctypes.cast(ctypes.pointer(parameter), ctypes.c_void_p) if parameter else None,
                         ctypes.sizeof(parameter) if parameter else 0)


def structure(*members):
    """Builds a C structure in which each int becomes a CK_ULONG, and each buffer or None becomes a pointer."""
    fields = [(f"m{i}", ULONG if isinstance(member, int) else ctypes.c_void_p) for i, member in enumerate(members)]
    made = type("Structure", (ctypes.Structure,), {"_fields_": fields})()
    made.kept = members
    for (name, _), member in zip(fields, members):
        setattr(made, name, member if isinstance(member, int) or member is None
                else ctypes.cast(ctypes.pointer(member), ctypes.c_void_p))
    return made


def buffer(data):
    return ctypes.create_string_buffer(bytes(data), len(data))


def to_bytes(value):
    if isinstance(value, bool):
        return bytes([value])
    if isinstance(value, int):
        return bytes(ULONG(value))
    return value.encode() if isinstance(value, str) else bytes(value)


def template(attributes):
    """Builds a CK_ATTRIBUTE array from a dict whose values are bool, int, str, or bytes."""
    made = (Attribute * max(len(attributes), 1))()
    made.kept = [buffer(to_bytes(value)) for value in attributes.values()]
    for place, type_, kept in zip(made, attributes, made.kept):
        place.type, place.value, place.len = type_, ctypes.cast(kept, ctypes.c_void_p), len(kept.raw)
    return made


class Refused(Exception):
    """Raised when a PKCS #11 function returns an unexpected code."""

    def __init__(self, name, code):
        super().__init__(f"{name} returned {code:#x}")
        self.code = code


class Module:
    def __init__(self, path):
        self.library = ctypes.CDLL(path)

    def ask(self, name, *args):
        """Calls a PKCS #11 function and returns its return code. Integer arguments are passed as CK_ULONG."""
        function = getattr(self.library, name)
        function.restype = ULONG
        return function(*(ULONG(arg) if isinstance(arg, int) else arg for arg in args))

    def call(self, name, *args):
        code = self.ask(name, *args)
        if code != OK:
            raise Refused(name, code)

    def slots(self):
        count = ULONG()
        self.call("C_GetSlotList", ctypes.c_ubyte(1), None, ctypes.byref(count))
        slots = (ULONG * count.value)()
        self.call("C_GetSlotList", ctypes.c_ubyte(1), slots, ctypes.byref(count))
        return list(slots)

    def open(self, flags=SERIAL_SESSION | RW_SESSION, slot=0):
        handle = ULONG()
        self.call("C_OpenSession", self.slots()[slot], flags, None, None, ctypes.byref(handle))
        return Session(self, handle.value)


class Session:
    def __init__(self, module, handle):
        self.module, self.handle = module, handle

    def ask(self, name, *args):
        return self.module.ask(name, self.handle, *args)

    def call(self, name, *args):
        self.module.call(name, self.handle, *args)

    def login(self, pin):
        self.call("C_Login", USER, pin.encode(), len(pin.encode()))

    def output(self, name, *args):
        """Calls a function that writes to an output buffer, and returns the output.

        It queries the length first, and checks that a buffer that is one byte too short is rejected.
        """
        length = ULONG()
        self.call(name, *args, None, ctypes.byref(length))
        if length.value > 0 and name not in ("C_Decrypt", "C_DecryptFinal"):
            short = ULONG(length.value - 1)
            code = self.ask(name, *args, buffer(bytes(length.value)), ctypes.byref(short))
            if (code, short.value) != (BUFFER_TOO_SMALL, length.value):
                raise Refused(f"{name}, with a buffer that is too short,", code)
        out = buffer(bytes(length.value))
        self.call(name, *args, out, ctypes.byref(length))
        return out.raw[:length.value]

    def generate(self, mechanism, attributes):
        key = ULONG()
        self.call("C_GenerateKey", ctypes.byref(Mechanism(mechanism)), template(attributes), len(attributes),
                  ctypes.byref(key))
        return key.value

    def generate_pair(self, mechanism, public, private):
        keys = ULONG(), ULONG()
        self.call("C_GenerateKeyPair", ctypes.byref(Mechanism(mechanism)), template(public), len(public),
                  template(private), len(private), ctypes.byref(keys[0]), ctypes.byref(keys[1]))
        return keys[0].value, keys[1].value

    def create(self, attributes):
        key = ULONG()
        self.call("C_CreateObject", template(attributes), len(attributes), ctypes.byref(key))
        return key.value

    def find(self, attributes):
        found, count, handles = [], ULONG(1), (ULONG * 10)()
        self.call("C_FindObjectsInit", template(attributes), len(attributes))
        while count.value:
            self.call("C_FindObjects", handles, 10, ctypes.byref(count))
            found += handles[:count.value]
        self.call("C_FindObjectsFinal")
        return found

    def get(self, key, type_):
        wanted = (Attribute * 1)(Attribute(type_, None, 0))
        self.call("C_GetAttributeValue", key, wanted, 1)
        value = buffer(bytes(wanted[0].len))
        wanted[0].value = ctypes.cast(value, ctypes.c_void_p)
        self.call("C_GetAttributeValue", key, wanted, 1)
        return value.raw[:wanted[0].len]

    def run(self, operation, mechanism, key, data):
        """Runs a single-part operation and returns its output. 'operation' is "Encrypt", "Decrypt", or "Sign"."""
        self.call(f"C_{operation}Init", ctypes.byref(mechanism), key)
        return self.output(f"C_{operation}", buffer(data), len(data))

    def run_in_pieces(self, operation, mechanism, key, data, size):
        self.call(f"C_{operation}Init", ctypes.byref(mechanism), key)
        pieces = [data[at:at + size] for at in range(0, len(data), size)]
        if operation == "Sign":
            for piece in pieces:
                self.call("C_SignUpdate", buffer(piece), len(piece))
            return self.output("C_SignFinal")
        return b"".join([self.output(f"C_{operation}Update", buffer(piece), len(piece)) for piece in pieces] +
                        [self.output(f"C_{operation}Final")])

    def verify(self, mechanism, key, data, signature):
        """Verifies a signature, and returns the return code of C_Verify."""
        self.call("C_VerifyInit", ctypes.byref(mechanism), key)
        return self.ask("C_Verify", buffer(data), len(data), buffer(signature), len(signature))

    def wrap(self, mechanism, wrapping, key):
        return self.output("C_WrapKey", ctypes.byref(mechanism), wrapping, key)

    def unwrap(self, mechanism, unwrapping, wrapped, attributes):
        key = ULONG()
        self.call("C_UnwrapKey", ctypes.byref(mechanism), unwrapping, buffer(wrapped), len(wrapped),
                  template(attributes), len(attributes), ctypes.byref(key))
        return key.value

    def derive(self, mechanism, base, attributes):
        key = ULONG()
        self.call("C_DeriveKey", ctypes.byref(mechanism), base, template(attributes), len(attributes),
                  ctypes.byref(key))
        return key.value
