"""Defines the layers of the source tree, and which headers each layer may include."""

import os

# Each folder may include its own headers and those of the folders listed for it. A folder that isn't listed belongs to
# its nearest listed parent. A nested entry, such as src/store/sqlite, may also include its parent and everything that
# the parent may include.
ENGINE = ["include/base", "include/localhsm"]
WITH_JSON = ENGINE + ["include/json"]
STORAGE = ["src/crypto", "src/store"]
LAYERS = {
    "include/base": [],
    "include/json": ["include/base"],
    "include/localhsm": ["include/base", "include/json"],
    "include/lab": ENGINE,
    "include/cli": ["include/base"],
    "include/pkcs11": [],
    "src/base": ["include/base"],
    "src/key": ENGINE,
    "src/crypto": ENGINE,
    "src/json": ["include/base", "include/json"],
    "src/store": ENGINE + ["src/crypto"],
    "src/store/postgres": [],
    "src/store/sqlite": [],
    "src/partition": ENGINE + STORAGE,
    "src/topology": ENGINE + ["src/store"],
    "src/config": WITH_JSON,
    "src/kms": ENGINE + STORAGE,
    "src/luna": ENGINE + STORAGE + ["src/partition"],
    "src/client": WITH_JSON + STORAGE + ["src/partition", "src/topology"],
    "src/estate": WITH_JSON + STORAGE + ["src/partition", "src/topology", "src/kms"],
    "src/api": WITH_JSON + ["src/json", "src/store"],
    "src/api/classic": ["src/crypto"],
    "src/api/cloudhsmv2": [],
    "src/api/kms": ["src/crypto", "src/topology", "src/kms"],
    "src/lab": WITH_JSON + ["include/lab"],
    "src/lab/apply": ["src/store", "src/partition", "src/topology", "src/kms", "src/lab/document"],
    "src/lab/approve": STORAGE + ["src/partition", "src/client"],
    "src/lab/check": ["src/store", "src/partition", "src/lab/inventory"],
    "src/lab/check/output": ["src/lab/document"],
    "src/lab/compare": ["src/json", "src/store", "src/partition", "src/topology", "src/lab/inventory",
                        "src/lab/document"],
    "src/lab/doctor": ["src/lab/document"],
    "src/lab/document": ["src/json"],
    "src/lab/drill": [],
    "src/lab/drill/checks": [],
    "src/lab/drill/isolation": [],
    "src/lab/drill/output": ["src/json", "src/lab/document"],
    "src/lab/drill/service": ["src/store", "src/partition", "src/topology"],
    "src/lab/drill/state": STORAGE + ["src/partition", "src/kms", "src/estate"],
    "src/lab/inventory": STORAGE + ["src/partition", "src/topology", "src/kms", "src/lab/inventory-reader"],
    "src/lab/key": [],
    "src/lab/inventory-reader": [],
    "src/lab/parity": ["src/json", "src/lab/document"],
    "src/lab/plan": ["src/store", "src/partition", "src/lab/inventory"],
    "src/lab/plan/keys": ["src/crypto"],
    "src/lab/plan/output": ["src/crypto", "src/json", "src/lab/document"],
    "src/lab/rehearsal": ["src/json", "src/lab/document"],
    "src/lab/rehearsal/movement": ["src/store", "src/partition", "src/topology", "src/kms", "src/estate"],
    "src/lab/run": [],
    "src/lab/status": ["src/lab/document"],
    "src/lab/status/page": [],
    "src/lab/status/read": ["src/store", "src/partition", "src/topology", "src/kms", "src/estate", "src/lab/inventory"],
    "src/lab/translate": [],
    "src/lab/twin": ["src/lab/document"],
    "src/lab/twin/facts": ["src/crypto", "src/partition", "src/estate", "src/lab/inventory-reader"],
    "src/lab/twin/write": STORAGE + ["src/partition", "src/estate"],
    "src/lab/up": [],
    "src/lab/verify": ["src/crypto", "src/json", "src/lab/document", "src/lab/inventory"],
    "src/host": ENGINE + ["src/crypto"],
    "src/server": WITH_JSON + ["include/lab", "src/json"],
    "cli": ["include/base", "include/cli", "include/json", "src/json"],
    "commands": WITH_JSON + ["include/cli", "include/lab", "commands/common"],
    "commands/classic/ckdemo": [],
    "commands/classic/cloudhsm": [],
    "commands/classic/cmu": [],
    "commands/classic/lunash": [],
    "commands/cloudhsm-cli": [],
    "commands/common": [],
    "commands/configure": [],
    "commands/jce_info": [],
    "commands/sdk3": [],
    "commands/sdk3/cloudhsm_mgmt_util": [],
    "commands/sdk3/configure": [],
    "commands/sdk3/key_mgmt_util": [],
    "commands/localhsm": [],
    "libraries/java": WITH_JSON + ["include/lab"],
    "libraries/openssl": WITH_JSON,
    "libraries/pkcs11": WITH_JSON + ["include/pkcs11"],
}

# Maps the headers of third-party libraries to the only layers that may include them.
RESERVED = {
    "openssl/": ["src/crypto", "libraries/openssl"],
    "libpq-fe.h": ["src/store/postgres"],
    "sqlite3.h": ["src/store/sqlite"],
    "cjson/": ["src/json"],
    "cbor.h": ["src/server"],
    "microhttpd.h": ["src/server"],
    "yaml.h": ["commands/localhsm"],
    "histedit.h": ["cli"],
    "editline/": ["cli"],
}


def layer_of(path):
    """Returns the nearest parent folder of 'path' that is listed in LAYERS, or "" if there is none."""
    folder = os.path.dirname(path)
    return folder if not folder or folder in LAYERS else layer_of(folder)


def visible_from(layer):
    return {layer, *LAYERS[layer]} | visible_from(layer_of(layer)) if layer else set()
